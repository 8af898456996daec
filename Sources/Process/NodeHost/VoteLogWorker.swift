import ChainClient
import Consensus
import Journals
import NIOCore
import Primitives
import Storage
import Synchronization

/// The vote log on a thread of its own: a sync takes milliseconds, and nothing else may wait for it.
final class VoteLogWorker: Sendable {
    private let loop: any EventLoop
    private let log: Mutex<VoteLog>
    private let triesAtOnce: Bool
    /// Votes of sealed heights are kept for this many heights more, in case the last blocks are lost with the power.
    static let heightsKept: Height = 64

    private struct Order: Sendable {
        enum Kind: Sendable {
            case append([VoteRecord], stored: Height)
            /// They make the log whole.
            case restore([VoteRecord])
            case keepSilent(through: Height)
            /// The chain goes on in another era.
            case begin(era: Hash32)
        }

        let kind: Kind
        let answer: @Sendable (String?) -> Void
    }

    /// While the disk refuses, rounds go by. The oldest votes are of no use to anybody then: they are never written, and
    /// never sent.
    private let orders = Backlog<Order>(countMax: 256)

    /// - Parameter triesAtOnce: For a log that is not synced. The caller's thread writes, unless the disk refuses.
    init(log: sending VoteLog, loop: any EventLoop, triesAtOnce: Bool) {
        self.log = Mutex(log)
        (self.loop, self.triesAtOnce) = (loop, triesAtOnce)
    }

    /// Call it only after the last write.
    func unlock() { log.withLock { $0.unlock() } }

    /// Writes and syncs `records`, in the order of calls; then answers, with the reason if it failed for good.
    ///
    /// - Parameter stored: The last block that is on the medium.
    func append(_ records: [VoteRecord], stored: Height, then answer: @escaping @Sendable (String?) -> Void) {
        add(Order(kind: .append(records, stored: stored), answer: answer))
    }

    /// Makes the log whole with votes that are known again; then answers, with the reason if it failed for good.
    func restore(_ records: [VoteRecord], then answer: @escaping @Sendable (String?) -> Void) {
        add(Order(kind: .restore(records), answer: answer))
    }

    /// Writes down through which height lost votes may stand; then answers, with the reason if it failed for good.
    func keepSilent(through height: Height, then answer: @escaping @Sendable (String?) -> Void) {
        add(Order(kind: .keepSilent(through: height), answer: answer))
    }

    /// Begins the log of another era, in which nothing was signed yet; then answers, with the reason if it failed for good.
    func begin(era identity: Hash32, then answer: @escaping @Sendable (String?) -> Void) {
        add(Order(kind: .begin(era: identity), answer: answer))
    }

    private func add(_ order: Order) {
        if triesAtOnce, log.withLockIfAvailable({ orders.isEmpty && succeedsAtOnce(order, in: $0) }) == true {
            return order.answer(nil)
        }
        guard orders.add([order]) else { return }
        loop.execute {
            self.log.withLock { log in
                for order in self.orders.take() {
                    do throws(VoteLogError) {
                        try Self.write(order, to: log)
                        order.answer(nil)
                    } catch {
                        order.answer("the vote log cannot be written: \(error.readableDescription)")
                    }
                }
            }
        }
    }

    private func succeedsAtOnce(_ order: Order, in log: VoteLog) -> Bool {
        log.waitsForDisk = false
        defer { log.waitsForDisk = true }
        // The worker's thread repeats the order, and waits for the disk or reports the error.
        return (try? Self.write(order, to: log)) != nil
    }

    private static func write(_ order: Order, to log: VoteLog) throws(VoteLogError) {
        func encoded(_ records: [VoteRecord]) -> [VoteLog.Record] {
            records.map { VoteLog.Record(height: $0.height, payload: $0.rlp) }
        }
        switch order.kind {
        case .append(let records, let stored):
            try discard(below: records.first?.height ?? 0, stored: stored, from: log)
            try log.append(encoded(records))
        case .restore(let records): try log.restart(with: encoded(records))
        case .keepSilent(let height): try log.keepSilent(through: height)
        case .begin(let identity): try log.begin(era: identity)
        }
    }

    /// A commit is logged with its block. Large ones go once the chain has them: 64 would be copied at every rewrite, and
    /// could fill the log.
    private static func discard(below height: Height, stored: Height, from log: VoteLog) throws(VoteLogError) {
        do throws(VoteLogError) {
            try log.discard(
                through: height - min(height, Self.heightsKept), bulkyThrough: min(stored, height - min(height, 1)))
        } catch {
            // Tried again with the next votes, which need no room for a second file.
            guard error.mayPass else { throw error }
        }
    }
}
