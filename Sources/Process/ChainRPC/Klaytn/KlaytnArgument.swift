import Chain
import EthRPC
import JSON
import Primitives
import RPCServer
import ToolProfiles

/// The transaction object of klay_sendTransaction and its like, where it is of one of Klaytn's types.
struct KlaytnArgument {
    /// With zero for what is `open`.
    var transaction: KlaytnTransaction
    /// Those of nonce, gasPrice and gas that were not named.
    var open: [String] = []
    /// Whose prices fill it in, and whose pool rules apply.
    var tool: ToolProfile = .geth

    /// Exactly the fields of the type, or the bytes that a sender has signed.
    ///
    /// - Returns: Nil for a transaction of Ethereum.
    init?(_ value: JSONValue, on chainID: UInt64) throws(JSONMismatch) {
        if let raw = value.string == nil ? value["senderRawTransaction"] : value {
            let envelope = try dataArgument(raw)
            do { transaction = try KlaytnTransaction(envelope: envelope) } catch {
                throw JSONMismatch(error.gethMessage)
            }
            if value.object != nil, let payer = try JSONReader(value).optional("feePayer", .addressArgument) {
                transaction.feePayer = payer
            }
            try Self.check(transaction.chainID, is: chainID)
            return
        }
        let object: JSONReader = try .init(value)
        guard let type = try KlaytnType(namedIn: object.fields) else { return nil }
        try Self.checkNames(in: object, of: type)
        try Self.check(object.optional("chainId", .countArgument).map(UInt64.init) ?? chainID, is: chainID)
        let (input, data) = (try object.optional("input", .dataArgument), try object.optional("data", .dataArgument))
        guard input == nil || data == nil || input == data else { throw JSONMismatch("input and data differ") }
        open = ["nonce", "gasPrice", "gas"].filter { !object.has($0) }
        transaction = KlaytnTransaction(
            type, chainID: chainID, nonce: try object.optional("nonce", .quantityArgument) ?? 0,
            gasPrice: try object.optional("gasPrice", .quantityArgument) ?? 0,
            gasLimit: try object.optional("gas", .quantityArgument) ?? 0,
            from: try object.required("from", .addressArgument),
            to: type.recipient(try object.optional("to", .addressArgument)),
            value: try object.optional("value", .quantityArgument) ?? 0,
            input: input ?? data ?? [], key: try object.optional("key", with: accountKeyArgument) ?? .unchanged,
            feeRatio: UInt64(try object.optional("feeRatio", .countArgument) ?? 0),
            feePayer: try object.optional("feePayer", .addressArgument))
        transaction.isHumanReadable = try object.optional("humanReadable", .flagArgument) ?? false
        transaction.codeFormat = UInt64(try object.optional("codeFormat", .countArgument) ?? 0)
        let senders = try object.optional("signatures", with: signaturesArgument) ?? []
        let payers = try object.optional("feePayerSignatures", with: signaturesArgument) ?? []
        do throws(TransactionError) {
            transaction.signatures = try WrittenSignature.read(senders, for: chainID)
            transaction.feePayerSignatures = try WrittenSignature.read(payers, for: chainID)
            try transaction.checkFields()
        } catch {
            throw JSONMismatch(error.description)
        }
    }

    private static func check(_ found: UInt64, is chainID: UInt64) throws(JSONMismatch) {
        guard found == chainID else { throw JSONMismatch("wrong chain id: expected \(chainID), found \(found)") }
    }

    /// What only some types have, Ethereum's among them.
    private static let particular: [String] =
        KlaytnType.Field.allCases.map(\.rawValue) + [
            "data", "feePayer", "feePayerSignatures", "maxFeePerGas", "maxPriorityFeePerGas", "accessList",
            "authorizationList",
        ]

    private static func checkNames(in object: JSONReader, of type: KlaytnType) throws(JSONMismatch) {
        var own: [String] = type.fields.map(\.rawValue)
        if type.fields.contains(.input) { own.append("data") }
        if type.hasFeePayer { own += ["feePayer", "feePayerSignatures"] }
        if let foreign = particular.first(where: { object.has($0) && !own.contains($0) }) {
            throw JSONMismatch("\(foreign) is not a field of \(type)")
        }
        // These have one value that counts.
        let settled: [KlaytnType.Field] =
            type.purpose == .smartContractDeploy ? [.to, .humanReadable, .codeFormat] : []
        for field in type.fields where !settled.contains(field) {
            guard object.has(field.rawValue) || (field == .input && object.has("data")) else {
                throw JSONMismatch("\(field.rawValue) is required for \(type)")
            }
        }
    }
}

private func signaturesArgument(_ value: JSONValue) throws(JSONMismatch) -> [WrittenSignature] {
    try value.readItems(signatureArgument)
}

/// {V, R, S}, or the three in a list.
private func signatureArgument(_ value: JSONValue) throws(JSONMismatch) -> WrittenSignature {
    let parts: [JSONValue] = value.array ?? ["V", "R", "S"].compactMap { value[$0] ?? value[$0.lowercased()] }
    guard parts.count == 3, let v = try paddedArgument(parts[0]).asUInt64 else {
        throw JSONMismatch("expected a signature with V, R and S")
    }
    return WrittenSignature(v: v, r: try paddedArgument(parts[1]), s: try paddedArgument(parts[2]))
}
