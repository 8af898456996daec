import ABI
import Chain
import Crypto
import EVM
import NativeCalls
import Primitives

// A child that follows a rollback of its root starts a new era without a verdict. The registry accepts that era on the
// signature of the recovery key in the child's genesis, as the child's own nodes do.
extension ChainRegistry {
    static let resumed = ContractEvent<UInt64, UInt64, UInt64>(
        "Resumed", .indexed("child"), .plain("era"), .plain("height"))

    func recoveries<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RegistryABI.resume, body: resume),
            SystemFunction(RegistryABI.genesisHash) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                try call.storage(ChildChain(id, &call).slot(.genesis)).hash
            },
        ]
    }

    /// Discards the checkpoints above the record's block. The era starts only if that block is a checkpoint, so that
    /// every block of the old era stays refutable. Otherwise the caller commits the block and calls again. A
    /// frozen child only loses the checkpoints.
    private func resume<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        var child = try ChildChain(id, &call)
        if child.terms.isFrozen {
            // Kept transactions can freeze a child at a block that it has discarded. No exit is paid before that is final.
            try call.require(rules.hasIsolatedMessages, "chain \(id) is frozen")
            let last: ChildCommitment = try child.commitment(child.terms.count - 1, &call)
            try call.require(!child.isFinal(last, at: call.moment), "chain \(id) is frozen")
        }
        let record = try call.recoveryRecord(encoded)
        let (next, key) = (record.recovery, try child.recoveryKey(&call))
        let genesis = ChainIdentity(chainID: id, genesis: try call.storage(child.slot(.genesis)).hash)
        try call.require(
            record.isSigned(byOneOf: key.map { [$0] } ?? [], of: genesis, scheme: scheme),
            "the recovery key of chain \(id) has not signed this record")
        try call.require(next.era > child.terms.era, "chain \(id) is in era \(child.terms.era) already")
        let delivered = try call.storage(child.slot(.deliveredHeight)).truncatedToUInt64
        try call.require(
            next.height >= delivered, "messages from block \(delivered) of chain \(id) have been delivered")
        if isShard(id), case let endorsed = try child.lastEndorsed(&call).commitment.height, next.height < endorsed {
            throw call.reverted("other shards may have received messages from block \(endorsed) of chain \(id)")
        }
        guard
            let kept = try child.newest(
                &call, where: { $0.height < next.height || ($0.height == next.height && $0.block == next.block) })
        else { throw call.reverted("the last checkpoint below block \(next.height) is forgotten") }
        try dropDemand(of: &child, above: kept.commitment.height, &call)
        guard kept.commitment.height == next.height, !child.terms.isFrozen else {
            try call.require(kept.index + 1 < child.terms.count, "block \(next.height) needs a checkpoint first")
            return try child.discard(after: kept.index, under: rules, &call)
        }
        try child.rollBack(by: next, of: genesis, after: kept.index, under: rules, &call)
        try call.emit(Self.resumed, id, next.era, next.height)
    }
}

extension ChildChain {
    /// Stores what is needed to verify the recovery records of a new child.
    func storeRecoveryKey<State: StateReader>(
        of genesis: Genesis, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.setStorage(slot(.genesis), to: UInt256(genesis.hash))
        guard let key = genesis.rules.tree?.recoveryKey else { return }
        try call.setStorage(slot(.recoveryKeyX), to: UInt256(key.x))
        try call.setStorage(slot(.recoveryKeyY), to: UInt256(key.y))
    }

    /// Nil if the child has none: the zeros in its place are not a point of the curve.
    fileprivate func recoveryKey<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> NodePublicKey? {
        let (x, y) = try (call.storage(slot(.recoveryKeyX)), call.storage(slot(.recoveryKeyY)))
        return try? NodePublicKey(checking: x.hash.bytes + y.hash.bytes)
    }
}

extension SystemCall {
    /// Decodes a recovery record, and charges for checking its seals.
    mutating func recoveryRecord(_ encoded: Bytes) throws(Failure) -> Decision {
        try charge(SystemGas.hashing(encoded.count))
        guard let record = try? Decision(rlp: encoded) else { throw reverted("this is not a recovery record") }
        try charge(Gas(record.seals.count + record.recovery.council.members.count) * LightClient.sealGas)
        return record
    }
}
