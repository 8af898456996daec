internal import ChainClient
internal import Configuration
internal import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
public import Primitives

/// Checks the evidence of a fault against a genesis file, with nothing else.
///
/// - Returns: How long the check took, and why the proof shows nothing, or nil.
public typealias ProofCheck =
    @Sendable (_ evidence: Bytes, _ genesisPath: String) -> (took: Duration, refusal: String?)

/// Takes the proof of each fault that was seen from a node that holds it, and checks it here.
struct ProofReader {
    let network: LocalNetwork
    let notebook: LabNotebook
    let check: ProofCheck

    /// - Returns: All that was seen by the end, with each fault that was: more may come while others are read.
    func run() async -> Observations {
        var tried: Set<Observations.Flag> = []
        var failures: [(id: Hash32, text: String)] = []
        while true {
            let seen = notebook.observations
            func isRead(_ id: Hash32) -> Bool { seen.proofs.contains { $0.id == id } }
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
                notebook.tell { $0.tell(proof) }
            } catch {
                failures.append((flag.id, "cannot read proof \(flag.id.short) from \(flag.node): \(error)"))
            }
        }
    }

    private func read(_ flag: Observations.Flag) async throws(TestnetError) -> Observations.Proof {
        let node = try network.record.node(flag.node)
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            guard let fault = try await client.call(RangerAPI.fault(flag.id)), let evidence = fault.evidenceFile else {
                throw .malformed(node.rpc, reason: "it returned no proof")
            }
            // Once for the caches, once for the clock.
            _ = check(evidence, network.folder.genesisPath)
            let (took, refusal) = check(evidence, network.folder.genesisPath)
            return Observations.Proof(
                id: flag.id, byteCount: Int(clamping: fault.proofSize), verifying: took, refusal: refusal)
        } catch {
            throw .unanswered(node: node.name, error)
        }
    }
}
