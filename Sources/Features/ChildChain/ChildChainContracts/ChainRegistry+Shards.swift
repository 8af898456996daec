public import ABI
import Chain
import Crypto
import EVM
import NativeCalls
public import Primitives

/// The functions that the registry of a root with shards has in addition.
public enum ShardRegistryABI {
    public static let register = ABIMethod<(Bytes, [Address]), Void>.payable("registerShard", "genesis", "rangers")
    public static let setReserve = ABIMethod<(UInt64, Bytes), Void>.nonpayable("setReserve", "shard", "council")
    public static let attest = ABIMethod<(UInt64, UInt64, [Hash32], Bytes, Bytes, Bytes), Void>.nonpayable(
        "attest", "shard", "rootEra", "blocks", "header", "extension", "council")
    public static let replaceCommittee = ABIMethod<UInt64, Void>.nonpayable("replaceCommittee", "shard")
    /// The last endorsed checkpoint, the block of this chain that last saw progress, and the hashes of two councils.
    public static let shard = ABIMethod<UInt64, (UInt64, UInt64, Hash32, Hash32)>.view(
        "shard", "chainId", returns: "endorsed", "progress", "council", "reserve")
    static let beginEra = ABIMethod<UInt64, Void>.nonpayable("beginEra", "era")

    /// Blocks of the root, and seconds, without an endorsed checkpoint, after which anybody can hand a shard to its reserve.
    public static let stallBlocks: Height = 30
}

// A shard is a child chain with stricter terms. A checkpoint is final in the block after a majority of its rangers has
// endorsed it, so neither full blocks nor one lying ranger can make a forgery final. It is never frozen: its accounts
// are part of one ledger with those of the other shards. A reserve committee takes over instead.
extension ChainRegistry {
    /// With this many checkpoints waiting, `attest` only votes, so that a full ring cannot make it revert.
    private static let unendorsedMax: Int = 32
    /// Where the root's era is, and the block that began it.
    private static let eraSlot = UInt256(keccak256(Bytes("root era".utf8)))

