import Chain
import DebugRPC
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import StateFiles

/// The pending transactions of the accounts that this node signs for.
///
/// - Parameter send: The row of `sendTransaction` in this namespace.
func klaytnPoolMethods(_ context: RPCContext, of family: String, send: RPCMethod) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_pendingTransactions.inNamespace(family),
            "Returns the executable transactions in the pool whose sender this node can sign for.",
            result: "array of transactions",
            .asking { _, writer throws(RPCError) in
                let senders: [PoolSenderReport] = await context.node.poolContent(of: nil)
                writer.beginArray()
                for entry in senders where context.signs(for: entry.sender) {
                    for transaction in entry.pending {
                        writer.transaction(transaction, sender: entry.sender, in: nil, at: nil)
                    }
                    try writer.checkSize()
                }
                writer.endArray()
            }),
        RPCMethod(
            AccountMethod.eth_resend.inNamespace(family),
            "Signs a pending transaction of any type again, with this gas price and gas limit.",
            [
                .required("transaction", .klaytnTransaction), .optional("gasPrice", .wideQuantity),
                .optional("gas", .quantity),
            ],
            result: "transaction hash",
            .asking { arguments, writer throws(RPCError) in
                try await send.run([context.replacement(arguments)], as: arguments, &writer)
            }),
    ]
}

/// The fields by which a request names a pending transaction.
private struct ResendRequest {
    let from: Address
    let nonce: UInt64
    let to: Address?
    let value: UInt256?
    let input: Bytes?

    init(_ json: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(json)
        guard object.has("nonce") else { throw JSONMismatch("missing transaction nonce") }
        from = try object.required("from", .addressArgument)
        nonce = try object.required("nonce", with: looseQuantity)
        to = try object.optional("to", .addressArgument)
        value = try object.optional("value", .quantityArgument)
        input = try object.optional(object.has("input") ? "input" : "data", .dataArgument)
    }

    func matches(_ pooled: Transaction) -> Bool {
        guard pooled.nonce == nonce, to == nil || to == pooled.to ?? .zero else { return false }
        return (value == nil || value == pooled.value) && (input == nil || input == pooled.data)
    }
}

extension RPCContext {
    /// Whether the account is a development account or is impersonated.
    func signs(for account: Address) -> Bool { impersonation.holds(account) || (try? accounts.key(of: account)) != nil }

    /// The request for the transaction that replaces the one in argument 0. Only its price and gas limit differ.
    fileprivate func replacement(_ arguments: Arguments) async throws(RPCError) -> JSONValue {
        let request: ResendRequest = try arguments.read(0, ResendRequest.init)
        // Zero keeps the value.
        let price: UInt256 = try arguments.readOptional(1, wideQuantityArgument) ?? 0
        let gas: Gas = try arguments.readOptional(2, quantityArgument) ?? 0
        let pool: [Transaction] = await node.poolContent(of: request.from).flatMap { $0.pending + $0.queued }
        guard let pooled = pool.first(where: request.matches) else {
            throw .server(
                "transaction not found: the pool has none from \(request.from) with nonce \(request.nonce) and this "
                    + "recipient, value and input")
        }
        var fields: [String: JSONValue] = pooled.requestFields(from: request.from)
        fields["gas"] = .quantity(gas == 0 ? pooled.gasLimit : gas)
        for name in ["gasPrice", "maxFeePerGas", "maxPriorityFeePerGas"] where fields[name] != nil && !price.isZero {
            fields[name] = .string(price.quantity)
        }
        if pooled.kind == .blob, let sidecar = try await sidecar(of: pooled, at: nil) {
            var writer: JSONWriter = .init()
            writer.object { $0.members(of: sidecar) }
            for field in writer.finishedValue().object?.members ?? [] { fields[field.name] = field.value }
        }
        // The pool may require a higher cap for blob gas too, and the method has no parameter for it.
        if pooled.kind == .blob, let cap = arguments[0]?["maxFeePerBlobGas"] { fields["maxFeePerBlobGas"] = cap }
        return .object(fields)
    }
}

extension Transaction {
    /// The fields from which `sendTransaction` builds this transaction again.
    fileprivate func requestFields(from sender: Address) -> [String: JSONValue] {
        var writer: JSONWriter = .init()
        var names: [String] = ["nonce"]
        if let fields = klaytn?.fields {
            writer.object { $0.members(of: fields) }
            names += ["typeInt", "gasPrice", "feePayer"] + fields.type.fields.map(\.rawValue)
        } else {
            writer.transaction(self, sender: sender, in: nil, at: nil)
            names += ["type", "to", "value", "input", "accessList", "authorizationList"]
            names += ["maxFeePerBlobGas", "blobVersionedHashes"]
            names +=
                [.legacy, .accessList].contains(content.kind) ? ["gasPrice"] : ["maxFeePerGas", "maxPriorityFeePerGas"]
        }
        let shown: JSONValue = writer.finishedValue()
        var fields: [String: JSONValue] = ["from": .string(sender.hex)]
        for name in names where shown[name]?.isNull == false { fields[name] = shown[name] }
        return fields
    }
}
