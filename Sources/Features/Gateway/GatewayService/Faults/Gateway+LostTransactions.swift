import EthRPC
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import RPCServer
import Waiting

extension Gateway {
    /// The error code of EIP-7966 for a transaction that was accepted, but not mined in time.
    static let receiptTimeoutCode: Int = 4

    /// What a provider returns that accepts the call's transactions and loses them. Nil if the call is to be passed on.
    func losing(_ call: GatewayCall, by decisions: [FaultDecision]) async throws(RPCError)
        -> Result<JSONValue, RPCError>?
    {
        guard decisions.concern(.lostTransaction), let encodings = try await encodings(ofUnsent: call),
            case let hashes = encodings.compactMap({ $0.hashOfRawTransaction?.hex }),
            let first = hashes.first, hashes.count == encodings.count,
            let decision = strike(.lostTransaction, in: decisions)
        else { return nil }
        record(
            decision, nil,
            "accepted \(first)" + (hashes.count > 1 ? " and \(hashes.count - 1) more, and lost them" : ", and lost it"))
        guard call.traits.hasReceipts else {
            return .success(call.traits.submission == .signedList ? .array(hashes.map { .string($0) }) : .string(first))
        }
        await pause(Self.receiptTimeout(of: call))
        return .failure(Self.notMinedInTime(first))
    }

    static func receiptTimeout(of call: GatewayCall) -> Duration {
        let limit: Duration = RPCLimits().synchronousSendTimeout
        return min(limit, call[1].flatMap { try? JSONFormat.receiptTimeout.read($0) } ?? limit)
    }

    static func notMinedInTime(_ hash: String) -> RPCError {
        RPCError(
            code: receiptTimeoutCode, message: "the transaction was accepted, but was not mined in time",
            data: .string(hash))
    }

    /// Nil if the transaction is invalid, so that the node can say why.
    private func encodings(ofUnsent call: GatewayCall) async throws(RPCError) -> [JSONValue]? {
        guard var fields = call[0], let submission = call.traits.submission else { return nil }
        // Only Klaytn's methods know its types of transactions.
        if case .klaytnFields(let type) = submission { fields = fields.setting(["typeInt": .integer(type)]) }
        let isKlaytn: Bool = fields["typeInt"] != nil || submission == .feePayerFields
        let namespace: Substring = call.method.prefix { $0 != "_" }
        let family: Substring = namespace != "personal" ? namespace : isKlaytn ? "klay" : "eth"
        func ask(_ method: String, _ fields: JSONValue) async throws(RPCError) -> JSONValue? {
            try await upstreams.callUnlessRefused(RawRequest("\(family)_\(method)", fields))
        }
        var method: String = "signTransaction"
        switch submission {
        case .signed: return [fields]
        case .signedList: return fields.array
        case .unsignedFields: method = "fillTransaction"
        case .feePayerFields: method = "signTransactionAsFeePayer"
        case .fields, .klaytnFields, .replacement:
            if submission == .replacement {
                if let price = call[1], !price.isNull { fields = fields.setting(["gasPrice": price]) }
                if let gas = call[2], !gas.isNull { fields = fields.setting(["gas": gas]) }
            }
            // Ethereum's method needs the nonce and the fees, which sending would fill in.
            if let sender = fields["from"], let filled = try await ask("fillTransaction", fields)?["tx"] {
                fields = filled.setting(["from": sender])
                // A transaction shows both kinds of price, but a request may have only one.
                if fields["maxFeePerGas"]?.isNull == false { fields = fields.setting(["gasPrice": .null]) }
            }
        }
        return try await ask(method, fields).map { [$0["raw"] ?? $0] }
    }
}
