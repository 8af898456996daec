public import ABI
public import Primitives

/// The functions of the Rewards contract at `SystemAddress.rewards`.
public enum RewardsABI {
    public static let distribute = ABIMethod<Address, Void>.nonpayable("distribute", "proposer")
    public static let distributeRun = ABIMethod<(Address, UInt64), Void>.nonpayable(
        "distributeRun", "proposer", "blocks")
    public static let blockReward = ABIMethod<Void, UInt256>.view("blockReward", returns: "peb")
    public static let split = ABIMethod<Void, (UInt64, UInt64, UInt64)>.view("split", returns: "proposer", "poc", "kir")
    public static let shares = ABIMethod<Void, (UInt256, UInt256, UInt256)>.view(
        "shares", returns: "proposer", "poc", "kir")
    public static let funds = ABIMethod<Void, (Address, Address)>.view("funds", returns: "poc", "kir")
    public static let minted = ABIMethod<UInt64, UInt256>.view("minted", "height", returns: "peb")

    public static let settle = ABIMethod<(Address, UInt256), Void>.nonpayable("settle", "proposer", "destroyed")
    public static let division = ABIMethod<(Address, UInt256), (UInt256, UInt256, UInt256, [Address], [UInt256])>.view(
        "division", "proposer", "fees", returns: "minted", "burnt", "toStakers", "accounts", "amounts")
    public static let supply = ABIMethod<Void, (UInt256, UInt256, UInt256)>.view(
        "supply", returns: "total", "minted", "burnt")
}
