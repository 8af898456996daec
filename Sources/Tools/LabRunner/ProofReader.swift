internal import ChainClient
internal import Configuration
internal import FaultProofs
internal import Incidents
internal import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
internal import Primitives

/// Returns what the evidence of a fault proves, and how long the check took.
typealias EvidenceVerification = @Sendable (_ evidence: Bytes) async throws -> (fault: ProvenFault, took: Duration)

/// Takes the proof of each fault that was seen from a node that holds it, and checks it here.
struct ProofReader {
    let network: any NetworkView
    let notebook: LabNotebook
    private let check: EvidenceVerification

    init(network: any NetworkView, notebook: LabNotebook, check: EvidenceVerification? = nil) {
        (self.network, self.notebook, self.check) = (
            network, notebook, check ?? ProofVerifier(network).fault(provenBy:)
        )
    }

    /// - Returns: All that was seen by the end, with each fault that was: more may come while others are read.
    func run() async -> Observations {
        var tried: Set<ObservedFault> = []
        var failures: [(id: Hash32, text: String)] = []
        while true {
            let seen = notebook.observations
            let fetched: Set<Hash32> = Set(seen.proofs.map(\.id))
            func isRead(_ id: Hash32) -> Bool { fetched.contains(id) }
            let unread = seen.faults.filter { !tried.contains($0) && !isRead($0.report.id) }
            guard let observed = unread.first(where: { !notebook.isResting($0.report.holder) }) else {
                // A failure matters only if no other node has returned the proof.
                let troubles = failures.filter { !isRead($0.id) }.map(\.text)
                guard !troubles.isEmpty else { return seen }
                notebook.tell { for text in troubles { $0.trouble(text) } }
                return notebook.observations
            }
            tried.insert(observed)
            let report: FaultReport = observed.report
            do throws(TestnetError) {
                let proof = try await read(report)
                notebook.tell { if let proof { $0.tell(proof) } else { $0.droppedProofs.insert(report.id) } }
            } catch {
                failures.append((report.id, "cannot read proof \(report.id.short) from \(report.holder): \(error)"))
            }
        }
    }

    /// The proof must show what the node has reported, because a culprit may have passed that on.
    private func verify(_ evidence: Bytes, of report: FaultReport, byteCount: Int) async -> ProofCheck {
        var took: Duration?
        do {
            // Once for the caches, once for the clock.
            _ = try await check(evidence)
            let result: (fault: ProvenFault, took: Duration) = try await check(evidence)
            took = result.took
            let confirmed: FaultReport = try report.confirmed(by: result.fault)
            return ProofCheck(of: confirmed, byteCount: byteCount, verifying: took, refusal: nil)
        } catch {
            return ProofCheck(of: report, byteCount: byteCount, verifying: took, refusal: error.readableDescription)
        }
    }

    /// Nil if the node has dropped the proof, and a later one of the same rule stands in for it.
    private func read(_ report: FaultReport) async throws(TestnetError) -> ProofCheck? {
        let node = try network.record.node(report.holder)
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            guard let served = try await client.faultWithProof(report.id), let evidence = served.evidence else {
                let isRepeated: Bool = notebook.observations.faults.map(\.report).contains {
                    ($0.rule, $0.guilty) == (report.rule, report.guilty) && $0.height > report.height
                }
                if isRepeated, try await client.call(RangerAPI.status()).droppedFaults > 0 { return nil }
                throw .malformed(node.rpc, reason: "it returned no proof")
            }
            return await verify(evidence, of: report, byteCount: Int(clamping: served.proofSize))
        } catch {
            throw .unanswered(node: node.name, error)
        }
    }
}
