import ABI
import Chain
import Crypto
import EVM
import NativeCalls
public import Primitives
import Validation

/// What each ranger is asked once an epoch is over: an entry of the access list of one of its blocks, which is what a
/// transaction has read or written there.
///
/// Which block and which entry follows from the ranger's address and from the hash of the first block after the epoch. So
/// nobody knows it before, and no answer serves two. Who has executed half of the blocks can answer half of the time.
public struct WatchQuestion: Hashable, Sendable {
    public let epoch: UInt64
    /// The block.
    public let height: Height
    /// What the entry is drawn by.
    let draw: UInt256

    init(_ economy: EconomyRules, epoch: UInt64, after hash: Hash32, for ranger: Address) {
        self.epoch = epoch
        let drawn = UInt256(keccak256(hash.bytes + ranger.bytes))
        let (rest, place) = drawn.quotientAndRemainder(dividingBy: UInt256(economy.epochLength))
        height = economy.lastHeight(of: epoch) - (place.asUInt64 ?? 0)
        draw = rest
    }

    init(epoch: UInt64, height: Height, draw: UInt256) { (self.epoch, self.height, self.draw) = (epoch, height, draw) }

    /// The position of the entry in a list of so many.
    ///
    /// - Precondition: There is at least one.
    public func position(among count: Int) -> Int { Int((draw % UInt256(UInt64(count))).asUInt64 ?? 0) }
}

extension Rangers {
    static let watched = ContractEvent<Address, UInt64, UInt64>(
        "Watched", .indexed("ranger"), .plain("epoch"), .plain("height"))

    func watchFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RangersABI.question) {
                (call: inout SystemCall<State>, ranger: Address) throws(NativeFailure<State.Failure>) in
                let question = try question(for: ranger, &call)
                return (question.epoch, question.height, question.draw)
            },
            SystemFunction(RangersABI.watch, body: watch),
        ]
    }

    /// What the ranger is asked about the epoch before this one. Reverts where there is nothing to answer.
    private func question<State: StateReader>(
        for account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> WatchQuestion {
        let ranger = try active(account, &call)
        let current = economy.epoch(of: call.block.number)
        try call.require(current > 0, "the first epoch is not over")
        let first = economy.lastHeight(of: current - 1) + 1
        try call.require(call.block.number > first, "what is asked is known in the block after \(first)")
        try call.require(
            ranger.since + economy.epochLength < first, "\(account) was no ranger when the last epoch began")
        try call.require(try call.storage(answerSlot(account)) <= UInt256(current - 1), "it is answered already")
        let hash = try call.blockHash(first)
        return WatchQuestion(economy, epoch: current - 1, after: hash, for: account)
    }

    /// One more than the epoch that a ranger has answered last.
    private func answerSlot(_ ranger: Address) -> UInt256 { UInt256(keccak256([11] + ranger.bytes)) }

    private func watch<State: StateReader>(
        _ call: inout SystemCall<State>, header encoded: Bytes, extension extensionBytes: Bytes, entries: UInt64,
        nodes: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        let ranger = call.caller
        let question = try question(for: ranger, &call)
        // Each byte is hashed once and read a few times.
        try call.charge(
            SystemGas.hashing(nodes.reduce(encoded.count + extensionBytes.count) { $0 + $1.count }))
        guard let header = try? Header(rlp: encoded), header.number == question.height,
            header.hash == (try call.blockHash(question.height))
        else { throw call.reverted("this is not the header of block \(question.height)") }
        guard let blockExtension = try? BlockExtension(rlp: extensionBytes),
            header.extraData == blockExtension.hash.bytes
        else { throw call.reverted("this is not the extension of block \(question.height)") }
        let count = Int(min(entries, UInt64(BlockAccessList.entriesMax)))
        try call.require(count > 0, "a block has at least one entry")
        let witness = AccessListWitness(positions: [question.position(among: count), count], nodes: nodes)
        do throws(AccessListWitnessError) {
            let list = try ProvenAccessList(witness, root: blockExtension.accessListRoot)
            guard list.end == count else { throw .disorder(position: count) }
        } catch {
            throw call.reverted("this is not what was asked: \(error)")
        }
        try call.setStorage(answerSlot(ranger), to: UInt256(question.epoch + 1))
        let epoch = economy.epoch(of: call.block.number)
        try call.inside(Contributions.self) { (call) throws(NativeFailure<State.Failure>) in
            try PointList(.rangers).add(.main, to: ranger, in: epoch, &call)
        }
        try call.emit(Self.watched, ranger, question.epoch, question.height)
    }
}
