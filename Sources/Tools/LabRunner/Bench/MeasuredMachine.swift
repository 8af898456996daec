internal import ChainClient
internal import Configuration
internal import Crypto
internal import Launcher
internal import Load
internal import Platform
internal import Primitives
internal import Waiting

/// The conditions under which something was measured.
struct MeasuredMachine {
    let processor: String
    let cores: Int
    let memoryBytes: UInt64
    /// How long one small durable append takes on the disk in question; nil if it could not be tried.
    let sync: Percentiles?
    /// Senders a second that all cores could recover if they did nothing else: every node must, for every transaction.
    let recoveries: Double
    /// The same of signatures of votes that they could check.
    let voteChecks: Double

    /// - Parameter directory: A folder on the disk in question.
    init(directory: String) {
        processor = ThisMachine.processorName ?? "unknown processor"
        cores = ProcessInfo.processInfo.activeProcessorCount
        memoryBytes = ProcessInfo.processInfo.physicalMemory
        sync = Self.measureSync("\(directory)/.sync")
        recoveries = Double(cores) / Self.best(of: Self.recovering(count: 200)).inSeconds
        voteChecks = Double(cores) / Self.best(of: Self.checkingVotes(count: 200)).inSeconds
    }

    private static let syncs = 100

    /// Checks some signatures, and says how much of the processor's time one has taken.
    private typealias Trial = () -> Duration

    private static func best(of trial: Trial) -> Duration { (0..<30).map { _ in trial() }.min() ?? .zero }

    private static func recovering(count: UInt64) -> Trial {
        guard let key = try? AccountKey(Hash32(0, 0, 0, 1)) else { preconditionFailure("1 is a secret") }
        return trial(count, signing: key.sign) { recoverAddress($0, digest: $1) == key.address }
    }

    private static func checkingVotes(count: UInt64) -> Trial {
        let key = NodeKey()
        return trial(count, signing: key.sign) { P256().verify($0, of: $1, by: key.publicKey) }
    }

    private static func trial<Signature>(
        _ count: UInt64, signing sign: (Hash32) -> Signature, _ check: @escaping (Signature, Hash32) -> Bool
    ) -> Trial {
        let signed = (0..<count).map { keccak256(Hash32(0, 0, 0, $0)) }.map { (sign($0), $0) }
        return {
            let start = threadTime
            precondition(signed.allSatisfy(check), "what was just signed holds")
            return (threadTime - start) / count
        }
    }

    private static var threadTime: Duration {
        var time = timespec()
        unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Duration(time)
    }

    private static func measureSync(_ path: String) -> Percentiles? {
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard file >= 0 else { return nil }
        defer {
            close(file)
            System.removeFile(path)
        }
        let clock = ContinuousClock()
        let record = [UInt8](repeating: 7, count: 128)
        var durations: [Duration] = []
        for _ in 0..<syncs {
            let start = clock.now
            let count = unsafe record.withUnsafeBytes { unsafe write(file, $0.baseAddress, $0.count) }
            guard count == record.count, fsync(file) == 0 else { return nil }
            durations.append(clock.now - start)
        }
        return Percentiles(durations)
    }

    /// Sets the transfers a second of `work` beside the rate at which libsecp256k1 would recover them for so many nodes.
    ///
    /// Cores are slower when all are busy, and those of a shared machine
    /// change their speed from second to second. Looking takes a hundredth of a core.
    func share(nodes: Int, of work: () async throws(TestnetError) -> Double) async throws(TestnetError) -> String {
        let looking = Task.detached {
            let recover = Self.recovering(count: 50)
            var speeds: [Double] = []
            repeat {
                speeds.append(1 / recover().inSeconds)
            } while await Poll(every: .milliseconds(300)).next()
            return speeds.reduce(0, +) / Double(speeds.count)
        }
        defer { looking.cancel() }
        let rate = try await work()
        looking.cancel()
        let (best, then) = (recoveries / Double(nodes), await looking.value * Double(cores) / Double(nodes))
        return
            "\(Int(rate.rounded()).grouped) transfers/s, \(Int(100 * rate / then)) % of the rate of libsecp256k1 "
            + "alone (\(Int(then).grouped) during the run, \(Int(best).grouped) before it)"
    }

    var lines: [String] {
        [
            "\(processor), \(cores.counted("core")), \(memoryBytes >> 30) GiB",
            "durable append of 128 bytes: \(sync?.summary ?? "not measured")",
            "vote signature verification: \(Duration.decimal(1e6 * Double(cores) / voteChecks, digits: 1)) µs",
            "signature recovery by libsecp256k1: \(Duration.decimal(1e6 * Double(cores) / recoveries, digits: 1)) µs",
        ]
    }
}
