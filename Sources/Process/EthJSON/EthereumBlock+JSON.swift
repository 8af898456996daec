import Chain
public import EthereumChain
public import JSON
import Primitives

extension EthereumBlock {
    /// The block in an answer to eth_getBlockByNumber or eth_getBlockByHash with whole transactions.
    ///
    /// Its `hash` is the one that the answer names: networks have their own ways to hash a header. Whoever asked
    /// checks it, and that the roots are those of the lists. Each transaction has the hash that the answer gives it.
    ///
    /// - Parameter ommers: The headers that the answer names as `uncles`, in that order.
    public init(json: JSONValue, ommers: [EthereumHeader] = []) throws(JSONMismatch) {
        let reader = try JSONReader(json)
        let header = try EthereumHeader(reader)
        guard let transactions = try reader.items("transactions", Transaction.init(json:)) else {
            throw reader.mismatch("transactions", expected: "an array")
        }
        let named = try reader.items("uncles", JSONFormat.hash.read) ?? []
        guard named == ommers.map(\.hash) else {
            throw JSONMismatch(
                .wrong(
                    expected: "the hashes of the \(ommers.count.counted("uncle header")) received",
                    found: "\(named.count.counted("other hash", "other hashes"))"), at: "uncles")
        }
        let withdrawals = try reader.items("withdrawals", Withdrawal.init(json:)) ?? []
        guard withdrawals.isEmpty || header.withdrawalsRoot != nil else {
            throw reader.mismatch("withdrawalsRoot", expected: Hash32.form)
        }
        self.init(
            header: header, transactions: transactions, ommers: ommers,
            withdrawals: header.withdrawalsRoot == nil ? nil : withdrawals, hash: try reader.required("hash"))
    }
}

extension EthereumHeader {
    /// The header that the members of a block say, or those of a head in a subscription.
    public init(json: JSONValue) throws(JSONMismatch) {
        try self.init(JSONReader(json))
    }

    /// Some nodes leave out what their network has no use for: the nonce and the digest of a proof of work.
    init(_ reader: JSONReader) throws(JSONMismatch) {
        self.init(
            parentHash: try reader.required("parentHash"), stateRoot: try reader.required("stateRoot"),
            number: try reader.required("number"), gasLimit: try reader.required("gasLimit"),
            timestamp: try reader.required("timestamp"), baseFeePerGas: try reader.optional("baseFeePerGas"),
            withdrawalsRoot: try reader.optional("withdrawalsRoot"),
            blobGasUsed: try reader.optional("blobGasUsed"), excessBlobGas: try reader.optional("excessBlobGas"),
            parentBeaconBlockRoot: try reader.optional("parentBeaconBlockRoot"),
            requestsHash: try reader.optional("requestsHash"))
        blockAccessListHash = try reader.optional("blockAccessListHash")
        slotNumber = try reader.optional("slotNumber")
        ommersHash = try reader.required("sha3Uncles")
        beneficiary = try reader.required("miner")
        transactionsRoot = try reader.required("transactionsRoot")
        receiptsRoot = try reader.required("receiptsRoot")
        logsBloom = try reader.required("logsBloom")
        difficulty = try reader.required("difficulty")
        gasUsed = try reader.required("gasUsed")
        extraData = try reader.required("extraData")
        prevRandao = try reader.optional("mixHash", or: "prevRandao") ?? .zero
        nonce = try reader.optional("nonce") ?? 0
    }
}

extension Withdrawal {
    init(json: JSONValue) throws(JSONMismatch) {
        let reader = try JSONReader(json)
        self.init(
            index: try reader.required("index"), validatorIndex: try reader.required("validatorIndex"),
            address: try reader.required("address"), amount: try reader.required("amount"))
    }
}
