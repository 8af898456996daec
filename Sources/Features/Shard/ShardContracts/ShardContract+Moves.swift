import ABI
import Chain
import ChildChainContracts
import Crypto
import EVM
import NativeCalls
import Primitives

// A group moves by ordinary transactions, so that fault proofs and rollbacks need nothing new. It is frozen and its code
// is sent, then its storage is cleared and sent, and nonces and balances come last. One lane keeps that order.
extension ShardContract {
    /// Groups that can be leaving one shard at a time.
    private static let movesMax: Int = 16
    private static let slotGas: (clear: Gas, store: Gas) = (5_000, 22_100)

    /// The destination of a group that is leaving, and above it the time at which it was frozen, or 0.
    private static func moveSlot(of owner: Address) -> UInt256 { UInt256(4) << 160 | UInt256(owner) }

    /// Collects the code of a contract that is arriving, behind an INVALID.
    private static func stash(of contract: Address) -> Address {
        Address(lastBytesOf: keccak256(Bytes("shard code".utf8) + contract.bytes))
    }

    func moveFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ShardABI.beginMove, body: beginMove),
            SystemFunction(ShardABI.advanceMove, body: advanceMove),
            SystemFunction(ShardABI.moves) { (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                try AddressList.moves.read(countMax: Self.movesMax, &call)
            },
        ]
    }

    // MARK: Leaving

    private func contracts<State: StateReader>(
        of owner: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        try AddressList.group(of: owner).read(countMax: ShardABI.groupContractsMax + 1, &call)
    }

    private func beginMove<State: StateReader>(
        _ call: inout SystemCall<State>, _ owner: Address, to destination: UInt8
    ) throws(NativeFailure<State.Failure>) {
        try call.require(try lanes.isCalled(by: Self.address, &call), "moves are ordered on the root chain")
        try call.require(
            try entry(of: owner, &call).home == shard.number, "\(owner) is not on shard \(shard.number)")
        try call.require(try call.storage(Self.moveSlot(of: owner)).isZero, "\(owner) is moving already")
        let isContract: Bool = shard.hasIsolatedMessages ? try entry(of: owner, &call).isContract : false
        try call.require(
            try !call.hasCode(owner) && !ShardRules.isOnEveryShard(owner) && !isContract,
            "a contract moves only with its creator")
        guard try !contracts(of: owner, &call).isEmpty else {
            try call.emit(ShardABI.departed, destination, [owner])
            return try call.unmetered { (call) throws(NativeFailure<State.Failure>) in
                try depart([owner], to: destination, &call)
            }
        }
        let moves: [Address] = try AddressList.moves.read(countMax: Self.movesMax, &call)
        try call.require(moves.count < Self.movesMax, "\(Self.movesMax) groups are leaving this shard already")
        try AddressList.moves.append(owner, &call)
        try call.setStorage(Self.moveSlot(of: owner), to: UInt256(UInt64(destination)))
    }

    /// Takes the next step of a move. Anybody may: naming a wrong slot has no effect.
    private func advanceMove<State: StateReader>(
        _ call: inout SystemCall<State>, _ owner: Address, _ member: Address, _ slots: [UInt256]
    ) throws(NativeFailure<State.Failure>) {
        // No code of the group may be running when it is frozen.
        try call.require(call.caller == call.origin, "a contract cannot advance a move")
        let state: UInt256 = try call.storage(Self.moveSlot(of: owner))
        try call.require(!state.isZero, "\(owner) is not moving")
        let (destination, frozenAt) = (UInt8(truncatingIfNeeded: state.truncatedToUInt64), state >> 8)
        let contracts: [Address] = try contracts(of: owner, &call)
        guard contracts.count <= ShardABI.groupContractsMax else { return try endMove(of: owner, &call) }
        guard !frozenAt.isZero else {
            try call.setStorage(Self.moveSlot(of: owner), to: state | ownTime(&call) << 8)
            guard shard.hasIsolatedMessages else { return try freeze([owner] + contracts, for: destination, &call) }
            // The code of a large group costs more gas than a small block has. Only the operator can cause this work.
            return try call.unmetered { (call) throws(NativeFailure<State.Failure>) in
                try freeze([owner] + contracts, for: destination, &call)
            }
        }
        guard slots.isEmpty else {
            try call.require(contracts.contains(member), "\(member) is not in the group of \(owner)")
            return try export(slots, of: member, to: destination, &call)
        }
        // `hasStorage` is about the parent block, in which the group must have been frozen already.
        try call.require(try ownTime(&call) > frozenAt, "the group was frozen just now")
        for contract in contracts {
            let hasStorage: Bool = try call.amend { (journal) throws(State.Failure) in
                try journal.state.hasStorage(contract)
            }
            try call.require(!hasStorage, "\(contract) still has storage")
        }
        try AddressList.group(of: owner).replace(with: [], &call)
        try endMove(of: owner, &call)
        try depart([owner] + contracts, to: destination, &call)
    }

    /// The time of this shard's block. Unlike the time that contracts see, it cannot change within the block.
    private func ownTime<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>)
        -> UInt256
    {
        try UInt256(call.block.timestamp) &- (shard.hasIsolatedMessages ? call.storage(RootSlots.clockOffset) : 0)
    }

    private func endMove<State: StateReader>(
        of owner: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let others: [Address] = try AddressList.moves.read(countMax: Self.movesMax, &call).filter { $0 != owner }
        try AddressList.moves.replace(with: others, &call)
        try call.setStorage(Self.moveSlot(of: owner), to: 0)
    }

    private func freeze<State: StateReader>(
        _ accounts: [Address], for destination: UInt8, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        for account in accounts {
            var entry: DirectoryEntry = try entry(of: account, &call)
            entry.isMoving = true
            try call.setStorage(DirectoryEntry.slot(of: account), to: entry.word)
            guard entry.isContract else { continue }
            let code: Bytes = try call.code(of: account)
            // A contract without code can have storage, which needs an account to arrive in.
            for start in stride(from: 0, to: max(1, code.count), by: ShardMessage.payloadMax) {
                let piece = Bytes(code[start...].prefix(ShardMessage.payloadMax))
                let message = ShardMessage(
                    kind: .code, transaction: .zero, to: account, gas: 200 * Gas(piece.count), payload: piece)
                try post(message, to: destination, &call)
            }
            try installStub(at: account, &call)
        }
        try call.emit(ShardABI.departed, destination, accounts)
    }

    private func export<State: StateReader>(
        _ slots: [UInt256], of contract: Address, to destination: UInt8, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(
            slots.count <= ShardABI.exportedSlotsMax, "one call has at most \(ShardABI.exportedSlotsMax) slots")
        try call.charge(Gas(slots.count) * Self.slotGas.clear)
        let pairs: Bytes = try call.amend { (journal) throws(State.Failure) in
            var pairs: Bytes = []
            for slot in slots {
                guard case let word = try journal.storage(contract, slot), !word.isZero else { continue }
                try journal.setStorage(contract, slot, to: 0)
                pairs += slot.hash.bytes + word.hash.bytes
            }
            return pairs
        }
        for start in stride(from: 0, to: pairs.count, by: ShardMessage.payloadMax) {
            let piece = Bytes(pairs[start...].prefix(ShardMessage.payloadMax))
            let gas: Gas = Gas(piece.count / 64) * Self.slotGas.store
            try post(
                ShardMessage(kind: .storage, transaction: .zero, to: contract, gas: gas, payload: piece),
                to: destination, &call)
        }
    }

    /// The accounts keep their nonces here, so that pools reject their old transactions.
    private func depart<State: StateReader>(
        _ accounts: [Address], to destination: UInt8, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        var records: [ShardAccountRecord] = []
        for address in accounts {
            var entry: DirectoryEntry = try entry(of: address, &call)
            (entry.home, entry.version, entry.isMoving) = (destination, entry.version &+ 1, false)
            try call.setStorage(DirectoryEntry.slot(of: address), to: entry.word)
            let account: Account = try call.amend { (journal) throws(State.Failure) in
                let account: Account = try journal.account(address) ?? Account()
                try journal.debit(address, account.balance)
                return account
            }
            records.append(
                ShardAccountRecord(address: address, entry: entry.word, nonce: account.nonce, balance: account.balance))
        }
        try post(ShardMessage(.arrival, records, causedBy: .zero), to: destination, &call)
        let news: [ShardAccountRecord] = records.map { ShardAccountRecord(address: $0.address, entry: $0.entry) }
        try announce(news, besides: destination, causedBy: .zero, &call)
    }

    // MARK: Arriving

    /// Applies a message about the directory or a move.
    func apply<State: StateReader>(
        _ message: ShardMessage, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let (contract, payload) = (message.to, message.payload)
        switch message.kind {
        case .code:
            let known: Bytes = try call.code(of: Self.stash(of: contract))
            try call.amend { (journal) throws(State.Failure) in
                try journal.setCode(Self.stash(of: contract), to: (known.isEmpty ? [0xfe] : known) + payload)
            }
            // The news of its creation may still be on another lane, and only a contract may have storage.
            try installStub(at: contract, &call)
        case .storage:
            func word(at start: Int) -> UInt256 { UInt256(bigEndian: payload[start..<start + 32]) }
            try call.amend { (journal) throws(State.Failure) in
                for start in stride(from: 0, through: payload.count - 64, by: 64) {
                    try journal.setStorage(contract, word(at: start), to: word(at: start + 32))
                }
            }
        default:
            guard let records = try? message.records() else { throw call.reverted("these are no account records") }
            var placed: [Address] = []
            for record in records where try place(record, causedBy: message.transaction, &call) {
                placed.append(record.address)
            }
            if message.kind == .arrival { try call.emit(ShardABI.arrived, placed) }
        }
    }

    /// - Returns: Whether the record is news.
    private func place<State: StateReader>(
        _ record: ShardAccountRecord, causedBy transaction: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        let (address, stash) = (record.address, Self.stash(of: record.address))
        let new = DirectoryEntry(word: record.entry, of: address, under: shard.rules)
        let isNews: Bool = new.supersedes(try entry(of: address, &call))
        if isNews { try call.setStorage(DirectoryEntry.slot(of: address), to: new.word) }
        if isNews, new.home == shard.number {
            let code = Bytes(try call.code(of: stash).dropFirst())
            try call.amend { (journal) throws(State.Failure) in
                var account: Account = try journal.account(address) ?? Account()
                account.nonce = max(account.nonce, record.nonce)
                try journal.setAccount(address, to: account)
                guard new.isContract else { return }
                try journal.setCode(address, to: code)
                try journal.setCode(stash, to: [])
            }
            if new.isContract { try AddressList.group(of: new.owner).append(address, &call) }
        } else if isNews, new.isContract {
            try installStub(at: address, &call)
        }
        try call.mint(record.balance, to: address)
        try sweep(address, causedBy: transaction, &call)
        return isNews
    }

    private func installStub<State: StateReader>(
        at contract: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.amend { (journal) throws(State.Failure) in
            try journal.setCode(contract, to: ShardRules.stubCode)
        }
    }
}
