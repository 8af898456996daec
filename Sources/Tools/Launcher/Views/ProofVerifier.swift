internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
package import FaultProofs
internal import Incidents
internal import JSON
internal import NodeAPI
package import Primitives
internal import SystemContracts
internal import Validation

/// Verifies fault proofs against the genesis, as `verify-fault` does. The node that passes a proof on may be a culprit.
package actor ProofVerifier {
    private let network: any NetworkView
    private var genesis: Task<Genesis, any Error>?
    /// Most nodes report the same proofs, and each is fetched once.
    private var checks: [Hash32: Task<ProvenFault?, any Error>] = [:]

    private static let checksMax: Int = 8_192

    package init(_ network: any NetworkView) { self.network = network }

    /// What the evidence proves, and how long it took to verify.
    package func fault(provenBy evidence: Bytes) async throws -> (fault: ProvenFault, took: Duration) {
        let loading: Task<Genesis, any Error> = genesis ?? Task { [network] in try await network.loadGenesis() }
        genesis = loading
        if case .failure = await loading.result { genesis = nil }
        let genesis: Genesis = try await loading.value
        let start: ContinuousClock.Instant = .now
        let chain: ChainSpec = try genesis.spec(features: InstalledFeatures.all)
        let fault: ProvenFault = try verify(
            FaultBundle(checking: evidence), genesis: genesis, spec: { _ in chain }, scheme: P256())
        return (fault, .now - start)
    }

    /// The reports of one node, with the texts that their proofs yield.
    ///
    /// - Throws: If a proof is missing or invalid, or shows something else than its report says.
    func verified(_ reports: [FaultReport], from client: RPCClient) async throws(ChainError) -> [FaultReport] {
        // These nodes are this user's own processes, and are asked directly.
        guard network.launched == nil else { return reports }
        var verified: [FaultReport] = []
        for report in reports {
            do {
                guard let fault = try await fault(of: report, from: client) else { continue }
                verified.append(try report.confirmed(by: fault))
            } catch {
                throw .failed(
                    "cannot verify fault \(report.id.short), which \(client.address) has passed on",
                    reason: "\(error.readableDescription). Ask through another node, preferably a ranger")
            }
        }
        return verified
    }

    /// Nil if the node has dropped the proof since it listed it.
    private func fault(of report: FaultReport, from client: RPCClient) async throws -> ProvenFault? {
        let id: Hash32 = report.id
        if case .success(let fault?) = await checks[id]?.result { return fault }
        if checks.count >= Self.checksMax { checks = [:] }
        let check: Task<ProvenFault?, any Error> = Task {
            guard let evidence = try await client.faultWithProof(id)?.evidence else {
                if let position = report.position, try await client.call(RangerAPI.faults(position, 1)).first?.id != id
                {
                    return nil
                }
                throw ChainError.malformed("the node has returned no proof")
            }
            return try await fault(provenBy: evidence).fault
        }
        checks[id] = check
        return try await check.value
    }
}
