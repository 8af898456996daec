public import ABI
public import Primitives

/// The functions of the AccountKeys contract at `SystemAddress.accountKeys`.
public enum AccountKeysABI {
    public static let keyOf = ABIMethod<Address, Bytes>.view("keyOf", "account", returns: "key")
}
