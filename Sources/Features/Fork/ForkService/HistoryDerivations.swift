import Chain
import EthJSON
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

// Results that follow from the methods that every source has. Many providers lack the others.
extension ChainHistory {
    /// The block in JSON, or null.
    func block(withHash hash: Hash32, isWhole: Bool = false) throws(RPCError) -> JSONValue {
        try result(of: EthAPI.blockByHash(hash, isWhole).raw, about: .blockHash(hash))
    }

    /// The same for the block that `subject` names. Null if it names a transaction.
    func block(named subject: HistorySubject, isWhole: Bool = false) throws(RPCError) -> JSONValue {
        switch subject {
        case .blockHash(let hash): try block(withHash: hash, isWhole: isWhole)
        case .height(lastBlock.number): try block(withHash: lastBlock.hash, isWhole: isWhole)
        case .height(let height): try result(of: EthAPI.blockByNumber(.height(height), isWhole).raw, about: subject)
        case .transaction: .null
        }
    }

    func blockReceipts(_ subject: HistorySubject) throws(RPCError) -> [JSONValue] {
        let hash: JSONValue = try field("hash", of: block(named: subject))
        return try resultOrDerived(of: RawRequest(EthAPI.blockReceipts.name, hash), about: subject).historyList(
            "receipts")
    }

    /// The source's own result or, if it fails, one that is computed from its other results.
    func resultOrDerived(of request: RawRequest, about subject: HistorySubject) throws(RPCError) -> JSONValue {
        do { return try result(of: request, about: subject) } catch {
            guard let found = try derived(request, subject) else { throw error }
            return found
        }
    }

    private func derived(_ request: RawRequest, _ subject: HistorySubject) throws(RPCError) -> JSONValue? {
        func ask(_ method: String, _ parameters: [JSONValue]) throws(RPCError) -> JSONValue {
            try result(of: RawRequest(method, parameters: parameters), about: subject)
        }
        let given: [JSONValue] = request.parameters
        switch request.method {
        case "eth_getUncleCountByBlockNumber", "eth_getUncleCountByBlockHash":
            return .quantity(UInt64(try field("uncles", of: block(named: subject)).historyList("uncles").count))
        case "eth_getUncleByBlockNumberAndIndex", "eth_getUncleByBlockHashAndIndex":
            return try block(named: subject)["uncles"]?.array?.isEmpty == true ? JSONValue.null : Optional.none
        case "eth_getTransactionByBlockNumberAndIndex", "eth_getTransactionByBlockHashAndIndex":
            return try transaction(at: given.last, of: subject)
        case "eth_getBlockReceipts", "klay_getBlockReceipts":
            let method: String = request.method.prefix { $0 != "_" } + "_getTransactionReceipt"
            return .array(
                try transactions(of: subject, areWhole: false).map { hash throws(RPCError) in
                    guard let named = hash.word?.hash else {
                        throw .server("an earlier block has an invalid transaction hash")
                    }
                    let receipt: JSONValue = try result(
                        of: RawRequest(method, .string(named.hex)), about: .transaction(named))
                    guard !receipt.isNull else { throw .server("the receipt of transaction \(named) is not available") }
                    return receipt
                })
        case "eth_getAccountInfo":
            return try [
                "balance": ask(EthAPI.balance.name, given), "nonce": ask(EthAPI.nonce.name, given),
                "code": ask(EthAPI.code.name, given),
            ]
        case "eth_getAccount":
            let proof: JSONValue = try ask(EthAPI.proof.name, [given[0], .array([]), given[1]])
            // The proof of an absent account has zeros for both hashes.
            let isAbsent: Bool = proof["codeHash"]?.word?.isZero == true
            return try [
                "balance": field("balance", of: proof), "nonce": field("nonce", of: proof),
                "codeHash": isAbsent ? .string(AccountLeaf.emptyCodeHash.hex) : field("codeHash", of: proof),
                "storageRoot": isAbsent ? .string(Header.emptyTrieRoot.hex) : field("storageHash", of: proof),
            ]
        default: return try encoding(request, subject)
        }
    }

    /// The results in RLP. Encoding a transaction or a header fails unless it gives the hash that the source names.
    private func encoding(_ request: RawRequest, _ subject: HistorySubject) throws(RPCError) -> JSONValue? {
        func encoded(_ json: JSONValue, by encode: (JSONValue) throws(JSONMismatch) -> Bytes) throws(RPCError)
            -> JSONValue
        {
            do { return json.isNull ? .null : .string(try encode(json).hex) } catch {
                throw .server("\(request.method) cannot encode the data of an earlier block: \(error)")
            }
        }
        func envelope(_ json: JSONValue) throws(RPCError) -> JSONValue {
            try encoded(json) { json throws(JSONMismatch) in try Transaction(json: json).envelope }
        }
        switch request.method {
        case "eth_getRawTransactionByHash", "debug_getRawTransaction":
            return try envelope(
                result(of: RawRequest(EthAPI.transaction.name, parameters: request.parameters), about: subject))
        case "eth_getRawTransactionByBlockNumberAndIndex", "eth_getRawTransactionByBlockHashAndIndex":
            return try envelope(transaction(at: request.parameters.last, of: subject))
        case "debug_getRawTransactions": return .array(try transactions(of: subject, areWhole: true).map(envelope))
        case "debug_getRawReceipts":
            return .array(
                try blockReceipts(subject).map { json throws(RPCError) in
                    try encoded(json) { json throws(JSONMismatch) in try Receipt(json: json).envelope }
                })
        case "debug_getRawHeader":
            return try encoded(block(named: subject)) { json throws(JSONMismatch) in
                let header: EthereumHeader = try .init(json: json)
                guard header.hash == json["hash"]?.word?.hash else {
                    throw JSONMismatch("the header is not in Ethereum's format")
                }
                return header.rlp
            }
        default: return nil
        }
    }

    private func transactions(of subject: HistorySubject, areWhole: Bool) throws(RPCError) -> [JSONValue] {
        try field("transactions", of: block(named: subject, isWhole: areWhole)).historyList("transactions")
    }

    private func transaction(at position: JSONValue?, of subject: HistorySubject) throws(RPCError) -> JSONValue {
        guard let index = position?.word?.asUInt64 else { throw .invalidArgument(1, "expected a hex quantity") }
        let all: [JSONValue] = try transactions(of: subject, areWhole: true)
        return index < all.count ? all[Int(index)] : .null
    }

    private func field(_ name: String, of object: JSONValue) throws(RPCError) -> JSONValue {
        guard let value = object[name] else { throw .server("the data of an earlier block lacks \(name)") }
        return value
    }
}

extension JSONValue {
    fileprivate func historyList(_ name: String) throws(RPCError) -> [JSONValue] {
        guard let array else { throw .server("the \(name) of an earlier block are not available") }
        return array
    }
}
