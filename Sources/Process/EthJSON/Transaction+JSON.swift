public import Chain
import Crypto
public import JSON
import Primitives

extension Transaction {
    /// The transaction in an answer: an element of a block, or what eth_getTransactionByHash says.
    ///
    /// Nodes differ in what they tell: old ones have no `type`, and the signature is in `v`, in `yParity` or in both.
    /// The hash decides: it must be the one that the answer names.
    public init(json: JSONValue) throws(JSONMismatch) {
        let reader: JSONReader = try .init(json)
        try self.init(fields: reader)
        let named: Hash32 = try reader.required("hash")
        // An impersonated transaction is served with an `s` of 1, and hashed with 0.
        let claim: AccountSignature = .init(r: signature.r, s: 0, yParity: signature.yParity)
        if hash != named, signature.s == 1, claim.isClaim, case let claimed = Transaction(content, signature: claim),
            claimed.hash == named
        {
            self = claimed
        }
        guard hash == named else {
            throw JSONMismatch(.wrong(expected: "\(hash) (computed from the fields)", found: "\(named)"), at: "hash")
        }
    }

    /// The same without checking the hash.
    package init(fields reader: JSONReader) throws(JSONMismatch) {
        let kind = try Kind(reader)
        var content = Content(
            kind: kind, chainID: kind == .legacy ? nil : try reader.required("chainId") as UInt64,
            nonce: try reader.required("nonce"),
            maxFeePerGas: try reader.required(kind.hasGasPrice ? "gasPrice" : "maxFeePerGas"),
            gasLimit: try reader.required("gas"), to: try reader.optional("to"),
            value: try reader.required("value"),
            data: try reader.required("input", or: "data"))
        if !kind.hasGasPrice { content.maxPriorityFeePerGas = try reader.required("maxPriorityFeePerGas") }
        if kind != .legacy { content.accessList = try reader.items("accessList", AccessListEntry.init(json:)) ?? [] }
        if kind == .blob {
            content.maxFeePerBlobGas = try reader.required("maxFeePerBlobGas")
            content.blobVersionedHashes = try reader.items("blobVersionedHashes", JSONFormat.hash.read) ?? []
        }
        if kind == .setCode {
            content.authorizations = try reader.items("authorizationList", Authorization.init(json:)) ?? []
        }
        let signature = AccountSignature(
            r: try reader.required("r"), s: try reader.required("s"), yParity: try content.readParity(reader))
        do throws(TransactionError) {
            try self.init(checking: content, signature: signature)
        } catch {
            throw JSONMismatch(.wrong(expected: "an Ethereum transaction", found: error.description))
        }
    }
}

extension Transaction.Kind {
    /// The type that the answer names. Nodes from before there were any (EIP-2718) name none, and some newer ones
    /// forget to: then the members tell it that only one kind has.
    fileprivate init(_ reader: JSONReader) throws(JSONMismatch) {
        if let number: UInt64 = try reader.optional("type") {
            guard let kind = UInt8(exactly: number).flatMap(Self.init(rawValue:)), !kind.isKlaytn else {
                throw reader.mismatch("type", expected: "an Ethereum transaction type (0 to 4)")
            }
            self = kind
        } else if reader.has("authorizationList") {
            self = .setCode
        } else if reader.has("blobVersionedHashes") {
            self = .blob
        } else if reader.has("maxFeePerGas") {
            self = .dynamicFee
        } else {
            self = reader.fields["accessList"]?.array?.isEmpty == false ? .accessList : .legacy
        }
    }
}

extension Transaction.Content {
    /// The parity of the signature. In a legacy transaction `v` says the chain too, whatever `chainId` says: private
    /// ones of GoQuorum have 37 or 38 on any chain.
    fileprivate mutating func readParity(_ reader: JSONReader) throws(JSONMismatch) -> Bool {
        let v: UInt64? = try reader.optional("v")
        guard kind == .legacy else {
            // Where v follows the older rules its lowest bit is the parity's opposite.
            let old = v.map { $0 <= 1 ? $0 : 1 - $0 & 1 }
            guard let parity = try reader.optional("yParity") ?? old, parity <= 1, parity == old ?? parity else {
                throw reader.mismatch("yParity", expected: "0 or 1, consistent with v")
            }
            return parity == 1
        }
        guard let v else { throw reader.mismatch("v", expected: UInt64.form) }
        if v <= 1 {
            chainID = try reader.optional("chainId")
            return v == 1
        }
        do throws(TransactionError) {
            return try readV(v)
        } catch {
            throw reader.mismatch("v", expected: "27, 28 or an EIP-155 value")
        }
    }
}

extension AccessListEntry {
    init(json: JSONValue) throws(JSONMismatch) {
        let reader = try JSONReader(json)
        self.init(
            address: try reader.required("address"),
            storageKeys: try reader.items("storageKeys", JSONFormat.hash.read) ?? [])
    }
}

extension Authorization {
    init(json: JSONValue) throws(JSONMismatch) {
        let reader = try JSONReader(json)
        guard let parity: UInt64 = try reader.optional("yParity", or: "v"),
            let yParity = UInt8(exactly: parity)
        else { throw reader.mismatch("yParity", expected: "a value that fits in one byte") }
        self.init(
            chainID: try reader.required("chainId"), address: try reader.required("address"),
            nonce: try reader.required("nonce"), yParity: yParity, r: try reader.required("r"),
            s: try reader.required("s"))
    }
}
