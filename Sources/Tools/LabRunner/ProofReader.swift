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
            do throws(TestnetError) {
                let proof = try await read(observed)
                notebook.tell { if let proof { $0.tell(proof) } else { $0.droppedProofs.insert(observed.report.id) } }
            } catch {
                failures.append(
                    (
                        observed.report.id,
                        "cannot read proof \(observed.report.id.short) from \(observed.report.holder): \(error)"
                    ))
            }
        }
    }

    /// The proof must show what the nodes have reported under its id, because a culprit may have passed that on.
    private func verdict(on evidence: Bytes, of id: Hash32) async -> (took: Duration?, refusal: String?) {
        do {
            // Once for the caches, once for the clock.
            _ = try await check(evidence)
            let (fault, took): (ProvenFault, Duration) = try await check(evidence)
            for other in notebook.observations.faults where other.report.id == id {
                do { _ = try other.report.confirmed(by: fault) } catch { return (took, error.description) }
            }
            return (took, nil)
        } catch { return (nil, error.readableDescription) }
    }

    /// Nil if the node has dropped the proof, and a later one of the same rule stands in for it.
    private func read(_ observed: ObservedFault) async throws(TestnetError) -> ProofCheck? {
        let node = try network.record.node(observed.report.holder)
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            guard let fault = try await client.faultWithProof(observed.report.id), let evidence = fault.evidence else {
                let isRepeated: Bool = notebook.observations.faults.contains {
                    ($0.report.rule, $0.report.guilty) == (observed.report.rule, observed.report.guilty)
                        && $0.report.height > observed.report.height
                }
                if isRepeated, try await client.call(RangerAPI.status()).droppedFaults > 0 { return nil }
                throw .malformed(node.rpc, reason: "it returned no proof")
            }
            let (took, refusal): (Duration?, String?) = await verdict(on: evidence, of: observed.report.id)
            return ProofCheck(
                of: observed.report, byteCount: Int(clamping: fault.proofSize), verifying: took, refusal: refusal)
        } catch {
            throw .unanswered(node: node.name, error)
        }
    }
}
