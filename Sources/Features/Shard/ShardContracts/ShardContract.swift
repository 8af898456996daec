import ABI
import Chain
import ChildChainContracts
import EVM
import NativeCalls
import Primitives
import Validation

/// A shard's directory, and its messages to and from other shards (Sources/Features/Shard/README.md).
///
/// KLAY that leaves is burned here and minted there. Every message is paid for by the gas of the transaction that has
/// caused it, so the chain of messages that follows a transaction ends.
struct ShardContract: SystemContract {
    static let name: String = "Shard"
    static let address: Address = SystemAddress.shards
    static let events: [ABIEvent] = [
        ShardABI.received.declaration, ShardABI.refunded.declaration, ShardABI.created.declaration,
        ShardABI.departed.declaration, ShardABI.arrived.declaration,
    ]

    private static let callCountSlot: UInt256 = 2

    let shard: ShardIdentity
    let lanes: ShardLanes

    var amendedEvents: [ABIEvent] { shard.hasIsolatedMessages ? [ShardHooks.accessed.declaration] : [] }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ShardABI.send, body: send),
            SystemFunction(ShardABI.home) {
                (call: inout SystemCall<State>, account: Address) throws(NativeFailure<State.Failure>) in
                let entry: DirectoryEntry = try entry(of: account, &call)
                return (entry.home, entry.isActive(on: shard.number))
            },
            SystemFunction(ShardABI.group) {
                (call: inout SystemCall<State>, account: Address) throws(NativeFailure<State.Failure>) in
                let owner: Address = try owner(of: account, &call)
                return (owner, try AddressList.group(of: owner).read(countMax: ShardABI.groupContractsMax + 1, &call))
            },
            SystemFunction(ShardHooks.forward, body: forward),
            SystemFunction(ShardHooks.settle, body: settleTransaction),
            SystemFunction(ShardABI.deliver, body: deliver),
        ] + rootFunctions() + moveFunctions()
    }

    // MARK: The directory

    func entry<State: StateReader>(
        of account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> DirectoryEntry {
        try shard.entry(of: account, &call)
    }

    private func owner<State: StateReader>(
        of account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Address {
        let entry: DirectoryEntry = try entry(of: account, &call)
        return entry.isContract ? entry.owner : account
    }

    /// Tells the other shards, except the one that learns it from the arrival.
    func announce<State: StateReader>(
        _ records: [ShardAccountRecord], besides informed: UInt8? = nil, causedBy transaction: Hash32,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        for start in stride(from: 0, to: records.count, by: ShardAccountRecord.countMax) {
            let message = ShardMessage(
                .placement, records[start...].prefix(ShardAccountRecord.countMax), causedBy: transaction)
            for number in shard.rules.numbers where number != shard.number && number != informed {
                try post(message, to: number, &call)
            }
        }
    }

    // MARK: Sending

    func post<State: StateReader>(
        _ message: ShardMessage, to number: UInt8, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try lanes.post(message.letter, to: shard.rules.chainID(ofShard: number), &call)
    }

    /// Sends a message to the home of its recipient. If that is this shard, it comes back once this block is final.
    func route<State: StateReader>(
        _ message: ShardMessage, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try post(message, to: entry(of: message.to, &call).home, &call)
    }

    private func requireFits<State: StateReader>(
        _ data: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(
            data.count <= ShardMessage.payloadMax,
            "a call to another shard has at most \(ShardMessage.payloadMax) bytes, not \(data.count). "
                + "Move the sender there with `firetower shards move`")
    }

    private func send<State: StateReader>(
        _ call: inout SystemCall<State>, to: Address, gas: UInt64, _ data: Bytes, answerGas: UInt64
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        // The callee sees the caller as msg.sender, and must be able to trust that of a native contract.
        try call.require(
            !ShardRules.isOnEveryShard(to) && !ShardRules.isOnEveryShard(call.caller),
            "every shard has its own system contracts: call them directly")
        try requireFits(data, &call)
        try call.require(max(gas, answerGas) <= Letter.gasMax, "a call has at most \(Letter.gasMax) gas")
        try call.charge(gas + answerGas + 2 * ShardMessage.frameGas)
        let count: UInt256 = try call.storage(Self.callCountSlot) &+ 1
        try call.setStorage(Self.callCountSlot, to: count)
        let id: UInt256 = count << 8 | UInt256(UInt64(shard.number))
        try call.burn(call.value)
        let message = ShardMessage(
            kind: .call, transaction: call.shardTransaction, from: call.caller, to: to, value: call.value, gas: gas,
            payload: data, id: id, answerGas: answerGas)
        try route(message, &call)
        return id
    }

    private func forward<State: StateReader>(
        _ call: inout SystemCall<State>, from: Address, to: Address, value: UInt256, gas: UInt64, _ data: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself forwards transactions")
        try requireFits(data, &call)
        try call.amend { (journal) throws(State.Failure) in try journal.debit(from, value) }
        let message = ShardMessage(
            kind: .transaction, transaction: call.shardTransaction, from: from, to: to, value: value,
            gas: min(gas, Letter.gasMax), payload: data)
        try route(message, &call)
    }

    // MARK: After code has run

    private func settleTransaction<State: StateReader>(
        _ call: inout SystemCall<State>, _ credited: [Address], _ created: [Address], _ creators: [Address],
        _ balancesRead: [Address]
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself settles transactions")
        var activity = AccountActivity()
        (activity.credited, activity.created) = (credited, created)
        (activity.creators, activity.balancesRead) = (creators, balancesRead)
        if let reason = try shard.objection(to: activity, &call) { throw .reverted(reason) }
        try settle(activity, causedBy: call.shardTransaction, &call)
    }

    /// Places new contracts in their creators' groups, and sends KLAY on that was paid to accounts of other shards.
    func settle<State: StateReader>(
        _ activity: AccountActivity, causedBy transaction: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        var records: [ShardAccountRecord] = []
        for (contract, creator) in zip(activity.created, activity.creators) {
            var entry: DirectoryEntry = try entry(of: contract, &call)
            // A message in the same transaction has created it.
            guard !entry.isContract else { continue }
            (entry.home, entry.version, entry.isContract, entry.isMoving) = (shard.number, 1, true, false)
            entry.owner = try owner(of: creator, &call)
            try call.setStorage(DirectoryEntry.slot(of: contract), to: entry.word)
            try AddressList.group(of: entry.owner).append(contract, &call)
            try call.emit(ShardABI.created, contract, entry.owner)
            records.append(ShardAccountRecord(address: contract, entry: entry.word))
        }
        try announce(records, causedBy: transaction, &call)
        for account in activity.credited { try sweep(account, causedBy: transaction, &call) }
    }

    /// Sends the balance of an account to its home, if that is another shard.
    func sweep<State: StateReader>(
        _ account: Address, causedBy transaction: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard case let home = try entry(of: account, &call).home, home != shard.number,
            case let balance = try call.balance(of: account), !balance.isZero
        else { return }
        try call.amend { (journal) throws(State.Failure) in try journal.debit(account, balance) }
        try post(ShardMessage(kind: .payment, transaction: transaction, to: account, value: balance), to: home, &call)
    }
}

/// A list of addresses in the shard contract's storage.
struct AddressList {
    private let countSlot: UInt256

    /// The owners of the groups that are leaving.
    static let moves = AddressList(countSlot: UInt256(2) << 160)

    /// The contracts that `owner` has created, directly or not.
    static func group(of owner: Address) -> AddressList { AddressList(countSlot: UInt256(3) << 160 | UInt256(owner)) }

    private func slot(_ index: Int) -> UInt256 { countSlot | UInt256(UInt64(index) + 1) << 168 }

    func read<State: StateReader>(
        countMax: Int, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        var addresses: [Address] = []
        for index in 0..<min(Int(try call.storage(countSlot).truncatedToUInt64), countMax) {
            addresses.append(Address(truncating: try call.storage(slot(index))))
        }
        return addresses
    }

    func append<State: StateReader>(
        _ address: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let count: UInt256 = try call.storage(countSlot)
        try call.setStorage(slot(Int(count.truncatedToUInt64)), to: UInt256(address))
        try call.setStorage(countSlot, to: count &+ 1)
    }

    func replace<State: StateReader>(
        with addresses: [Address], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        for index in 0..<max(Int(try call.storage(countSlot).truncatedToUInt64), addresses.count) {
            try call.setStorage(slot(index), to: index < addresses.count ? UInt256(addresses[index]) : 0)
        }
        try call.setStorage(countSlot, to: UInt256(UInt64(addresses.count)))
    }
}
