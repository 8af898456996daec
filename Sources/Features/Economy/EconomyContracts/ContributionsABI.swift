public import ABI
public import Primitives

/// The functions of the Contributions contract at `SystemAddress.contributions`.
public enum ContributionsABI {
    public static let epoch = ABIMethod<Void, (UInt64, UInt64)>.view("epoch", returns: "number", "lastBlock")
    public static let payments = ABIMethod<UInt64, ([Address], [UInt256], [UInt256], [UInt256])>.view(
        "payments", "group", returns: "accounts", "main", "other", "amounts")
    public static let pots = ABIMethod<Void, [UInt256]>.view("pots", returns: "peb")
    public static let closeEpoch = ABIMethod<Void, Void>.nonpayable("closeEpoch")
    public static let pay = ABIMethod<UInt64, Void>.nonpayable("pay", "group")

    public static let registerService = ABIMethod<(Address, UInt64), Void>.nonpayable(
        "registerService", "service", "nonce")
    public static let registerMyself = ABIMethod<Address, Void>.nonpayable("registerMyself", "payee")
    public static let services = ABIMethod<Void, [Address]>.view("services", returns: "services")
    public static let service = ABIMethod<Address, (Address, UInt64, UInt256)>.view(
        "service", "service", returns: "payee", "users", "fees")
    /// The contract behind each entry of `payments(1)`, with the `servicePartners` amendment.
    public static let rewardedServices: ABIMethod<Void, ([Address], [Bool])> = .view(
        "rewardedServices", returns: "services", "arePartners")
    package static let serviceRegistered: ContractEvent<Address, Address> = .init(
        "ServiceRegistered", .indexed("service"), .indexed("payee"))

    public static let calledUp = ABIMethod<Void, (UInt64, [UInt64])>.view("calledUp", returns: "epoch", "heights")
    public static let answered = ABIMethod<UInt64, UInt256>.view("answered", "place", returns: "members")
    public static let answerRollCall = ABIMethod<(UInt64, Bytes, Bytes), Void>.nonpayable(
        "answerRollCall", "place", "sealedHeader", "council")
}
