import ABI
import Chain
import EVM
import NativeCalls
import Primitives
import Validation

/// Changes time and state as it is told, on chains for development: in ordinary blocks, which every node executes.
///
/// Its slots hold a `ChainClock`, which the chain asks for at the end of each block.
struct Development: SystemContract {
    static let name = "Development"
    static let address = SystemAddress.development
    static let events: [ABIEvent] = []

    private enum Slot {
        static let ahead = DevelopmentOrder.aheadSlot
        static let nextTimestamp: UInt256 = 1
        static let blocksDue = DevelopmentOrder.blocksDueSlot
        static let step: UInt256 = 3
        static let rhythm = DevelopmentOrder.rhythmSlot
        static let all = [ahead, nextTimestamp, blocksDue, step, rhythm]
    }

    /// Time passes no further than this at once: a hundred years, in seconds.
    private static let secondsMax: UInt64 = 100 * 366 * 86_400
    /// Blocks that one order asks for.
    private static let blocksMax: UInt64 = 1 << 20

    /// What the chain asks at the end of each block.
    static let timekeeper = ChainSpec.Timekeeper(
        .bySystem(to: address, DevelopmentABI.clock.data()), clock: clock(in:), wish: wish(in:))

    private static func clock(in answer: Bytes) -> ChainClock {
        guard let (ahead, nextTimestamp, blocksDue, step, rhythm) = try? DevelopmentABI.clock.decode(answer) else {
            return ChainClock()
        }
        var clock = ChainClock()
        (clock.aheadMilliseconds, clock.nextTimestamp, clock.blocksDue) = (ahead, nextTimestamp, blocksDue)
        (clock.stepMilliseconds, clock.rhythm) = (step, ChainClock.Rhythm(rhythm))
        return clock
    }

    private static func wish(in input: Bytes) -> ChainSpec.Timekeeper.Wish {
        if input.starts(with: DevelopmentOrder.mine(blocks: 0, secondsBetween: 0).data.prefix(4)) { return .block }
        guard input.starts(with: DevelopmentOrder.setNextTimestamp(seconds: 0).data.prefix(4)),
            let word = try? Hash32(checking: Bytes(input.dropFirst(4)))
        else { return .nothing }
        return .timestamp(word.word3)
    }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(DevelopmentABI.setBalance) {
                (call: inout SystemCall<State>, address: Address, peb: UInt256) throws(NativeFailure<State.Failure>) in
                try change(address, &call) { $0.balance = peb }
            },
            SystemFunction(DevelopmentABI.addBalance) {
                (call: inout SystemCall<State>, address: Address, peb: UInt256) throws(NativeFailure<State.Failure>) in
                var fits = true
                try change(address, &call) { account in
                    let (sum, overflow) = account.balance.addingReportingOverflow(peb)
                    if overflow { fits = false } else { account.balance = sum }
                }
                try call.require(fits, "that is more than an account can have")
            },
            SystemFunction(DevelopmentABI.setNonce) {
                (call: inout SystemCall<State>, address: Address, nonce: UInt64) throws(NativeFailure<State.Failure>) in
                try call.require(nonce <= Transaction.nonceMax, "the nonce is above \(Transaction.nonceMax)")
                try change(address, &call) { $0.nonce = nonce }
            },
            SystemFunction(DevelopmentABI.setCode, body: setCode),
            SystemFunction(DevelopmentABI.setStorageAt, body: setStorage),
            SystemFunction(DevelopmentABI.increaseTime, body: increaseTime),
            SystemFunction(DevelopmentABI.setNextTimestamp, body: setNextTimestamp),
            SystemFunction(DevelopmentABI.mine, body: mine),
            SystemFunction(DevelopmentABI.setRhythm) {
                (call: inout SystemCall<State>, rhythm: UInt64) throws(NativeFailure<State.Failure>) in
                try requireOperator(call)
                try call.setStorage(Slot.rhythm, to: UInt256(rhythm))
            },
            SystemFunction(DevelopmentABI.clock, body: clock),
        ]
    }

    private func requireOperator<State: StateReader>(
        _ call: borrowing SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(Operators.addresses.contains(call.caller), "only nodes call this, by JSON-RPC")
    }
}

// MARK: State

