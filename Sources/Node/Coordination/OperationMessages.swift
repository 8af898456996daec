package import Chain
package import Primitives

package enum OperationGoal: Hashable, Sendable {
    /// Every reachable participant has all that any reachable node had at the start.
    case barrier
    /// The same, and the nodes are connected to each other.
    case connectedBarrier
    /// A barrier after a cheat code in this era. It fails if an earlier rollback may yet discard that.
    case cheatCode(eraID: Hash32)
    /// A barrier that includes every block that any node has confirmed. It needs a quorum.
    case snapshot
    case rollback
}

/// Identifies a request, so that a response from an earlier phase is not counted.
package struct RequestTicket: Hashable, Sendable {
    package let participant: Int
    let phase: Int
}

/// A rollback to which nobody has objected.
package struct RollbackPlan: Sendable {
    package let decision: Decision
    /// The cheat codes that are pending again afterwards.
    package let restoring: [Override.Change]
    let target: Position
    /// The validators that it removes on request. Their confirmation is not needed.
    let removed: [Address]

    package init(_ decision: Decision, of chain: ChainIdentity, restoring: [Override.Change], removing: [Address]) {
        let record: RecoveryRecord = decision.recovery
        (self.decision, self.restoring, removed) = (decision, restoring, removing)
        target = Position(
            chainID: chain.chainID, era: record.era, eraID: record.identity(of: chain).genesis, height: record.height)
    }
}

package enum OperationEvent: Sendable {
    /// At the start, and then every `NetworkOperation.tickInterval`.
    case tick
    case responded(RequestTicket, PositionReport)
    /// The participant is known to be stopped or paused. Silence alone never excuses it.
    case excused(participant: Int, reason: String)
    case planned(RollbackPlan)
    /// The coordinator's node has accepted the record.
    case applied
    /// The answer to `plan` or `apply` if nothing has changed.
    case objected(String)
}

package enum OperationAction: Sendable {
    /// Answer with `responded`. A failed request is a report that is `behind`.
    case ask(RequestTicket, PositionRequest)
    /// Answer with `excused` if the participant's process is stopped or paused.
    case check(participant: Int)
    /// Choose the block, collect objections and sign the record. Answer with `planned` or `objected`.
    case plan(isRecovery: Bool)
    /// Give the record to the coordinator's node, which stores it before it tells any peer.
    case apply(RollbackPlan)
    case finish(OperationResult)
}

package enum OperationResult: Hashable, Sendable {
    case done(OperationReceipt)
    /// Nothing has changed, and nothing will.
    case refused(String)
    /// These participants have not confirmed. A rollback has begun, and spreads when they can be reached.
    case incomplete([Absence])
}

package struct OperationReceipt: Hashable, Sendable {
    package let position: Position
    /// They follow when they can.
    package let absent: [Absence]
    /// How many blocks may be mined before some service must act. Nil if none has a deadline.
    package let blocksAllowed: UInt64?
    /// The reachable nodes whose pools are not empty.
    package let nodesWithTransactions: Set<Address>
}
