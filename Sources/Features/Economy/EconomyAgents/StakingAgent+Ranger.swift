import Calls
import Chain
import Crypto
import EVM
import EconomyContracts
import FaultProofs
import NativeCalls
import Primitives
import Validation

// What a ranger is paid for: finds, and having executed what it is asked about.
extension StakingAgent {
    func registration<Ledger: LedgerReader>(
        in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        guard let bond = try sandbox.call(SystemAddress.rangers, RangerCall.bond).flatMap({ $0.output.word }) else {
            return nil
        }
        return try ifPossible(.register(bond: bond), in: sandbox)
    }

    mutating func claim<Ledger: LedgerReader>(
        after head: Height, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        for index in finds.indices where finds[index].attempts <= attemptsMax {
            finds[index].prepare(for: sandbox.chain.genesis)
            let find = finds[index]
            finds[index].attempts += 1
            let known = finds.lazy.map(\.fault)
            guard let recoveries = sandbox.chain.eras.discardedRecoveries(keeping: find.fault, among: known) else {
                continue
            }
            guard find.proof.rlp.count <= Self.claimBytesMax || find.staged != nil else { continue }
            let hash = RangerCommitment.hash(of: find.id, by: address)
            guard let first = find.claimableFrom else {
                // It may have committed to it before this process was started.
                if find.attempts == 0, let height = try commitment(to: hash, in: sandbox) {
                    finds[index].claimableFrom = height + economy.claimDelay
                    continue
                }
                guard find.attempts >= find.patience, try isWorthIt(find, in: sandbox),
                    let order = try ifPossible(.commit(hash), in: sandbox)
                else { continue }
                // It stands in the next block at the earliest.
                finds[index].claimableFrom = head + 1 + economy.claimDelay
                finds[index].attempts = 0
                return order
            }
            guard head + 1 >= first, !find.isOver else { continue }
            // Another transaction may have taken the commitment's nonce, such as one that a rollback returned to the pool.
            let committed = try commitment(to: hash, in: sandbox)
            guard find.isSent || committed != nil else {
                (finds[index].claimableFrom, finds[index].attempts) = (nil, find.patience)
                continue
            }
            // The commitment may have missed a block. A claim that fails only because it is early is not over.
            if let committed, head + 1 < committed + economy.claimDelay { continue }
            for record in recoveries {
                if let order = try ifPossible(.recordRecovery(record), in: sandbox) { return order }
            }
            // Staging succeeds even if another ranger has been faster.
            let isDue = find.staged == nil ? true : try isWorthIt(find, in: sandbox)
            if isDue, let (order, isClaim) = try nextCall(for: find, in: sandbox) {
                if isClaim { finds[index].isSent = true } else { finds[index].attempts = 0 }
                return order
            }
            // A claim that was sent may have reverted, such as behind the announcement of a drill.
            finds[index].isOver = try !isWorthIt(find, in: sandbox)
        }
        return nil
    }

    private func commitment<Ledger: LedgerReader>(
        to hash: Hash32, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> Height? {
        let answer = try sandbox.call(SystemAddress.rangers, RangerCall.commitment(of: address, to: hash))
        return answer?.output.word?.asUInt64.flatMap { $0 > 0 ? $0 : nil }
    }

    /// Whether somebody has something to lose for it, or it may be a drill that is not open yet.
    private func isWorthIt<Ledger: LedgerReader>(
        _ find: ClaimableFind, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> Bool {
        if Drill.canExcuse(find.fault, under: sandbox.chain.rules) {
            for block in find.blocks where try sandbox.isDrill(block) { return false }
        }
        if find.mayBeDrill, !find.isSent { return true }
        for member in find.accused {
            let question = StakingCall.seizable(
                from: member.address, member.rewardAddress, forOffenceAt: find.fault.height)
            let answer = try sandbox.call(SystemAddress.staking, question)
            if let stake = answer?.output.word, !stake.isZero { return true }
        }
        return false
    }

    func watch<Ledger: LedgerReader>(
        in sandbox: Sandbox<Ledger>, _ archive: some BlockArchive
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        guard let answer = try sandbox.call(SystemAddress.rangers, RangerCall.question(for: address)),
            let question = WatchQuestion(answer: answer.output),
            let (sealed, blockExtension) = archive.sealedHeader(at: question.height),
            let list = archive.accessList(ofBlockAt: question.height)
        else { return nil }
        return try ifPossible(
            .watch(question, header: sealed.header, blockExtension, list), in: sandbox)
    }
}

extension Sandbox {
    /// Whether the author of `block` has revealed that it was a drill.
    fileprivate func isDrill(_ block: Hash32) throws(Ledger.Failure) -> Bool {
        try !ledger.storage(SystemAddress.rangers, Drill.slot(of: block)).isZero
    }
}

extension Bytes {
    /// The number that a view has answered.
    fileprivate var word: UInt256? { (try? Hash32(checking: Bytes(prefix(32)))).map { UInt256($0) } }
}
