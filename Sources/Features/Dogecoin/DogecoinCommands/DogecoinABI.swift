import ABI
import Primitives

/// The functions of contracts/DogeBridge.vy, of its token, and of DogeBridgeList.vy.
enum DogecoinABI {
    static let terms: ABIMethod<Void, (Address, Hash32, UInt256, UInt64, UInt64)> = .view(
        "terms", returns: "market", "program", "deposit", "window", "patience")
    static let token: ABIMethod<Void, Address> = .view("token", returns: "token")
    static let script: ABIMethod<Void, Bytes> = .view("script", returns: "script")
    static let workMin: ABIMethod<Void, UInt256> = .view("workMin", returns: "work")
    static let confirmationsMin: ABIMethod<Void, UInt64> = .view("confirmationsMin", returns: "count")
    static let offers: ABIMethod<UInt64, (Address, UInt256)> = .view("offers", "task", returns: "sponsor", "reward")
    static let blocks: ABIMethod<Hash32, (UInt64, UInt256, Hash32, Hash32, Hash32)> = .view(
        "blocks", "hash", returns: "height", "chainWork", "previous", "jump", "merkleRoot")
    static let tip: ABIMethod<Void, Hash32> = .view("tip", returns: "hash")
    static let isMinted: ABIMethod<Hash32, Bool> = .view("isMinted", "transaction", returns: "isMinted")
    static let confirmations: ABIMethod<Hash32, UInt64> = .view("confirmations", "hash", returns: "count")
    static let submit: ABIMethod<Bytes, UInt64> = .payable("submit", "header", returns: "task")
    static let refund: ABIMethod<(UInt64, Address), Void> = .nonpayable("refund", "task", "receiver")
    static let link: ABIMethod<UInt64, Void> = .nonpayable("link", "task")
    static let mint: ABIMethod<(Hash32, Bytes, UInt256, [Hash32], Hash32, [Hash32]), Void> = .nonpayable(
        "mint", "hash", "payment", "index", "branch", "coinbaseHashedOnce", "coinbaseBranch")

    static let totalSupply: ABIMethod<Void, UInt256> = .view("totalSupply", returns: "supply")
    static let balanceOf: ABIMethod<Address, UInt256> = .view("balanceOf", "owner", returns: "amount")

    static let count: ABIMethod<Void, UInt64> = .view("count", returns: "count")
    static let bridges: ABIMethod<UInt64, Address> = .view("bridges", "index", returns: "bridge")
    static let isListed: ABIMethod<Address, Bool> = .view("isListed", "bridge", returns: "isListed")
    static let add: ABIMethod<Address, Void> = .nonpayable("add", "bridge")
}
