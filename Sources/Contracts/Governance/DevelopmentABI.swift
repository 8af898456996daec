public import ABI
public import Primitives

/// The functions of the Development (cheat code) contract at `SystemAddress.development`.
public enum DevelopmentABI {
    public static let setBalance = ABIMethod<(Address, UInt256), Void>.nonpayable("setBalance", "account", "peb")
    public static let addBalance = ABIMethod<(Address, UInt256), Void>.nonpayable("addBalance", "account", "peb")
    public static let setNonce = ABIMethod<(Address, UInt64), Void>.nonpayable("setNonce", "account", "nonce")
    public static let setCode = ABIMethod<(Address, Bytes), Void>.nonpayable("setCode", "account", "code")
    public static let setStorageAt = ABIMethod<(Address, UInt256, UInt256), Void>.nonpayable(
        "setStorageAt", "account", "slot", "value")
    public static let increaseTime = ABIMethod<UInt64, Void>.nonpayable("increaseTime", "seconds")
    public static let setNextTimestamp = ABIMethod<UInt64, Void>.nonpayable("setNextTimestamp", "seconds")
    public static let mine = ABIMethod<(UInt64, UInt64), Void>.nonpayable("mine", "blocks", "secondsBetween")
    public static let setRhythm = ABIMethod<UInt64, Void>.nonpayable("setRhythm", "rhythm")
    public static let clock = ABIMethod<Void, (UInt64, UInt64, UInt64, UInt64, UInt64)>.nonpayable(
        "clock", returns: "aheadMilliseconds", "nextTimestamp", "blocksDue", "stepMilliseconds", "rhythm")
}
