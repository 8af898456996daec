public import ABI
public import Primitives

/// The functions of the Council contract at `SystemAddress.council`.
public enum CouncilABI {
    public static let count = ABIMethod<Void, UInt64>.view("count", returns: "members")
    public static let member = ABIMethod<UInt64, (Address, Address, Address, Hash32, Hash32)>.view(
        "member", "position", returns: "node", "rewardAddress", "voter", "x", "y")
    public static let nodes = ABIMethod<Void, [Address]>.view("nodes", returns: "nodes")
    public static let isMember = ABIMethod<Address, Bool>.view("isMember", "node", returns: "isMember")
    public static let voteToAdd = ABIMethod<(Hash32, Hash32, Address, Bool), Void>.nonpayable(
        "voteToAdd", "x", "y", "rewardAddress", "agrees")
    public static let voteToRemove = ABIMethod<(Address, Bool), Void>.nonpayable("voteToRemove", "node", "agrees")
    public static let setVoter = ABIMethod<(Address, Address), Void>.nonpayable("setVoter", "node", "voter")
    public static let succession = ABIMethod<Void, (Bytes, Bytes)>.nonpayable("succession", returns: "council", "gas")
    public static let replace = ABIMethod<Bytes, Void>.nonpayable("replace", "council")

    public static let voteToSet = ABIMethod<(String, [UInt256], UInt64, Bool), Void>.nonpayable(
        "voteToSet", "name", "values", "height", "agrees")
    public static let parameter = ABIMethod<(String, UInt64), [UInt256]>.view(
        "parameter", "name", "height", returns: "values")

    public static let voteToAddPartner: ABIMethod<(Address, Address, Bool), Void> = .nonpayable(
        "voteToAddPartner", "service", "payee", "agrees")
    public static let voteToRemovePartner: ABIMethod<(Address, Bool), Void> = .nonpayable(
        "voteToRemovePartner", "service", "agrees")
    public static let partners: ABIMethod<Void, ([Address], [Address])> = .view(
        "partners", returns: "services", "payees")
    package static let partnerAdded: ContractEvent<Address, Address> = .init(
        "PartnerAdded", .indexed("service"), .plain("payee"))
    package static let partnerRemoved: ContractEvent<Address> = .init("PartnerRemoved", .indexed("service"))

    public static let motionCount = ABIMethod<Void, UInt64>.view("motionCount", returns: "motions")
    public static let motion = ABIMethod<UInt64, (Bytes, [Address])>.view(
        "motion", "position", returns: "vote", "agreeing")

    public static let getAllAddressInfo = ABIMethod<Void, ([Address], [Address], [Address], Address, Address)>.view(
        "getAllAddressInfo", returns: "nodeIds", "stakingContracts", "rewardAddresses", "pocContract", "kirContract")
    public static let getCnInfo = ABIMethod<Address, (Address, Address, Address)>.view(
        "getCnInfo", "nodeId", returns: "node", "stakingContract", "rewardAddress")
    public static let beginEra = ABIMethod<(Bytes, UInt64, Hash32), Void>.nonpayable(
        "beginEra", "council", "era", "identity")
    public static let beginRecovery = ABIMethod<(Bytes, UInt64, Hash32, Hash32), Void>.nonpayable(
        "beginRecovery", "council", "era", "identity", "previous")
}
