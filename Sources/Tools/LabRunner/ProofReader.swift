internal import ChainClient
internal import Configuration
internal import JSON
internal import Lab
internal import Launcher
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
        while true {
            let seen = notebook.observations
            let unread = seen.flags.first { flag in
                !tried.contains(flag) && !seen.proofs.contains { $0.id == flag.id }
            }
            guard let flag = unread else { return seen }
            tried.insert(flag)
            do throws(TestnetError) {
                let proof = try await read(flag)
                notebook.tell { $0.tell(proof) }
            } catch {
                notebook.tell { $0.trouble("cannot read proof \(flag.id.short) from \(flag.node): \(error)") }
            }
        }
    }

    private func read(_ flag: Observations.Flag) async throws(TestnetError) -> Observations.Proof {
        let node = try network.record.node(flag.node)
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            let fault = try await client.call("ranger_getFault", .string(flag.id.hex))
            guard let evidence = fault.evidence, let size = fault["proofSize"]?.unsigned else {
                throw .malformed(node.rpc, reason: "no proof in \(fault.summary)")
            }
            // Once for the caches, once for the clock.
            _ = check(evidence, network.folder.genesisPath)
            let (took, refusal) = check(evidence, network.folder.genesisPath)
            return Observations.Proof(id: flag.id, byteCount: Int(clamping: size), verifying: took, refusal: refusal)
        } catch {
            throw .unanswered(node: node.name, error)
        }
    }
}
