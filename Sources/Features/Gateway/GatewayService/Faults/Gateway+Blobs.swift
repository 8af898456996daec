import Blobs
import Chain
import Configuration
import Crypto
import EthRPC
import GatewayAgents
import JSON
import Primitives
import RPCServer

extension Gateway {
    /// The error of a node that lacks the blobs in `result`. Nil if the client gets them, or if there are none.
    func withholding(_ result: JSONValue, of call: GatewayCall, by decisions: [FaultDecision]) -> RPCError? {
        guard (result["data"] ?? result).array?.isEmpty != true else { return nil }
        if let decision = strike(.missingBlobs, in: decisions) {
            record(decision, call, "reported the blobs as unavailable")
        } else {
            guard decisions.concern(.lateBlobs) else { return nil }
            // The result is part of the key, because a tag or a number can come to mean another block.
            let key: Hash32 = sha256(JSONValue.array([call[0] ?? .null, result]).encoded)
            let waited: Duration = blobRequests.time(since: key, at: age)
            guard let decision = strike(.lateBlobs, in: decisions, if: { waited < $0.delay }) else { return nil }
            record(decision, call, "reported the blobs as unavailable during their first \(decision.rule.delay.text)")
        }
        let error: RPCError = BlobAbsence.unavailable.error(for: "this request")
        return call.beacon == nil ? error : RPCError(code: BlobAbsence.unavailable.httpStatus, message: error.message)
    }

    /// A second node accepts a blob transaction only with its sidecar, which the encoding from the first node lacks.
    ///
    /// - Parameter call: The eth_sendTransaction that the first node has accepted. A failure here does not undo that.
    func attachingSidecar(of call: GatewayCall, to raw: JSONValue) async -> JSONValue {
        guard var fields = call[0], fields["blobs"]?.array?.isEmpty == false else { return raw }
        do {
            let transaction: Transaction = try .init(sent: dataArgument(raw))
            // The node computes the proofs, which would hold up all clients if the gateway did it.
            if fields["commitments"]?.array?.isEmpty != false {
                let request: JSONValue = fields.setting(["gas": .quantity(transaction.gasLimit)])
                fields = try await upstreams.call(RawRequest("eth_fillTransaction", request))["tx"] ?? .null
            }
            let sidecar: SidecarArgument? = try .init(JSONReader(fields), hashes: transaction.blobVersionedHashes)
            return .string(try transaction.envelope(with: sidecar?.unverified).hex)
        } catch {
            log("cannot give a sidecar to a second node: \((error as? RPCError)?.message ?? "\(error)")")
            return raw
        }
    }
}

/// When each key was first seen. It forgets its older half when it is full.
struct FirstSightings {
    private var (newer, older): ([Hash32: Duration], [Hash32: Duration]) = ([:], [:])

    private static let halfCountMax: Int = 10_000

    /// Zero for a new key.
    mutating func time(since key: Hash32, at now: Duration) -> Duration {
        let first: Duration = newer[key] ?? older[key] ?? now
        if newer.count >= Self.halfCountMax { (newer, older) = ([:], newer) }
        newer[key] = first
        return now - first
    }
}
