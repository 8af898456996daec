import Blobs
import Chain
import ChainClient
import Crypto
import EthRPC
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import Providers
import RPCServer

/// One call of a request. It may be invalid: the node then says why.
struct GatewayCall: Sendable {
    let json: JSONValue
    let method: String
    /// The method under its original name, if the call uses an alias.
    let name: String
    let traits: MethodTraits
    /// Set if the call stands for a request to the beacon API.
    let beacon: BeaconRequest?

    init(_ json: JSONValue, beacon: BeaconRequest? = nil) {
        let method: String = json["method"]?.string ?? ""
        (self.json, self.method, self.beacon) = (json, method, beacon)
        let identity: MethodIdentity = MethodCatalog.identity(of: method)
        name = identity.originalName
        if case .blobs = beacon?.subject {
            traits = EthMethod.eth_getBlobSidecars.identity.traits
        } else {
            traits = identity.traits
        }
    }

    /// One of the gateway's own calls.
    init(_ request: RawRequest) {
        let json: JSONValue = [
            "jsonrpc": "2.0", "id": 1, "method": .string(request.method), "params": .array(request.parameters),
        ]
        self.init(json, beacon: nil)
    }

    /// Nil for a notification, which gets no response.
    var id: JSONValue? { json["id"] }
    var parameters: [JSONValue] { json["params"]?.array ?? [] }

    subscript(index: Int) -> JSONValue? { index < parameters.count ? parameters[index] : nil }

    /// Whether it sends one transaction, which a second node can take over. `traits` knows all methods that send.
    var sendsTransaction: Bool { traits.submission == .signed || name == "eth_sendTransaction" }
    /// Whether its result promises something that the next node must keep: a transaction, or a height.
    var mustSurviveFailover: Bool { sendsTransaction || showsHeight }
    var showsHeight: Bool { traits.showsHeight && self[0] != .string("pending") }
    var isRepeatable: Bool { carried?.allSatisfy(\.isRepeatable) ?? traits.effect.isRepeatable }
    var kind: RequestKind { carried?.map(\.kind).max() ?? RequestKind(of: method) }

    /// The calls that `council_relay` passes on. Nil for other methods.
    private var carried: [GatewayCall]? {
        guard name == NetworkMethod.council_relay.rawValue, let request = self[1] else { return nil }
        return (request.array ?? [request]).map { GatewayCall($0) }
    }

    /// Nil unless it sends a signed transaction.
    var transactionHash: Hash32? { traits.submission == .signed ? self[0]?.hashOfRawTransaction : nil }

    /// - Precondition: The call has all parameters before this one.
    func replacing(_ index: Int, with value: JSONValue) -> GatewayCall {
        let replaced: [JSONValue] = Array(parameters.prefix(index)) + [value] + Array(parameters.dropFirst(index + 1))
        return GatewayCall(json.setting(["params": .array(replaced)]), beacon: beacon)
    }

    func response(_ outcome: Result<JSONValue, RPCError>) -> JSONValue {
        switch outcome {
        case .success(let result): return ["jsonrpc": "2.0", "id": id ?? .null, "result": result]
        case .failure(let error):
            let fields: JSONValue = ["code": .integer(error.code), "message": .string(error.message)]
            return [
                "jsonrpc": "2.0", "id": id ?? .null, "error": error.data.map { fields.setting(["data": $0]) } ?? fields,
            ]
        }
    }
}

extension JSONValue {
    /// The hash of a signed transaction, which does not cover its sidecar. Other chains' types need not be decodable.
    var hashOfRawTransaction: Hash32? {
        guard let raw = try? dataArgument(self).withoutKaiaPrefix else { return nil }
        return TransactionWithSidecar.isNetworkForm(raw) ? try? Transaction(sent: raw).hash : keccak256(raw)
    }
}

/// The body of an HTTP request, or a WebSocket message.
struct GatewayRequest: Sendable {
    let body: Bytes
    let calls: [GatewayCall]
    let isBatch: Bool
    /// Nil for the gateway's own calls.
    let caller: Caller?

    init(_ body: Bytes, _ document: JSONValue, from caller: Caller?) {
        (self.body, self.caller, isBatch) = (body, caller, document.array != nil)
        calls = (document.array ?? [document]).map { GatewayCall($0) }
    }

    init(_ call: GatewayCall) { (body, calls, isBatch, caller) = (call.json.encoded, [call], false, nil) }

    var isOverWebSocket: Bool { caller?.canBeToldLater == true }
    var kind: RequestKind { calls.map(\.kind).max() ?? .read }

    func isAffected(by fault: GatewayFault, at index: Int) -> Bool {
        switch fault {
        case .batchLimit, .reorderBatch: isBatch
        case .badGateway, .truncate: !isOverWebSocket
        default: calls[index].traits.isCovered(by: fault) ?? (fault.occasion == .request)
        }
    }

    func reply(_ responses: [JSONValue], status: Int = 200) -> GatewayReply {
        guard let first = responses.first else { return GatewayReply(status: status, body: []) }
        return GatewayReply(status: status, body: (isBatch ? .array(responses) : first).encoded)
    }

    /// Adds an error for each call without a response, unless the client sees an HTTP status that reports the failure.
    func completing(_ given: GatewayReply) -> GatewayReply {
        let isLongResult: Bool =
            given.status == 200 && given.body.count > UpstreamAttempt.errorBytesMax
            && given.body.first == UInt8(ascii: "{")
        guard isOverWebSocket || given.source?.omission != nil, isBatch || !isLongResult else { return given }
        let found: [JSONValue] = given.responses.filter { $0["result"] != nil || $0.error != nil }
        let (asked, answered): (Set<JSONValue?>, Set<JSONValue?>) = (
            Set(calls.compactMap(\.id)), Set(found.map { $0["id"] })
        )
        guard found.isEmpty || !asked.isSubset(of: answered) else { return given }
        let error: RPCError =
            found.first { !asked.contains($0["id"]) }?.error
            ?? .internalError("the upstream has returned HTTP status \(given.status) and no response to this call")
        let missing: [GatewayCall] = calls.filter { $0.id != nil && !answered.contains($0.id) }
        return reply(
            found.filter { asked.contains($0["id"]) } + missing.map { $0.response(.failure(error)) },
            status: given.source?.omission?.cause == .temporary ? 502 : given.status)
    }

    func reply(_ error: RPCError, status: Int = 200) -> GatewayReply {
        reply((calls.isEmpty ? [GatewayCall(.null)] : calls).map { $0.response(.failure(error)) }, status: status)
    }
}
