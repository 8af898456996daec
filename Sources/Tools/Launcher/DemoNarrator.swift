internal import ChainClient
internal import Platform
internal import Synchronization
internal import Waiting

/// Prints what a demo does, and lets the user set its pace.
///
/// The network keeps running while the user reads. A demo therefore starts a step only when no deadline is pending, and
/// must not assume the height at which a step starts.
public final class DemoNarrator: Sendable {
    private static let pollInterval = Duration.milliseconds(50)

    /// Whether a person can answer: input and output are a terminal, and the process runs in its foreground.
    public static var isInteractive: Bool {
        isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1 && tcgetpgrp(STDIN_FILENO) == getpgrp()
    }

    private let state: Mutex<(steps: Int, waits: Bool)>

    public init(waitsBeforeSteps: Bool) {
        state = Mutex((0, waitsBeforeSteps))
        // Closing the terminal ends the demo as SIGTERM does.
        if Self.isInteractive { StopSignals.includeHangUp() }
    }

    /// Prints a paragraph.
    package func say(_ text: String) { Console.print(text + "\n") }

    package func showDashboard(of network: LocalNetwork, named name: String? = nil) {
        guard let node = network.record.nodes.first else { return }
        say("Dashboard\(name.map { " of \($0)" } ?? ""): \(node.url)")
    }

    /// Announces the next step, and waits for Enter if the user asked for that and the input has not ended.
    package func step(_ title: String) async throws(TestnetError) {
        let (number, waits) = state.withLock { state in
            state.steps += 1
            return state
        }
        Console.print("Step \(number): \(title)")
        if waits {
            Console.print("Press Enter to run this step.")
            if await !Self.readLine() { state.withLock { $0.waits = false } }
        }
        guard !Task.isCancelled else { throw .waitGivenUp }
    }

    /// Returns on Enter, at the end of the input, or on cancellation.
    public func waitUntilDismissed(from network: LocalNetwork) async {
        // An Enter that was typed during the demo must not remove the network.
        tcflush(STDIN_FILENO, TCIFLUSH)
        showDashboard(of: network)
        say("The network is still running. To inspect it from another terminal: \(network.command("status"))")
        Console.print("Press Enter or Ctrl-C to stop and remove it.")
        _ = await Self.readLine()
    }

    /// Waits for a line, for as long as the user likes. It polls, because a blocking read could not be cancelled.
    ///
    /// - Returns: False at the end of the input, and on cancellation.
    private static func readLine() async -> Bool {
        while !Task.isCancelled {
            var request = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
            guard unsafe poll(&request, 1, 0) > 0 else {
                guard await Poll(every: pollInterval).next() else { return false }
                continue
            }
            var byte: UInt8 = 0
            let count = unsafe read(STDIN_FILENO, &byte, 1)
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            guard count == 1 else { return false }
            if byte == UInt8(ascii: "\n") { return true }
        }
        return false
    }
}

/// Fails a demo if the chain contradicts what it has narrated.
package func check(_ holds: Bool, _ claim: @autoclosure () -> String) throws(TestnetError) {
    guard holds else { throw .falseClaim(claim()) }
}
