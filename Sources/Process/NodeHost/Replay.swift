import Chain
import ChainClient
import Logging
import Primitives
import Storage
import Validation

/// Executes again the stored blocks whose state was not written before a crash.
///
/// What is done is written as it goes: whoever ends it, or loses power again, goes on close to where it was. People and
/// launchers read in the file `progress`, in the node's data folder, how far it is; it is there only meanwhile.
struct Replay {
    let store: ChainStore
    let chain: ChainSpec
    let log: Logger
    /// The node's data folder.
    let directory: String

    var progress: ProgressFile { ProgressFile(directory: directory, log: log) }

    /// Ending it costs at most the work of so long, or one block.
    private static let flushPeriod = Duration.seconds(3)
    private static let reportPeriod = Duration.milliseconds(250)

    /// - Throws: `CancellationError` soon after the task is cancelled, with everything written.
    func run() throws {
        progress.remove()
        guard store.stateHeight < store.head.height else { return }
        log.notice("re-executing blocks \(store.stateHeight + 1) to \(store.head.height) after a crash")
        defer { progress.remove() }
        let councils = try store.councils(since: chain.genesis)
        var (flushDue, reportDue) = (ContinuousClock.now + Self.flushPeriod, ContinuousClock.now)
        while store.stateHeight < store.head.height {
            let height = store.stateHeight + 1
            if ContinuousClock.now >= reportDue {
                progress.write("re-executing block \(height) of \(store.head.height)")
                reportDue = ContinuousClock.now + Self.reportPeriod
            }
            try store.reapply(try execute(height, by: councils.council(at: height)))
            if Task.isCancelled || ContinuousClock.now >= flushDue {
                try store.flush()
                flushDue = ContinuousClock.now + Self.flushPeriod
            }
            try Task.checkCancellation()
        }
        // On an idle chain, no block would follow to cause a flush.
        try store.flush()
    }

    private func execute(_ height: Height, by council: Council) throws -> ValidatedBlock {
        guard let parent = try store.view.head(endingAt: height - 1), let block = try store.view.block(at: height),
            let certificate = try store.view.certificate(at: height), let senders = try store.view.senders(at: height)
        else { throw StartError.replay(height: height, reason: "the stored data is incomplete") }
        do {
            return try validate(
                block, after: Ancestry(after: parent.header, parent.extension, council: council, under: chain.rules),
                reading: store.ledger, on: chain, round: .sealed(certificate.round),
                senders: Dictionary(
                    zip(block.transactions.map(\.hash), senders), uniquingKeysWith: { first, _ in first }))
        } catch {
            throw StartError.replay(height: height, reason: "\(error.readableDescription)")
        }
    }
}
