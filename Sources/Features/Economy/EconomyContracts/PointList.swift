import Chain
import Crypto
import EVM
import NativeCalls
import Primitives

/// Who has contributed in an epoch, and how much, as the contract that pays for it keeps it. The next epoch writes over
/// it.
struct PointList {
    enum Kind: UInt64 {
        case operators = 0
        case rangers = 3
    }

    /// What a point is given for.
    enum Reason {
        /// A seal that was called up; an answer to what was asked of a ranger.
        case main
        /// A block that was proposed; a find or a drill.
        case other
    }

    struct Entry {
        let account: Address
        let main, other: UInt64
        var points: UInt256 { UInt256(main) + UInt256(other) }
    }

    /// Accounts that can be paid for one kind and epoch. Members are fewer, and a test network has at most 100 rangers.
    static let entriesMax: UInt64 = 256

    private let kind: Kind

    init(_ kind: Kind) { self.kind = kind }

    private var countSlot: UInt256 { UInt256(keccak256([20, UInt8(kind.rawValue)])) }
    private func accountSlot(_ index: UInt64) -> UInt256 { countSlot &+ UInt256(1 + index) }
    private func pointsSlot(_ account: Address) -> UInt256 {
        UInt256(keccak256([21, UInt8(kind.rawValue)] + account.bytes))
    }

    // Both words have the epoch above 128 bits of numbers.
    private static func word(_ epoch: UInt64, _ high: UInt64, _ low: UInt64) -> UInt256 {
        UInt256(epoch) << 128 | UInt256(high) << 64 | UInt256(low)
    }

    private static func numbers(in word: UInt256, of epoch: UInt64) -> (high: UInt64, low: UInt64) {
        guard (word >> 128).asUInt64 == epoch else { return (0, 0) }
        let mask = UInt256(UInt64.max)
        return ((word >> 64 & mask).asUInt64 ?? 0, (word & mask).asUInt64 ?? 0)
    }

    func add<State: StateReader>(
        _ reason: Reason, to account: Address, in epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        var (other, main) = Self.numbers(in: try call.storage(pointsSlot(account)), of: epoch)
        if main == 0, other == 0 {
            let count = Self.numbers(in: try call.storage(countSlot), of: epoch).low
            try call.require(count < Self.entriesMax, "\(count) accounts have contributed, which is the most")
            try call.setStorage(accountSlot(count), to: UInt256(account))
            try call.setStorage(countSlot, to: Self.word(epoch, 0, count + 1))
        }
        switch reason {
        case .main: main += 1
        case .other: other += 1
        }
        try call.setStorage(pointsSlot(account), to: Self.word(epoch, other, main))
    }

    func entries<State: StateReader>(
        of epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Entry] {
        let count = Self.numbers(in: try call.storage(countSlot), of: epoch).low
        var entries: [Entry] = []
        for index in 0..<count {
            let account = Address(truncating: try call.storage(accountSlot(index)))
            let (other, main) = Self.numbers(in: try call.storage(pointsSlot(account)), of: epoch)
            entries.append(Entry(account: account, main: main, other: other))
        }
        return entries
    }
}
