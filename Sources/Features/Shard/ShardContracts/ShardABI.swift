public import ABI
import Chain
public import Primitives

/// The contract at `SystemAddress.shards` on a shard.
public enum ShardABI {
    public static let send = ABIMethod<(Address, UInt64, Bytes, UInt64), UInt256>.payable(
        "send", "to", "gas", "data", "answerGas", returns: "id")
    public static let home = ABIMethod<Address, (UInt8, Bool)>.view("home", "account", returns: "shard", "isHere")
    public static let group = ABIMethod<Address, (Address, [Address])>.view(
        "group", "account", returns: "owner", "contracts")
    /// Not a function of the shard: it calls this on a contract that has sent a call.
    public static let onAnswer = ABIMethod<(UInt256, Bool, Bytes), Void>.payable(
        "onAnswer", "id", "succeeded", "output")

    public static let deliver = ABIMethod<(UInt8, UInt64, Bytes, Bytes, [Bytes], [Bytes]), Void>.nonpayable(
        "deliver", "shard", "first", "header", "council", "witness", "messages")
    public static let noteRootHeader = ABIMethod<(Bytes, Bytes), Void>.nonpayable("noteRootHeader", "header", "council")

    public static let noteRootHashes: ABIMethod<(Bytes, Bytes, [Bytes]), Void> = .nonpayable(
        "noteRootHashes", "header", "council", "witness")
    static let beginMove = ABIMethod<(Address, UInt8), Void>.nonpayable("beginMove", "owner", "to")
    public static let advanceMove = ABIMethod<(Address, Address, [UInt256]), Void>.nonpayable(
        "advanceMove", "owner", "member", "slots")
    public static let moves = ABIMethod<Void, [Address]>.view("moves", returns: "owners")

    /// Ends the logs of each delivered message. `kind` is 0 if the message was only passed on.
    public static let received = ContractEvent<Hash32, UInt8, Bool, Bytes>(
        "Received", .plain("transaction"), .plain("kind"), .plain("succeeded"), .plain("output"))
    /// A contract's call has failed, and its value is back.
    public static let refunded = ContractEvent<Address, UInt256, UInt256, Bytes>(
        "Refunded", .indexed("caller"), .plain("id"), .plain("value"), .plain("reason"))
    public static let created = ContractEvent<Address, Address>("Created", .indexed("contract"), .plain("owner"))
    /// A group is frozen on its old shard. The owner comes first.
    public static let departed = ContractEvent<UInt8, [Address]>("Departed", .plain("to"), .plain("accounts"))
    public static let arrived = ContractEvent<[Address]>("Arrived", .plain("accounts"))

    /// The most contracts in a group that can move.
    public static let groupContractsMax: Int = 32
    /// The most storage slots for which a move is ordered.
    public static let groupSlotsMax: Int = 10_000
    /// The most slots in one call of `advanceMove`.
    public static let exportedSlotsMax: Int = 1_500
}

/// The contract at `SystemAddress.shards` on the root. Its balance is the escrow of all shards.
public enum ShardOrdersABI {
    public static let move = ABIMethod<(Address, UInt8, UInt8), Void>.nonpayable("move", "owner", "from", "to")
    public static let pin = ABIMethod<(Address, Bool), Void>.nonpayable("pin", "owner", "isPinned")
    public static let isPinned = ABIMethod<Address, Bool>.view("isPinned", "owner", returns: "isPinned")
    public static let ordered = ContractEvent<Address, UInt8, UInt8>(
        "MoveOrdered", .indexed("owner"), .plain("from"), .plain("to"))
}

extension Transaction {
    /// Whether it only tells a shard of the root's blocks, as rangers also do on an idle shard.
    package var isRootUpdate: Bool {
        to == SystemAddress.shards
            && (ShardABI.noteRootHeader.arguments(ofCall: data) != nil
                || ShardABI.noteRootHashes.arguments(ofCall: data) != nil)
    }
}
