import ChainClient
import JSON
import NIOHTTP1
import NodeAPI
import Primitives
import RPCServer

// Inside the gateway, a request to the beacon API has the form of a JSON-RPC call, so that all faults cover it. The
// call's result is the upstream's document, and the code of its error is the HTTP status.
extension Gateway {
    func beaconAnswer(to head: HTTPRequestHead) async -> HTTPAnswer {
        let beacon: BeaconRequest
        do { beacon = try BeaconRequest(head) } catch { return error.answer }
        let (method, parameters): (String, [String]) =
            switch beacon.subject {
            case .genesis: ("beacon_genesis", [])
            case .spec: ("beacon_spec", [])
            case .version: ("beacon_version", [])
            case .blobs(let block, let hashes): ("beacon_blobs", [block] + hashes.map(\.hex))
            }
        let json: JSONValue = ["id": 1, "method": .string(method), "params": .array(parameters.map { .string($0) })]
        return await respond(to: GatewayRequest(GatewayCall(json, beacon: beacon))).answer(overWebSocket: false)
    }

    /// - Parameters:
    ///   - call: A fault may have replaced its block.
    ///   - index: The only upstream to ask. Nil to fail over.
    func forward(_ beacon: BeaconRequest, for call: GatewayCall, from index: Int? = nil) async throws(RPCError)
        -> GatewayReply
    {
        var pinned: Hash32?
        if case .blobs(let requested, _) = beacon.subject, let number = call[0], number.string != requested {
            pinned = try await hash(ofBlock: number, from: index)
            guard pinned != nil else { return GatewayReply(.failure(.headerNotFound), to: call) }
        }
        let response: RPCClient.Relayed
        let target: String = beacon.target(block: pinned)
        do { response = try await upstreams.client.relay(getting: target, from: index) } catch {
            throw .internalError(error.description)
        }
        let document: JSONValue? = try? JSONParser.parse(response.body)
        let outcome: Result<JSONValue, RPCError>
        if response.status == 200, let document, document["data"] != nil {
            outcome = .success(document)
        } else if response.status >= 400, let message = document?["message"]?.string {
            outcome = .failure(RPCError(code: response.status, message: message))
        } else {
            // The 404 of a server without this API would pass for a slot without a block.
            let message: String = "the upstream has returned HTTP status \(response.status) and no beacon API response"
            outcome = .failure(
                RPCError(code: [429, 503].contains(response.status) ? response.status : 502, message: message))
        }
        return GatewayReply(status: 200, body: call.response(outcome).encoded, retryAfter: response.retryAfter)
    }

    /// Nil if the upstream has no such block.
    private func hash(ofBlock number: JSONValue, from index: Int?) async throws(RPCError) -> Hash32? {
        let request: RawRequest = .init(EthAPI.blockByNumber.name, number, false)
        let block: JSONValue =
            if let index { try await upstreams.result(of: request, from: index) } else {
                try await upstreams.call(request)
            }
        guard !block.isNull else { return nil }
        do { return try hashArgument(block["hash"] ?? .null) } catch {
            throw .internalError("the upstream has returned a block with an invalid hash: \(error)")
        }
    }
}

extension GatewayReply {
    /// Turns the reply to such a call into the response of the beacon API.
    func converted(for beacon: BeaconRequest) -> GatewayReply {
        func refusal(_ error: BeaconError) -> GatewayReply {
            GatewayReply(status: error.code, body: error.json.encoded, retryAfter: retryAfter)
        }
        // The faults of the transport answer in plain text.
        guard let response = responses.first else { return self }
        if let error = response.error {
            let code: Int = error.code > 0 ? error.code : status == 200 ? 502 : status
            return refusal(error == .headerNotFound ? .blockNotFound : BeaconError(code, error.message))
        }
        let document: JSONValue = response["result"] ?? .null
        guard beacon.wantsSSZ else { return GatewayReply(status: 200, body: document.encoded) }
        do {
            let blobs: [Bytes] = try (document["data"] ?? .null).readItems(dataArgument)
            return GatewayReply(status: 200, body: blobs.reduce(into: [], +=), contentType: BeaconRequest.sszType)
        } catch {
            return refusal(BeaconError(502, "the upstream has returned invalid blobs: \(error)"))
        }
    }
}
