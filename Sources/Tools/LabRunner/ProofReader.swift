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

    /// More faults may come while others are read, and a repeating one can bring them faster than they are checked.
    private static let passesMax: Int = 3

    /// - Returns: All that was seen by the start of the last pass, with the proof of each of those faults.
    func run() async -> Observations {
        var seen: Observations = notebook.observations
        var fetched: Set<Hash32> = Set(seen.proofs.map(\.id))
        var tried: Set<ObservedFault> = []
        var failures: [(id: Hash32, text: String)] = []
        for _ in 0..<Self.passesMax {
            seen = notebook.observations
            for observed in seen.faults where !fetched.contains(observed.report.id) {
                let report: FaultReport = observed.report
                guard !notebook.isResting(report.holder), tried.insert(observed).inserted else { continue }
                do throws(TestnetError) {
                    let proof: ProofCheck? = try await read(report)
                    if proof != nil { fetched.insert(report.id) }
                    tell(&seen) { if let proof { $0.tell(proof) } else { $0.droppedProofs.insert(report.id) } }
                } catch {
                    failures.append((report.id, "cannot read proof \(report.id.short) from \(report.holder): \(error)"))
                }
            }
        }
        // A failure matters only if no other node has returned the proof.
        for failure in failures where !fetched.contains(failure.id) { tell(&seen) { $0.trouble(failure.text) } }
        return seen
    }

    /// Changes the notebook, and the copy of it that is being checked.
    private func tell(_ seen: inout Observations, _ change: (inout Observations) -> Void) {
        notebook.tell(change)
        change(&seen)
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
