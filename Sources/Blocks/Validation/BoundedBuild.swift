import Chain
import EVM
import Primitives

/// Candidates that one block may find to be too large by themselves. Each costs the time to execute it twice.
private let oversizedCandidatesMax = 4

/// Builds a block that keeps `BlockBounds`. The size of a witness is known only at the end, so a block that exceeds the
/// bound is built again with fewer transactions.
func buildWithinBounds<Ledger: LedgerReader>(
    _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec, elapsed: (_ gasUsed: Gas) -> Duration
) throws(Ledger.Failure) -> ValidatedBlock {
    var (request, oversized) = (request, [Hash32]())
    // A later attempt has fewer candidates.
    var omissions: [Hash32: Omission] = [:]
    func attempt(_ candidates: [SentTransaction]) throws(Ledger.Failure) -> (block: ValidatedBlock, fits: Bool) {
        var request = request
        request.candidates = candidates
        let meter = WitnessMeter(ledger)
        var block = try fillBlock(request, reading: meter, on: chain, elapsed: elapsed)
        block.oversizedCandidates = oversized
        omissions.merge(block.omissions) { _, latest in latest }
        block.omissions = omissions
        return (block, try meter.weight(of: block).fault == nil)
    }
    while oversized.count < oversizedCandidatesMax {
        let full = try attempt(request.candidates)
        if full.fits { return full.block }
        var included = zip(full.block.block.transactions, full.block.senders).map { SentTransaction($0, from: $1) }
        guard let first = included.first else { break }
        let single = try attempt([first])
        guard single.fits else {
            oversized.append(first.transaction.hash)
            if request.explainsOmissions { omissions[first.transaction.hash] = .oversized }
            request.candidates.removeAll { $0.sender == first.sender }
            continue
        }
        // These have run in time before.
        request.timeMax = nil
        while included.count >= 4 {
            included.removeLast(included.count / 2)
            if case (let block, true) = try attempt(included) { return block }
        }
        return single.block
    }
    return try attempt([]).block
}
