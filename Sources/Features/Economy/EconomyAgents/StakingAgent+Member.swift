import Calls
import Chain
import Crypto
import EVM
import EconomyContracts
import FaultProofs
import NativeCalls
import Primitives
import Validation

// What a member does for the chain beside consensus: drills, and seals that are called up.
extension StakingAgent {
    /// Brings the plan up to date with the chain.
    mutating func followDrill<Ledger: LedgerReader>(after head: Height, in sandbox: Sandbox<Ledger>) throws(Ledger
        .Failure)
    {
        guard let plan = drill, let secret = plan.secret else { return }
        let announced = try sandbox.announcement(of: secret)
        if plan.isCirculated {
            if announced == nil { drillRevealedAt = head }
            if announced == nil || head >= secret.height + Drill.safety(economy) { drill = nil }
        } else if head >= secret.height + 2 {
            // The announcement came too late, or it was not this validator's turn after all: it tries again.
            drill = DrillPlan(since: plan.since)
        } else {
            drill?.isAnnounced = announced.map { $0 < secret.height } ?? false
        }
    }

    /// Waits if the validator has run a drill lately, or if its turn to propose is too far away.
    mutating func announceDrill<Ledger: LedgerReader>(
        by key: NodeKey, after head: Height, in sandbox: Sandbox<Ledger>, _ archive: some BlockArchive
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        guard let plan = drill, plan.secret == nil else { return nil }
        let (since, chain) = (plan.since ?? head, sandbox.chain)
        // If the committee is drawn by lot, nobody knows in advance who proposes.
        guard let council = archive.council(sealing: head + 1),
            council.isItsOwnCommittee(sizeMax: chain.rules.committeeSizeMax),
            head <= since + Drill.pauseMax(economy) + Height(council.members.count)
        else {
            drill = nil
            return nil
        }
        drill?.since = since
        guard let height = DrillPlan.height(for: key, after: head, in: council, economy) else { return nil }
        let secret = DrillSecret(of: key, at: height, in: chain.eras.recovery(at: height))
        let commitment = secret.commitment(under: chain.rules)
        let signature = sign(Drill.digest(commitment, on: chain.genesis.identity), key)
        let order = AgentCall.announceDrill(commitment, by: key.publicKey.address, signature)
        guard let order = try ifPossible(order, in: sandbox) else { return nil }
        drill?.secret = secret
        return order
    }

    /// Reveals a drill block that the chain has not seen revealed, also after a restart or a rollback.
    func revealDrill<Ledger: LedgerReader>(
        of key: NodeKey, after head: Height, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        // Rangers get some blocks to commit to their proofs.
        for (header, secret) in drillBlocks where head >= secret.height + economy.claimDelay / 2 {
            // Without the amendment, revealing an expired drill would end the protection of a later one.
            guard let announced = try sandbox.announcement(of: secret),
                sandbox.chain.rules.hasSafeSlashing || head < announced + Drill.safety(economy)
            else { continue }
            let order = AgentCall.openDrill(header, secret.value, by: key.publicKey.address)
            if let order = try ifPossible(order, in: sandbox) { return order }
        }
        return nil
    }

    /// Members share the work: each begins with places of its own. In the second half of the epoch they take turns, one a
    /// block, for the places of those who do not answer, and for seals that others have not seen.
    func rollCall<Ledger: LedgerReader>(
        by node: Address, after head: Height, in sandbox: Sandbox<Ledger>, _ archive: some BlockArchive
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        guard let answer = try sandbox.call(SystemAddress.contributions, RollCallAnswer.question),
            let heights = RollCallAnswer.heights(in: answer.output), !heights.isEmpty
        else { return nil }
        let isSecondHalf = 2 * (head % economy.epochLength) >= economy.epochLength
        for (place, height) in heights.enumerated() {
            guard let council = archive.council(sealing: height) else { continue }
            let own = council.members.firstIndex { $0.address == node }
            let turn = isSecondHalf ? Int(head % Height(council.members.count)) : place % council.members.count
            guard own == turn, let (sealed, _) = archive.sealedHeader(at: height) else { continue }
            let order = AgentCall.answerRollCall(UInt64(place), sealed, council)
            if let order = try ifPossible(order, in: sandbox) { return order }
        }
        return nil
    }
}

extension Sandbox {
    /// The block in which a drill was announced; nil if it was not, or has been revealed.
    fileprivate func announcement(of secret: DrillSecret) throws(Ledger.Failure) -> Height? {
        let word = try ledger.storage(
            SystemAddress.rangers, Drill.announcementSlot(secret.commitment(under: chain.rules)))
        return word.isZero ? nil : word.asUInt64
    }
}
