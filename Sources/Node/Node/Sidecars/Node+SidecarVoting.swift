import Chain
import Consensus
package import Primitives

// A validator votes only for a block whose sidecars are verified and on its disk. So f+1 honest validators can serve the
// sidecars of every prepared block, also after a crash.
extension Node {
    /// The time that other validators get to fetch and verify new sidecars, beyond the timeout of a round.
    private static var sidecarAllowance: (base: Duration, perBlob: Duration, max: Duration) {
        (.seconds(2), .milliseconds(100), .seconds(8))
    }

    /// The transactions for whose sidecars a colluding validator does not wait.
    package var excusedSidecars: Set<Hash32> {
        get { sidecars.excused }
        set { sidecars.excused = newValue }
    }

    /// Keeps the sidecars of a valid block for the rest of the height, and returns the transactions that need one.
    @discardableResult
    mutating func reserveSidecars(of block: Block) -> [Transaction] {
        guard block.header.blobGasUsed > 0 else { return [] }
        let transactions: [Transaction] = block.transactionsNeedingSidecars(under: rules)
        sidecars.proposed = (sidecars.proposed + transactions.map(\.hash)).suffix(SidecarState.proposedMax)
        return transactions
    }

    /// Lets consensus accept a valid block, now or once its sidecars have arrived.
    mutating func acceptOnceAvailable(_ block: Block, hash: Hash32) {
        let lacking: [Transaction] = reserveSidecars(of: block).filter { blocksVote($0.hash) }
        guard !lacking.isEmpty else { return perform(consensus.validated(hash, isValid: true)) }
        let proposer: Address? = buffer.proposal(of: hash)?.vote.validator
        for transaction in lacking {
            sidecars.fetch(transaction.hash, transaction.blobVersionedHashes, from: proposer, at: now)
        }
        sidecars.awaited = AwaitedProposal(block: hash, transactions: lacking.map(\.hash), since: now)
        advanceSidecars()
    }

    private func blocksVote(_ transaction: Hash32) -> Bool {
        !sidecars.holds(transaction) && !sidecars.excused.contains(transaction)
    }

    mutating func settleAwaitedProposal() {
        guard let awaited = sidecars.awaited else { return }
        let lacking: [Hash32] = awaited.transactions.filter(blocksVote)
        let failed: Hash32? = lacking.first {
            sidecars.fetches[$0]?.failedPasses ?? 0 >= AwaitedProposal.passesMax
                || now - awaited.since >= AwaitedProposal.timeout
        }
        guard lacking.isEmpty || failed != nil else { return }
        sidecars.awaited = nil
        // The block is valid, so it is no bad block, and a later round may still accept it.
        if let failed, let signed = buffer.proposal(of: awaited.block)?.vote {
            let why: String = "the blobs of transaction \(failed) are unavailable"
            sidecars.watch.recordRefusal(of: awaited.block, because: why)
            note(
                .proposalRefused(
                    height: signed.vote.height, round: signed.vote.round, proposer: signed.validator,
                    why: why))
        }
        perform(consensus.validated(awaited.block, isValid: lacking.isEmpty))
    }

    /// Restarts the timer, once in a round, if others are probably still verifying sidecars. Returns whether it has.
    mutating func extendRoundForSidecars() -> Bool {
        guard let arrival = sidecars.parked.isEmpty ? sidecars.lastArrival : now else { return false }
        if let extended = sidecars.extendedRound, extended == (consensus.height, consensus.round) { return false }
        let allowance = Self.sidecarAllowance
        let end: Duration = arrival + min(allowance.base + allowance.perBlob * pool.blobCount, allowance.max)
        guard end > now, pool.blobCount > 0 || !sidecars.parked.isEmpty || !sidecars.proposed.isEmpty else {
            return false
        }
        sidecars.extendedRound = (consensus.height, consensus.round)
        emit(.setTimer(.round, after: end - now))
        return true
    }
}
