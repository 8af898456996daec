import Node
import Primitives
import Waiting

/// The peers whose processes are paused, so that no wait has to find that out by its timeout.
struct PausedPeers {
    /// Reads the state of a peer's process. Always false for a node that this machine's launcher has not started.
    var isPaused: @Sendable (Address) -> Bool = { _ in false }
    /// Each wait checks these again first, so a peer that was resumed is never skipped.
    fileprivate var known: Set<Address> = []

    /// A running peer usually responds sooner. Each further check comes after twice the time.
    fileprivate static let firstCheck: Duration = .milliseconds(4)
    /// More peers take longer, because they share this machine's cores.
    fileprivate static let peersPerFirstCheck: Int = 8
}

extension Host {
    func findPausedPeers(by isPaused: @escaping @Sendable (Address) -> Bool) { pausedPeers.isPaused = isPaused }

    /// Waits until `awaited` has no peers left but paused ones. A slow peer that runs is awaited.
    ///
    /// - Returns: False if the time ran out or the task was cancelled first.
    func waitForRunningPeers(atMost timeout: Duration, among awaited: () -> [Address]) async -> Bool {
        let end: ContinuousClock.Instant = .now + timeout
        var suspects: [Address] = pausedPeers.known.isEmpty ? [] : awaited().filter(pausedPeers.known.contains)
        var delay: Duration = PausedPeers.firstCheck * max(1, node.peers.count / PausedPeers.peersPerFirstCheck)
        var paused: Set<Address> = []
        while true {
            paused.formUnion(suspects.filter(checkPause))
            if await changes.wait(atMost: min(delay, end - .now), until: { awaited().allSatisfy(paused.contains) }) {
                return true
            }
            guard .now < end, !Task.isCancelled else { return false }
            (suspects, paused, delay) = (awaited(), [], delay * 2)
        }
    }

    private func checkPause(of peer: Address) -> Bool {
        guard pausedPeers.isPaused(peer) else {
            pausedPeers.known.remove(peer)
            return false
        }
        pausedPeers.known.insert(peer)
        handle(.peerPaused(peer))
        return true
    }
}