extension Development {
    private func change<State: StateReader>(
        _ address: Address, _ call: inout SystemCall<State>, _ change: (inout Account) -> Void
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(call)
        try call.charge(SystemGas.coldAccount + SystemGas.newAccount)
        try call.amend { (journal: inout Journal<State>) throws(State.Failure) in
            var account = try journal.account(address) ?? Account()
            change(&account)
            // An account without anything does not exist (EIP-161).
            try journal.setAccount(address, to: account.isEmpty ? nil : account)
        }
    }

    private func setCode<State: StateReader>(
        _ call: inout SystemCall<State>, of address: Address, to code: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(call)
        try call.require(
            code.count <= call.block.codeBytesMax, "\(code.count) bytes of code, at most \(call.block.codeBytesMax)")
        try call.charge(SystemGas.newAccount + Gas(code.count) * 200)
        try call.amend { (journal: inout Journal<State>) throws(State.Failure) in
            if try journal.account(address) == nil { try journal.setAccount(address, to: Account(nonce: 1)) }
            try journal.setCode(address, to: code)
        }
    }

    private func setStorage<State: StateReader>(
        _ call: inout SystemCall<State>, of address: Address, slot: UInt256, to value: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(call)
        try call.charge(SystemGas.coldSlot + SystemGas.storeNew)
        var hasOwner = false
        try call.amend { (journal: inout Journal<State>) throws(State.Failure) in
            guard let account = try journal.account(address), account.nonce > 0 || account.hasCode else { return }
            hasOwner = true
            try journal.setStorage(address, slot, to: value)
        }
        try call.require(hasOwner, "\(address) has no code, and so no storage")
    }
}

// MARK: Time

extension Development {
    private func add<State: StateReader>(
        _ milliseconds: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let ahead = try call.storage(Slot.ahead).asUInt64 ?? 0
        let (sum, overflow) = ahead.addingReportingOverflow(milliseconds)
        try call.require(!overflow && sum < 1 << 60, "that is too far ahead")
        try call.setStorage(Slot.ahead, to: UInt256(sum))
    }

    private func increaseTime<State: StateReader>(
        _ call: inout SystemCall<State>, by seconds: UInt64
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(call)
        try call.require(seconds <= Self.secondsMax, "\(seconds) seconds, at most \(Self.secondsMax)")
        try add(seconds * 1_000, &call)
    }

    private func setNextTimestamp<State: StateReader>(
        _ call: inout SystemCall<State>, to seconds: UInt64
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(call)
        let now = call.block.timestamp
        try call.require(seconds > now, "timestamp \(seconds) is not after the last block's, \(now)")
        try call.require(seconds - now <= Self.secondsMax, "that is too far ahead")
        try add((seconds - now) * 1_000, &call)
        try call.setStorage(Slot.nextTimestamp, to: UInt256(seconds))
    }

    private func mine<State: StateReader>(
        _ call: inout SystemCall<State>, _ blocks: UInt64, secondsBetween seconds: UInt64
    ) throws(NativeFailure<State.Failure>) {
        try requireOperator(call)
        try call.require((1...Self.blocksMax).contains(blocks), "\(blocks) blocks, expected 1 to \(Self.blocksMax)")
        try call.require(seconds <= Self.secondsMax / blocks, "that is too far ahead")
        try call.setStorage(Slot.blocksDue, to: UInt256(blocks))
        try call.setStorage(Slot.step, to: UInt256(seconds * 1_000))
    }

    /// What holds for the next block. One that was wanted has come, and whatever was said of its time is done.
    private func clock<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (UInt64, UInt64, UInt64, UInt64, UInt64) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself asks")
        let next = try call.storage(Slot.nextTimestamp).asUInt64 ?? 0
        if next > 0, next <= call.block.timestamp { try call.setStorage(Slot.nextTimestamp, to: 0) }
        let due = try call.storage(Slot.blocksDue).asUInt64 ?? 0
        if due > 0 {
            try call.setStorage(Slot.blocksDue, to: UInt256(due - 1))
            let step = try call.storage(Slot.step).asUInt64 ?? 0
            if due > 1 { try add(step, &call) } else if step > 0 { try call.setStorage(Slot.step, to: 0) }
        }
        var words: [UInt64] = []
        for slot in Slot.all { words.append(try call.storage(slot).asUInt64 ?? 0) }
        return (words[0], words[1], words[2], words[3], words[4])
    }
}
