import Calls
import Chain
import Crypto
import EconomyContracts
import FaultProofs
import Primitives
import Validation

// What a member does for the chain beside consensus: drills, and seals that are called up.
extension StakingAgent {
    /// It waits where the member has held one lately.
    mutating func announceDrill<Ledger: LedgerReader>(
        by key: NodeKey, after head: Height, in sandbox: Sandbox<Ledger>, _ archive: some BlockArchive
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        guard let plan = drill else { return nil }
        let node = key.publicKey.address
        let since = plan.since ?? head
        guard head <= since + Drill.pauseMax(economy), let council = archive.council(sealing: head + 1),
            let height = DrillPlan.height(
                for: node, after: head, in: council, sandbox.chain.rules, by: plan.secret)
        else {
            drill = nil
            return nil
        }
        drill?.since = since
        let commitment = Drill.commitment(to: height, plan.secret, by: node)
        let order = AgentCall.announceDrill(commitment, by: key, on: sandbox.chain.genesis.identity)
        guard let order = try ifPossible(order, in: sandbox) else { return nil }
        drill?.height = height
        return order
    }

    mutating func openDrill<Ledger: LedgerReader>(
        of key: NodeKey, after head: Height, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        guard let plan = drill, let height = plan.height else { return nil }
        // What was sent is in a block by now.
        drill?.isAnnounced = true
        guard head < height + 4 * economy.claimDelay else {
            drill = nil
            return nil
        }
        // The announcement came too late, or it was not this member's turn after all: there is another chance.
        guard plan.header != nil || head < height + 2 else {
            drill = plan.anew
            return nil
        }
        // Rangers have had time to say what they have seen, and the block after the next one is early enough.
        guard head >= height + economy.claimDelay / 2, let header = plan.header else { return nil }
        // It stays until the chain has it: then it cannot be opened again.
        guard let order = try ifPossible(.openDrill(header, plan.secret, by: key.publicKey.address), in: sandbox) else {
            drill = nil
            return nil
        }
        return order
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
