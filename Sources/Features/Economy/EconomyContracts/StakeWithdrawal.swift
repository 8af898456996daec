import Chain
import Crypto
import EVM
import NativeCalls
import Primitives

/// The wish to have a stake back, as the staking contract keeps it.
struct StakeWithdrawal {
    enum State: UInt64 {
        // Klaytn's numbers.
        case approved = 0
        case paid = 1
        case cancelled = 2
    }

    let id: UInt256
    let node: Address
    let owner: Address
    let recipient: Address
    let value: UInt256
    /// In seconds since 1970.
    let due: UInt64
    /// How often the stake had been lost by then: who loses it again loses this too.
    let losses: UInt64
    var state = State.approved

    init(id: UInt256, node: Address, owner: Address, recipient: Address, value: UInt256, due: UInt64, losses: UInt64) {
        (self.id, self.node, self.owner, self.recipient) = (id, node, owner, recipient)
        (self.value, self.due, self.losses) = (value, due, losses)
    }

    private static func slot(_ index: UInt64, of id: UInt256) -> UInt256 {
        UInt256(keccak256([4] + id.bigEndianBytes)) &+ UInt256(index)
    }

    init<Reader: StateReader>(
        _ id: UInt256, _ call: inout SystemCall<Reader>
    ) throws(NativeFailure<Reader.Failure>) {
        self.id = id
        node = Address(lastBytesOf: try call.storage(Self.slot(0, of: id)).hash)
        owner = Address(lastBytesOf: try call.storage(Self.slot(1, of: id)).hash)
        recipient = Address(lastBytesOf: try call.storage(Self.slot(2, of: id)).hash)
        value = try call.storage(Self.slot(3, of: id))
        due = try call.storage(Self.slot(4, of: id)).asUInt64 ?? 0
        losses = try call.storage(Self.slot(5, of: id)).asUInt64 ?? 0
        state = State(rawValue: try call.storage(Self.slot(6, of: id)).asUInt64 ?? 0) ?? .approved
    }

    func write<Reader: StateReader>(_ call: inout SystemCall<Reader>) throws(NativeFailure<Reader.Failure>) {
        let words: [UInt256] = [
            UInt256(node), UInt256(owner), UInt256(recipient), value, UInt256(due), UInt256(losses),
            UInt256(state.rawValue),
        ]
        for (index, word) in words.enumerated() {
            try call.setStorage(Self.slot(UInt64(index), of: id), to: word)
        }
    }
}
