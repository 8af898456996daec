import ABI
import Chain
import Crypto
import EVM
import NativeCalls
public import Primitives

/// Where the mailbox of a child chain stores what it knows about the latest rollback of its root.
public enum RootRecoverySlots {
    /// The root's era and the hash that votes are signed for in it. Both are 0 until the first record is accepted.
    /// While the mailbox awaits a record, they are the era before it and a hash that nobody signs for.
    public static let (era, identity): (UInt256, UInt256) = (4, 5)
    /// The number and hash of the parent's messages that had been received then. Only these can have been discarded.
    public static let (received, receivedHash): (UInt256, UInt256) = (6, 7)
    /// No genesis and no recovery record hashes to this.
    public static let noIdentity: UInt256 = 1
}

// After a rollback the root's validators sign for a new era, and the council may have changed.
extension Mailbox {
    static let followedRecovery = ContractEvent<UInt64, UInt64>("FollowedRecovery", .plain("era"), .plain("height"))

    private static let noIdentity: UInt256 = RootRecoverySlots.noIdentity

    func recoveries<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(MailboxABI.followRecovery, body: followRecovery),
            SystemFunction(MailboxABI.awaitRecovery, body: awaitRecovery),
        ]
    }

    /// The mailbox accepts no header of the root until it has followed a record of `era` or a later one. Otherwise
    /// anybody could deliver the discarded messages again, and force another rollback each time.
    private func awaitRecovery<State: StateReader>(
        _ call: inout SystemCall<State>, _ era: UInt64
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself announces a rollback of its root")
        guard try era > knownRootEra(&call) else { return }
        try call.setStorage(RootRecoverySlots.era, to: UInt256(era - 1))
        try call.setStorage(RootRecoverySlots.identity, to: Self.noIdentity)
    }

    private func knownRootEra<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        max(tree?.root?.era ?? 0, try call.storage(RootRecoverySlots.era).truncatedToUInt64)
    }

    /// From now on the mailbox accepts only headers of the record's era.
    ///
    /// - Parameter council: The root's council as the mailbox knows it, if a quorum of it has signed the record.
    private func followRecovery<State: StateReader>(
        _ call: inout SystemCall<State>, _ encoded: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        guard let terms = rules.parent, let root = tree?.root else {
            throw call.reverted("there is no chain above this one")
        }
        let record = try call.recoveryRecord(encoded)
        let next = record.recovery
        let era = try knownRootEra(&call)
        try call.require(next.era > era, "chain \(terms.chainID) is known to be in era \(era) already")
        // A shard's nodes read here whether it has rolled back with the root, so this must not come first.
        if shards != nil, try call.storage(RootRecoverySlots.identity) != Self.noIdentity || next.era != era + 1 {
            throw call.reverted("this shard has not rolled back with era \(next.era) of chain \(terms.chainID)")
        }
        try call.charge(SystemGas.hashing(council.count))
        let (genesis, known) = (ChainIdentity(chainID: terms.chainID, genesis: root.genesis), try top(&call).council)
        let signers = (try? Council(rlp: council)).flatMap { $0.hash == known ? $0 : nil }
        try call.require(
            record.isSigned(byOneOf: root.recoveryKey.map { [$0] } ?? [], orBy: signers, of: genesis, scheme: scheme),
            "neither the recovery key nor the known council of chain \(terms.chainID) has signed this record")
        let lane = Lane(to: terms.parentID)
        for (slot, word) in try [
            (RootRecoverySlots.era, UInt256(next.era)),
            (RootRecoverySlots.identity, UInt256(next.identity(of: genesis).genesis)),
            (RootRecoverySlots.received, call.storage(lane.slot(.received))),
            (RootRecoverySlots.receivedHash, call.storage(lane.slot(.receivedHash))),
            (Self.councilSlot, UInt256(next.council.hash)), (Self.followedSlot, UInt256(next.height)),
        ] {
            try call.setStorage(slot, to: word)
        }
        try call.emit(Self.followedRecovery, next.era, next.height)
    }
}
