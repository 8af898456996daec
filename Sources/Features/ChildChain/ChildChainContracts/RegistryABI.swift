public import ABI
public import Primitives

/// The functions of the ChainRegistry contract at `SystemAddress.chainRegistry`.
public enum RegistryABI {
    public static let register = ABIMethod<(Bytes, UInt64), Void>.payable("register", "genesis", "window")
    public static let commit = ABIMethod<(UInt64, Bytes, Bytes, Bytes), Void>.nonpayable(
        "commit", "child", "header", "extension", "council")
    public static let announce = ABIMethod<Hash32, Void>.nonpayable("announce", "hash")
    public static let refute = ABIMethod<(UInt64, Bytes, Bytes, Bytes), Void>.nonpayable(
        "refute", "child", "genesis", "proof", "council")
    public static let refuteStaged = ABIMethod<(Hash32, Bytes), Void>.nonpayable("refuteStaged", "key", "statement")
    public static let close = ABIMethod<UInt64, Void>.nonpayable("close", "child")
    /// The storage slot with the number of children.
    public static let childCountSlot: UInt256 = 0
    /// The events by which a bond is paid in or out.
    public static let transferTopics: [Hash32] = ChainRegistry.bondTopics
    public static let children = ABIMethod<UInt64, [UInt64]>.view("children", "first", returns: "chainIds")
    public static let child = ABIMethod<UInt64, (Address, UInt256, UInt64, UInt64, Hash32, Bool)>.view(
        "child", "chainId", returns: "owner", "bond", "window", "era", "identity", "isFrozen")
    public static let latest = ABIMethod<UInt64, (UInt64, Hash32, UInt64)>.view(
        "latest", "child", returns: "height", "block", "since")
    public static let finalized = ABIMethod<UInt64, (UInt64, Hash32, UInt64)>.view(
        "finalized", "child", returns: "height", "block", "since")
    public static let isSealed = ABIMethod<(UInt64, Bytes, Bytes), Bool>.view(
        "isSealed", "child", "header", "council", returns: "holds")

    public static let demand = ABIMethod<(UInt64, UInt64), Void>.payable("demand", "child", "height")
    public static let showHeaders = ABIMethod<(UInt64, [Bytes]), Void>.nonpayable("showHeaders", "child", "headers")
    public static let showBlock = ABIMethod<(UInt64, Bytes, Bytes, Bytes), Void>.nonpayable(
        "showBlock", "child", "header", "extension", "council")
    public static let showTransactions = ABIMethod<(UInt64, [Bytes]), Void>.nonpayable(
        "showTransactions", "child", "nodes")
    public static let freeze = ABIMethod<UInt64, Void>.nonpayable("freeze", "child")
    public static let demanded = ABIMethod<UInt64, (UInt64, UInt64, Hash32, Bool, UInt64)>.view(
        "demanded", "child", returns: "height", "since", "awaited", "isBlockShown", "transactions")

    // With the `chainTree` amendment.
    public static let registerWithRangers = ABIMethod<(Bytes, UInt64, [Address]), Void>.payable(
        "registerWithRangers", "genesis", "window", "rangers")
    public static let forceClose = ABIMethod<(UInt64, UInt256), Void>.nonpayable("forceClose", "child", "held")
    public static let setRangers = ABIMethod<(UInt64, [Address]), Void>.nonpayable("setRangers", "child", "rangers")
    public static let rangers = ABIMethod<UInt64, [Address]>.view("rangers", "child", returns: "rangers")
    public static let endorse = ABIMethod<(UInt64, [Hash32], UInt64, Hash32), Void>.nonpayable(
        "endorse", "child", "blocks", "received", "receivedHash")
    public static let endorseAt = ABIMethod<(UInt64, [Hash32], UInt64, Hash32, UInt64, Hash32), Void>.nonpayable(
        "endorseAt", "child", "blocks", "received", "receivedHash", "parentHeight", "parentBlock")
    public static let unendorsed = ABIMethod<UInt64, ([UInt64], [Hash32])>.view(
        "unendorsed", "child", returns: "heights", "blocks")
    public static let resume = ABIMethod<(UInt64, Bytes), Void>.nonpayable("resume", "child", "record")
    public static let genesisHash = ABIMethod<UInt64, Hash32>.view("genesisHash", "child", returns: "hash")

    /// With the `rewardTokens` amendment. Both addresses are zero for a child without a token.
    public static let rewardToken: ABIMethod<UInt64, (Address, Address)> = .view(
        "rewardToken", "child", returns: "token", "bridge")
}