    func shardFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ShardRegistryABI.register, body: registerShard),
            SystemFunction(ShardRegistryABI.setReserve, body: setReserve),
            SystemFunction(ShardRegistryABI.attest, body: attest),
            SystemFunction(ShardRegistryABI.replaceCommittee, body: replaceCommittee),
            SystemFunction(ShardRegistryABI.shard) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let child: ChildChain = try shard(id, &call)
                let endorsed: ChildCommitment = try child.lastEndorsed(&call).commitment
                return (
                    endorsed.height, try lastProgress(of: child, &call).height, endorsed.council,
                    try child.reserve(&call)?.hash ?? .zero
                )
            },
            SystemFunction(ShardRegistryABI.beginEra) {
                (call: inout SystemCall<State>, era: UInt64) throws(NativeFailure<State.Failure>) in
                try call.require(call.caller == SystemAddress.caller, "only the chain itself begins an era")
                try call.setStorage(Self.eraSlot, to: UInt256(era) | call.moment.word)
            },
        ]
    }

    func isShard(_ id: UInt64) -> Bool { shards?.number(ofChain: id) != nil }

    private func shard<State: StateReader>(
        _ id: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ChildChain {
        try call.require(isShard(id), "chain \(id) is not a shard")
        return try ChildChain(id, &call)
    }

    private func requireOperator<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == shards?.operatorAccount, "only the operator of the shards can do that")
    }

    private func registerShard<State: StateReader>(
        _ call: inout SystemCall<State>, _ encoded: Bytes, _ rangers: [Address]
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(&call)
        let genesis: Genesis = try call.genesis(encoded, on: context)
        let id: UInt64 = genesis.rules.chainID
        try call.require(genesis.rules.shard?.rules == shards, "chain \(id) is not a shard of this chain")
        try add(genesis, window: 0, &call)
        try setRangers(&call, id, rangers)
        try call.setStorage(ChildChain.slot(.progress, of: id), to: call.moment.word)
    }

    private func setReserve<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(&call)
        let child: ChildChain = try shard(id, &call)
        try call.require((try? Council(rlp: encoded)) != nil, "this is not a council")
        try call.setStorage(child.slot(.reserveBytes), to: UInt256(UInt64(encoded.count)))
        let padded: Bytes = encoded + Bytes(repeating: 0, count: 31)
        for start in stride(from: 0, to: encoded.count, by: 32) {
            let word = UInt256(bigEndian: padded[start..<start + 32])
            try call.setStorage(child.slot(ofReserveWord: start / 32), to: word)
        }
    }

    // MARK: Endorsement by majority

    /// Submits a checkpoint unless there is a later one, and votes for the checkpoints among `blocks`.
    ///
    /// - Parameters:
    ///   - rootEra: The era of this chain that the shard has followed. A rollback voids all earlier votes in the pool.
    ///   - header: May be empty, as may the two after it.
    private func attest<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, rootEra: UInt64, _ blocks: [Hash32], _ header: Bytes,
        _ extensionBytes: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        var child: ChildChain = try shard(id, &call)
        let rangers: [Address] = try child.rangers(&call)
        guard let position = rangers.firstIndex(of: call.caller) else {
            throw call.reverted("\(call.caller) is not a ranger of chain \(id)")
        }
        let era: UInt64 = try call.storage(Self.eraSlot).truncatedToUInt64
        try call.require(rootEra == era, "this chain is in era \(era), and the shard has followed era \(rootEra)")
        try call.require(blocks.count <= ChildChain.keptMax, "one call names at most \(ChildChain.keptMax) blocks")
        let last: Height = try child.commitment(child.terms.count - 1, &call).height
        if let sealed = try? CertifiedHeader(rlp: header), sealed.header.number > last,
            try child.unendorsed(&call).count < Self.unendorsedMax
        {
            try commit(&call, to: id, header, extensionBytes, council)
            child = try ChildChain(id, &call)
        }
        var isNext: Bool = true
        for (index, checkpoint) in try child.unendorsed(&call) {
            // The upper half says what the votes in the lower half are about.
            let subject: Bytes = checkpoint.block.bytes + UInt256(era).hash.bytes + rangers.flatMap(\.bytes)
            try call.charge(SystemGas.hashing(subject.count))
            let (slot, tag) = (child.slot(ofVotes: index), UInt256(keccak256(subject)) >> 128)
            let stored: UInt256 = try call.storage(slot)
            var votes: UInt256 = stored >> 128 == tag ? stored : tag << 128
            if blocks.contains(checkpoint.block) { votes = votes | UInt256(1) << position }
            try call.setStorage(slot, to: votes)
            isNext = isNext && 2 * rangers.indices.count { (votes >> $0).truncatedToUInt64 & 1 == 1 } > rangers.count
            guard isNext else { continue }
            try child.setEndorsed(index, height: checkpoint.height, since: checkpoint.since, &call)
            try call.setStorage(child.slot(.progress), to: call.moment.word)
            try call.emit(Self.endorsed, id, call.caller, checkpoint.height)
        }
    }

    // MARK: The reserve committee

    private func lastProgress<State: StateReader>(
        of child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Moment {
        let (own, era) = try (
            Moment(word: call.storage(child.slot(.progress))), Moment(word: call.storage(Self.eraSlot))
        )
        return own.height > era.height ? own : era
    }

    private func replaceCommittee<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64
    ) throws(NativeFailure<State.Failure>) {
        var child: ChildChain = try shard(id, &call)
        let progress: Moment = try lastProgress(of: child, &call)
        try call.require(
            progress.isOver(ShardRegistryABI.stallBlocks, at: call.moment),
            "chain \(id) made progress in block \(progress.height)")
        guard let reserve = try child.reserve(&call) else { throw call.reverted("chain \(id) has no reserve") }
        try handOver(&child, to: reserve, guilty: [], reward: 0, &call)
    }

    /// Rolls a shard back to its last endorsed checkpoint, from which `council` continues.
    func handOver<State: StateReader>(
        _ child: inout ChildChain, to council: Council, guilty: [Address], reward: UInt256,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let good: ChildChain.Found = try child.lastEndorsed(&call)
        let genesis = ChainIdentity(chainID: child.id, genesis: try call.storage(child.slot(.genesis)).hash)
        try call.setStorage(child.slot(.reserveBytes), to: 0)
        try call.setStorage(child.slot(.progress), to: call.moment.word)
        try beginEra(of: &child, genesis, after: good, council: council, guilty: guilty, reward: reward, &call)
    }
}

extension ChildChain {
    fileprivate func slot(ofVotes index: UInt64) -> UInt256 { slot(.terms) &+ UInt256(2_048 + index % Self.keptMax) }
    fileprivate func slot(ofReserveWord index: Int) -> UInt256 { slot(.terms) &+ UInt256(4_096 + UInt64(index)) }

    func lastEndorsed<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Found {
        guard let found = try newest(&call, where: { !$0.needsEndorsement }) else {
            throw call.reverted("chain \(id) has no endorsed checkpoint")
        }
        return found
    }

    /// Nil if there is none, as after a handover.
    func reserve<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Council? {
        let count = Int(try call.storage(slot(.reserveBytes)).truncatedToUInt64)
        var encoded: Bytes = []
        for index in 0..<(count + 31) / 32 { encoded += try call.storage(slot(ofReserveWord: index)).hash.bytes }
        return try? Council(rlp: Bytes(encoded.prefix(count)))
    }
}
