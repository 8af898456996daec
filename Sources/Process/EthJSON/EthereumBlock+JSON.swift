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
    public init(json: JSONValue, ommers: [EthereumHeader] = []) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        let header = try EthereumHeader(members)
        guard let transactions = try members.list("transactions", Transaction.init(json:)) else {
            throw AnswerFault("transactions", expected: "an array", found: json["transactions"])
        }
        let named = try members.list("uncles", Hash32.init(json:)) ?? []
        guard named == ommers.map(\.hash) else {
            throw AnswerFault(
                "uncles", expected: "the hashes of the \(ommers.count.counted("uncle header")) received",
                found: "\(named.count.counted("other hash", "other hashes"))")
        }
        let withdrawals = try members.list("withdrawals", Withdrawal.init(json:)) ?? []
        guard withdrawals.isEmpty || header.withdrawalsRoot != nil else {
            throw AnswerFault("withdrawalsRoot", expected: Hash32.form, found: json["withdrawalsRoot"])
        }
        self.init(
            header: header, transactions: transactions, ommers: ommers,
            withdrawals: header.withdrawalsRoot == nil ? nil : withdrawals, hash: try members.required("hash"))
    }
}

extension EthereumHeader {
    /// The header that the members of a block say, or those of a head in a subscription.
    public init(json: JSONValue) throws(AnswerFault) {
        try self.init(AnswerMembers(json))
    }

    /// Some nodes leave out what their network has no use for: the nonce and the digest of a proof of work.
    init(_ members: AnswerMembers) throws(AnswerFault) {
        self.init(
            parentHash: try members.required("parentHash"), stateRoot: try members.required("stateRoot"),
            number: try members.required("number"), gasLimit: try members.required("gasLimit"),
            timestamp: try members.required("timestamp"), baseFeePerGas: try members.optional("baseFeePerGas"),
            withdrawalsRoot: try members.optional("withdrawalsRoot"),
            blobGasUsed: try members.optional("blobGasUsed"), excessBlobGas: try members.optional("excessBlobGas"),
            parentBeaconBlockRoot: try members.optional("parentBeaconBlockRoot"),
            requestsHash: try members.optional("requestsHash"))
        ommersHash = try members.required("sha3Uncles")
        beneficiary = try members.required("miner")
        transactionsRoot = try members.required("transactionsRoot")
        receiptsRoot = try members.required("receiptsRoot")
        logsBloom = try members.required("logsBloom")
        difficulty = try members.required("difficulty")
        gasUsed = try members.required("gasUsed")
        extraData = try members.required("extraData")
        prevRandao = try members.optional("mixHash", or: "prevRandao") ?? .zero
        nonce = try members.optional("nonce") ?? 0
    }
}

extension Withdrawal {
    init(json: JSONValue) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        self.init(
            index: try members.required("index"), validatorIndex: try members.required("validatorIndex"),
            address: try members.required("address"), amount: try members.required("amount"))
    }
}
