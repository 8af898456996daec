import ABI
import ChainAccess
import Primitives

/// The functions and events of contracts/TokenBridge.vy that the commands use, besides those in `TokenEscrowABI`.
enum BridgeABI {
    static let isOpen = ABIMethod<Void, Bool>.view("isOpen", returns: "isOpen")
    static let twins = ABIMethod<Address, Address>.view("twins", "original", returns: "wrapped")
    static let originals = ABIMethod<Address, Address>.view("originals", "wrapped", returns: "original")
    /// The result is a struct, of which callers only check whether it is all zeros.
    static let requests = ABIMethod<UInt64, Void>.view("requests", "number")
    static let requestERC20Transfer = ABIMethod<(Address, Address, UInt256, UInt256, Bytes), Void>.nonpayable(
        "requestERC20Transfer", "token", "to", "value", "feeLimit", "extraData")
    static let requestERC721Transfer = ABIMethod<(Address, Address, UInt256, Bytes), Void>.nonpayable(
        "requestERC721Transfer", "token", "to", "id", "extraData")

    /// On the destination chain.
    static let handled = ContractEvent<Hash32, UInt8, Address, Address, Address, UInt256, UInt64, UInt64, Bytes>(
        "HandleValueTransfer", .plain("requestTxHash"), .plain("tokenType"), .indexed("sender"), .indexed("to"),
        .indexed("token"), .plain("valueOrId"), .plain("handleNonce"), .plain("lowerHandleNonce"), .plain("extraData"))
    /// On the source chain.
    static let returned = ContractEvent<UInt8, Address, Address, UInt256, UInt64, Bool, Bytes>(
        "ReturnValueTransfer", .plain("tokenType"), .indexed("sender"), .indexed("token"), .plain("valueOrId"),
        .indexed("requestNonce"), .plain("isGivenBack"), .plain("reason"))
}

/// The functions of ERC-20, ERC-165 and ERC-721 that the commands use.
enum BridgedTokenABI {
    static let symbol = ABIMethod<Void, String>.view("symbol", returns: "symbol")
    static let decimals = ABIMethod<Void, UInt8>.view("decimals", returns: "decimals")
    static let balanceOf = ABIMethod<Address, UInt256>.view("balanceOf", "owner", returns: "balance")
    static let allowance = ABIMethod<(Address, Address), UInt256>.view(
        "allowance", "owner", "spender", returns: "amount")
    static let approve = ABIMethod<(Address, UInt256), Void>.nonpayable("approve", "spender", "valueOrId")
    static let supportsInterface = ABIMethod<Bytes4, Bool>.view("supportsInterface", "id", returns: "isSupported")
    static let ownerOf = ABIMethod<UInt256, Address>.view("ownerOf", "id", returns: "owner")
    static let getApproved = ABIMethod<UInt256, Address>.view("getApproved", "id", returns: "spender")
    static let isApprovedForAll = ABIMethod<(Address, Address), Bool>.view(
        "isApprovedForAll", "owner", "operator", returns: "isApproved")
}

extension ChainLog {
    /// The fields that `decode` reads from a log that is known to have its event's topic.
    func fields<Fields>(_ decode: ([Hash32], Bytes) throws -> Fields?) throws(ChainError) -> Fields {
        guard let fields = try? decode(topics, data) else {
            throw .malformed("cannot decode a log of \(address) in transaction \(transaction)")
        }
        return fields
    }
}
