import Configuration
import Launcher
import Platform
import Primitives

/// Reports the steps of loading or saving a large state file on standard error.
struct StateFileProgress: Sendable {
    private let title: String
    private let start: ContinuousClock.Instant = .now

    /// A smaller file takes a second or two.
    static let bytesMin: Int = 4 << 20

    init(_ title: String) { self.title = title }

    func report(_ step: String) {
        // The state must be saved even if the reader of the output has gone.
        signal(SIGPIPE, SIG_IGN)
        Console.complain("\(title) (\((.now - start).seconds(digits: 1)) s): \(step)\n")
    }
}
