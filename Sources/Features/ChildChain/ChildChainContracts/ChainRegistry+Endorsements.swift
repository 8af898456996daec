import ABI
import Chain
import EVM
import NativeCalls
import Primitives

// A challenge period alone makes a forgery final whenever nobody proves it in time. So while a child has registered
// rangers, a checkpoint also needs the endorsement of one that has executed every block up to it.
extension ChainRegistry {
    static let rangersSet = ContractEvent<UInt64, [Address]>("RangersSet", .indexed("child"), .plain("rangers"))
    static let endorsed = ContractEvent<UInt64, Address, UInt64>(
        "Endorsed", .indexed("child"), .indexed("ranger"), .plain("height"))

    func endorsements<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RegistryABI.registerWithRangers, body: registerWithRangers),
            SystemFunction(RegistryABI.setRangers, body: setRangers),
            SystemFunction(RegistryABI.endorse, body: endorse),
            SystemFunction(RegistryABI.endorseAt, body: endorseAt),
            SystemFunction(RegistryABI.rangers) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                try ChildChain(id, &call).rangers(&call)
            },
            SystemFunction(RegistryABI.unendorsed) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let checkpoints = try ChildChain(id, &call).unendorsed(&call).map(\.commitment)
                return (checkpoints.map(\.height), checkpoints.map(\.block))
            },
        ]
    }

    /// In one call, because a checkpoint that is submitted before `setRangers` needs no endorsement.
    private func registerWithRangers<State: StateReader>(
        _ call: inout SystemCall<State>, _ genesis: Bytes, window: UInt64, _ rangers: [Address]
    ) throws(NativeFailure<State.Failure>) {
        let id = try register(&call, genesis, window: window)
        try setRangers(&call, id, rangers)
    }

    func setRangers<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ rangers: [Address]
    ) throws(NativeFailure<State.Failure>) {
        let child = try ChildChain(id, &call)
        let owner = Address(lastBytesOf: try call.storage(child.slot(.owner)).hash)
        try call.require(call.caller == owner, "only \(owner), the owner of chain \(id), can set its rangers")
        try call.require(
            rangers.count <= ChildChain.rangersMax,
            "a chain has at most \(ChildChain.rangersMax) rangers, not \(rangers.count)")
        try call.require(!rangers.isEmpty || !isShard(id), "a shard needs rangers")
        try call.setStorage(child.slot(.rangerCount), to: UInt256(UInt64(rangers.count)))
        for (index, ranger) in rangers.enumerated() {
            try call.setStorage(child.slot(ofRanger: index), to: UInt256(ranger))
        }
        // Nobody is left to endorse these, so they get a new challenge period instead.
        for (index, checkpoint) in rangers.isEmpty ? try child.unendorsed(&call) : [] {
            try child.setEndorsed(index, height: checkpoint.height, since: call.moment, &call)
        }
        try call.emit(Self.rangersSet, id, rangers)
    }

    /// An endorsement that a rollback of this chain makes void.
    ///
    /// A rollback may return both a discarded deposit and an endorsement to the pool. The child discards the blocks that
    /// have received that deposit, although it is sent again, so the hash of the messages does not protect them.
    ///
    /// - Parameter parentBlock: A block of this chain, at `parentHeight`, by which it had sent those messages.
    private func endorseAt<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ blocks: [Hash32], received: UInt64, receivedHash: Hash32,
        parentHeight: UInt64, parentBlock: Hash32
    ) throws(NativeFailure<State.Failure>) {
        let known = try call.blockHash(parentHeight)
        try call.require(
            known != .zero && known == parentBlock, "block \(parentHeight) of this chain was discarded, or is too old")
        try endorse(&call, id, blocks, received: received, receivedHash: receivedHash)
    }

    /// Checkpoints are endorsed in order and by hash, because `commit` does not check that one extends the other.
    ///
    /// - Parameters:
    ///   - received: The number of this chain's messages that the child has received by the last of `blocks`.
    ///   - receivedHash: What they hash to. If this chain has discarded one of them, the endorsement is void.
    private func endorse<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ blocks: [Hash32], received: UInt64, receivedHash: Hash32
    ) throws(NativeFailure<State.Failure>) {
        try call.require(!isShard(id), "the rangers of a shard endorse by majority: call attest")
        let child = try ChildChain(id, &call)
        let rangers = try child.rangers(&call)
        try call.require(rangers.contains(call.caller), "\(call.caller) is not a ranger of chain \(id)")
        let sent = try call.storage(Lane(to: id).slot(ofLetter: received), of: Mailbox.address)
        try call.require(
            sent == UInt256(receivedHash), "chain \(id) has received messages that this chain has not sent")
        try call.require(
            blocks.count <= ChildChain.keptMax, "one call endorses at most \(ChildChain.keptMax) checkpoints")
        let matching = try child.unendorsed(&call).prefix { blocks.contains($0.commitment.block) }
        guard let last = matching.last else {
            throw call.reverted("none of these blocks is the next checkpoint of chain \(id) to be endorsed")
        }
        for (index, checkpoint) in matching {
            try child.setEndorsed(index, height: checkpoint.height, since: checkpoint.since, &call)
        }
        try call.emit(Self.endorsed, id, call.caller, last.commitment.height)
    }
}

extension ChildChain {
    static let rangersMax = 128

    fileprivate func slot(ofRanger index: Int) -> UInt256 { slot(.terms) &+ UInt256(1_024 + UInt64(index)) }

    func rangers<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        var rangers: [Address] = []
        for index in 0..<Int(try call.storage(slot(.rangerCount)).truncatedToUInt64) {
            rangers.append(Address(lastBytesOf: try call.storage(slot(ofRanger: index)).hash))
        }
        return rangers
    }

    /// Oldest first. They are always the latest checkpoints.
    func unendorsed<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Found] {
        var found: [Found] = []
        for index in terms.kept.reversed() {
            let checkpoint = try commitment(index, &call)
            guard checkpoint.needsEndorsement else { break }
            found.append((index, checkpoint))
        }
        return found.reversed()
    }
}
