internal import ChainClient
internal import Configuration
internal import FaultProofs
internal import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
internal import Primitives

/// Returns what the evidence of a fault proves, and how long the check took.
typealias ProofCheck = @Sendable (_ evidence: Bytes) async throws -> (fault: ProvenFault, took: Duration)

/// Takes the proof of each fault that was seen from a node that holds it, and checks it here.
struct ProofReader {
    let network: any NetworkView
    let notebook: LabNotebook
    private let check: ProofCheck

    init(network: any NetworkView, notebook: LabNotebook, check: ProofCheck? = nil) {
        (self.network, self.notebook, self.check) = (
            network, notebook, check ?? ProofVerifier(network).fault(provenBy:)
        )
    }

    /// - Returns: All that was seen by the end, with each fault that was: more may come while others are read.
    func run() async -> Observations {
        var tried: Set<Observations.Flag> = []
        var failures: [(id: Hash32, text: String)] = []
        while true {
            let seen = notebook.observations
            let fetched: Set<Hash32> = Set(seen.proofs.map(\.id))
            func isRead(_ id: Hash32) -> Bool { fetched.contains(id) }
            let unread = seen.flags.filter { !tried.contains($0) && !isRead($0.id) }
            guard let flag = unread.first(where: { !notebook.isResting($0.node) }) else {
                // A failure matters only if no other node has returned the proof.
                let troubles = failures.filter { !isRead($0.id) }.map(\.text)
                guard !troubles.isEmpty else { return seen }
                notebook.tell { for text in troubles { $0.trouble(text) } }
                return notebook.observations
            }
            tried.insert(flag)
            do throws(TestnetError) {
                let proof = try await read(flag)
                notebook.tell { if let proof { $0.tell(proof) } else { $0.droppedProofs.insert(flag.id) } }
            } catch {
                failures.append((flag.id, "cannot read proof \(flag.id.short) from \(flag.node): \(error)"))
            }
        }
    }

    /// The proof must show what the nodes have reported under its id, because a culprit may have passed that on.
    private func verdict(on evidence: Bytes, of id: Hash32) async -> (took: Duration?, refusal: String?) {
        do {
            // Once for the caches, once for the clock.
            _ = try await check(evidence)
            let (fault, took): (ProvenFault, Duration) = try await check(evidence)
            let isAsReported: Bool = notebook.observations.flags.filter { $0.id == id }.allSatisfy {
                ($0.kind, $0.rule, $0.height, $0.block, Set($0.guilty))
                    == (fault.kind.name, fault.rule, fault.height, fault.block, Set(fault.guilty))
            }
            return (took, isAsReported ? nil : "it proves this instead: \(fault.headline)")
        } catch { return (nil, error.readableDescription) }
    }

    /// Nil if the node has dropped the proof, and a later one of the same rule stands in for it.
    private func read(_ flag: Observations.Flag) async throws(TestnetError) -> Observations.Proof? {
        let node = try network.record.node(flag.node)
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            guard let fault = try await client.faultWithProof(flag.id), let evidence = fault.evidence else {
                let isRepeated: Bool = notebook.observations.flags.contains {
                    ($0.rule, $0.guilty) == (flag.rule, flag.guilty) && $0.height > flag.height
                }
                if isRepeated, try await client.call(RangerAPI.status()).droppedFaults > 0 { return nil }
                throw .malformed(node.rpc, reason: "it returned no proof")
            }
            let (took, refusal): (Duration?, String?) = await verdict(on: evidence, of: flag.id)
            return Observations.Proof(
                id: flag.id, byteCount: Int(clamping: fault.proofSize), verifying: took, refusal: refusal)
        } catch {
            throw .unanswered(node: node.name, error)
        }
    }
}
