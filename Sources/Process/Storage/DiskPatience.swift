internal import Platform
internal import Synchronization

/// Why a disk refused to read or write.
public protocol DiskFailure: Error, Sendable, CustomStringConvertible {
    /// Whether the same may succeed later, although nobody touches our files: the disk was full, say, or another
    /// program held them.
    var mayPass: Bool { get }
}

/// Tries again, with a growing pause, what the disk refuses for now.
///
/// Whoever owns the file is held up meanwhile, and that is the point: what was ordered later waits behind it, in order,
/// and nothing is said of what is not durable.
public final class DiskPatience<Failure: DiskFailure>: Sendable {
    /// Another program's lock, or a passing error, is over soon.
    private static var pauseMin: Duration { .milliseconds(50) }
    /// The node goes on this long after the disk does, at the latest.
    private static var pauseMax: Duration { .seconds(1) }
    /// How soon `end` is noticed.
    private static var slice: Duration { .milliseconds(20) }

    private let current = Mutex<Failure?>(nil)
    private let hasEnded = Atomic<Bool>(false)
    private let report: @Sendable (Failure?) -> Void

    /// - Parameter report: Told of each new reason to wait, and with nil that the disk takes everything again.
    public init(report: @escaping @Sendable (Failure?) -> Void = { _ in }) {
        self.report = report
    }

    /// What the disk refuses at this moment; nil while all is well.
    public var refusal: Failure? { current.withLock { $0 } }

    /// Waits for nothing any more: what the disk refuses from now on fails at once.
    public func end() {
        hasEnded.store(true, ordering: .relaxed)
    }

    /// Does `work`, and again as long as its failure may pass. It must leave everything as it was when it fails.
    func insist<Result>(_ work: () throws(Failure) -> Result) throws(Failure) -> Result {
        var pause = Self.pauseMin
        var hasWaited = false
        while true {
            if hasEnded.load(ordering: .relaxed), let refusal { throw refusal }
            do throws(Failure) {
                let result = try work()
                if hasWaited { note(nil) }
                return result
            } catch {
                guard error.mayPass else {
                    // Nothing is waited for any more, and nothing goes on either.
                    if hasWaited { current.withLock { $0 = nil } }
                    throw error
                }
                note(error)
                hasWaited = true
                wait(pause)
                pause = min(pause * 2, Self.pauseMax)
            }
        }
    }

    private func note(_ failure: Failure?) {
        let before = current.withLock { current in
            defer { current = failure }
            return current
        }
        if before?.description != failure?.description { report(failure) }
    }

    private func wait(_ pause: Duration) {
        let end = ContinuousClock.now + pause
        while ContinuousClock.now < end, !hasEnded.load(ordering: .relaxed) {
            _ = usleep(UInt32(Self.slice / .microseconds(1)))
        }
    }
}

extension Optional {
    /// Does `work` once where nobody has patience.
    func insist<Failure: DiskFailure, Result>(
        _ work: () throws(Failure) -> Result
    ) throws(Failure) -> Result where Wrapped == DiskPatience<Failure> {
        guard let self else { return try work() }
        return try self.insist(work)
    }
}
