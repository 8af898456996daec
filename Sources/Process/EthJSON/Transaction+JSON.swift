public import Chain
import Crypto
public import JSON
import Primitives

extension Transaction {
    /// The transaction in an answer: an element of a block, or what eth_getTransactionByHash says.
    ///
    /// Nodes differ in what they tell: old ones have no `type`, and the signature is in `v`, in `yParity` or in both.
    /// The hash decides: it must be the one that the answer names.
    public init(json: JSONValue) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        let kind = try Kind(members)
        var content = Content(
            kind: kind, chainID: kind == .legacy ? nil : try members.required("chainId") as UInt64,
            nonce: try members.required("nonce"),
            maxFeePerGas: try members.required(kind.hasGasPrice ? "gasPrice" : "maxFeePerGas"),
            gasLimit: try members.required("gas"), to: try members.optional("to"),
            value: try members.required("value"),
            data: try members.required("input", or: "data"))
        if !kind.hasGasPrice { content.maxPriorityFeePerGas = try members.required("maxPriorityFeePerGas") }
        if kind != .legacy { content.accessList = try members.list("accessList", AccessListEntry.init(json:)) ?? [] }
        if kind == .blob {
            content.maxFeePerBlobGas = try members.required("maxFeePerBlobGas")
            content.blobVersionedHashes = try members.list("blobVersionedHashes", Hash32.init(json:)) ?? []
        }
        if kind == .setCode {
            content.authorizations = try members.list("authorizationList", Authorization.init(json:)) ?? []
        }
        let signature = AccountSignature(
            r: try members.required("r"), s: try members.required("s"), yParity: try content.readParity(members))
        do throws(TransactionError) {
            try self.init(checking: content, signature: signature)
        } catch {
            throw AnswerFault(expected: "an Ethereum transaction", found: error.description)
        }
        let named: Hash32 = try members.required("hash")
        guard hash == named else {
            throw AnswerFault("hash", expected: "\(hash) (computed from the fields)", found: "\(named)")
        }
    }
}

extension Transaction.Kind {
    /// The type that the answer names. Nodes from before there were any (EIP-2718) name none, and some newer ones
    /// forget to: then the members tell it that only one kind has.
    fileprivate init(_ members: AnswerMembers) throws(AnswerFault) {
        if let number: UInt64 = try members.optional("type") {
            guard let kind = UInt8(exactly: number).flatMap(Self.init(rawValue:)), !kind.isKlaytn else {
                throw AnswerFault("type", expected: "an Ethereum transaction type (0 to 4)", found: members["type"])
            }
            self = kind
        } else if members["authorizationList"] != nil {
            self = .setCode
        } else if members["blobVersionedHashes"] != nil {
            self = .blob
        } else if members["maxFeePerGas"] != nil {
            self = .dynamicFee
        } else {
            self = members["accessList"]?.array?.isEmpty == false ? .accessList : .legacy
        }
    }
}

extension Transaction.Content {
    /// The parity of the signature. In a legacy transaction `v` says the chain too, whatever `chainId` says: private
    /// ones of GoQuorum have 37 or 38 on any chain.
    fileprivate mutating func readParity(_ members: AnswerMembers) throws(AnswerFault) -> Bool {
        let v: UInt64? = try members.optional("v")
        guard kind == .legacy else {
            // Where v follows the older rules its lowest bit is the parity's opposite.
            let old = v.map { $0 <= 1 ? $0 : 1 - $0 & 1 }
            guard let parity = try members.optional("yParity") ?? old, parity <= 1, parity == old ?? parity else {
                throw AnswerFault("yParity", expected: "0 or 1, consistent with v", found: members["yParity"])
            }
            return parity == 1
        }
        guard let v else { throw AnswerFault("v", expected: UInt64.form, found: members["v"]) }
        if v <= 1 {
            chainID = try members.optional("chainId")
            return v == 1
        }
        do throws(TransactionError) {
            return try readV(v)
        } catch {
            throw AnswerFault("v", expected: "27, 28 or an EIP-155 value", found: members["v"])
        }
    }
}

extension AccessListEntry {
    init(json: JSONValue) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        self.init(
            address: try members.required("address"),
            storageKeys: try members.list("storageKeys", Hash32.init(json:)) ?? [])
    }
}

extension Authorization {
    init(json: JSONValue) throws(AnswerFault) {
        let members = try AnswerMembers(json)
        guard let parity: UInt64 = try members.optional("yParity", or: "v"),
            let yParity = UInt8(exactly: parity)
        else { throw AnswerFault("yParity", expected: "a value that fits in one byte", found: members["yParity"]) }
        self.init(
            chainID: try members.required("chainId"), address: try members.required("address"),
            nonce: try members.required("nonce"), yParity: yParity, r: try members.required("r"),
            s: try members.required("s"))
    }
}
