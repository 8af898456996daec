public import ABI
public import Primitives

/// The functions of the Rangers contract at `SystemAddress.rangers`.
public enum RangersABI {
    public static let register = ABIMethod<Void, Void>.payable("register")
    public static let resign = ABIMethod<Void, Void>.nonpayable("resign")
    public static let withdrawBond = ABIMethod<Void, Void>.nonpayable("withdrawBond")
    public static let bond = ABIMethod<Void, UInt256>.view("bond", returns: "peb")
    public static let ranger = ABIMethod<Address, (UInt256, UInt64, UInt64)>.view(
        "ranger", "account", returns: "bond", "since", "withdrawableFrom")
    public static let commitment = ABIMethod<(Address, Hash32), UInt64>.view(
        "commitment", "ranger", "hash", returns: "height")
    public static let commit = ABIMethod<Hash32, Void>.nonpayable("commit", "hash")
    public static let claim = ABIMethod<(Bytes, Bytes), Void>.nonpayable("claim", "proof", "council")
    public static let claimStaged = ABIMethod<(Hash32, Bytes), Void>.nonpayable("claimStaged", "key", "statement")
    public static let recordRecovery = ABIMethod<Bytes, Void>.nonpayable("recordRecovery", "record")

    public static let announceDrill = ABIMethod<(Address, Hash32, Bytes), Void>.nonpayable(
        "announceDrill", "node", "commitment", "signature")
    public static let openDrill = ABIMethod<(Address, Hash32, Bytes), Void>.nonpayable(
        "openDrill", "node", "secret", "header")

    public static let question = ABIMethod<Address, (UInt64, UInt64, UInt256)>.view(
        "question", "ranger", returns: "epoch", "height", "draw")
    public static let watch = ABIMethod<(Bytes, Bytes, UInt64, [Bytes]), Void>.nonpayable(
        "watch", "header", "blockExtension", "entries", "nodes")
}
