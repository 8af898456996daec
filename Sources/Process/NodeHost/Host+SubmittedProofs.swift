import Chain
import Crypto
import FaultProofs
import Node
import Primitives
import RPCServer
import Ranger
import Validation

extension Host {
    /// Verifies a client's proof, and gives a valid one to the node like that of a peer.
    ///
    /// Clients have as many places as peers, but their own: they cannot be banned, and must not crowd peers out.
    func submit(_ bundle: FaultBundle) async throws(RPCError) -> FaultRecord {
        let (proof, chain, councils): (FaultProof, ChainSpec, ProvenCouncils) = (
            bundle.proof, board.chain, node.councils
        )
        if let other = bundle.genesis?.hash, other != chain.genesis.hash {
            throw .invalidArgument(0, "\(ProofRejection.wrongGenesis(expected: chain.genesis.hash, found: other))")
        }
        if let known = board.fault(proof.id) { return known }
        guard !node.isEarly(proof) else {
            throw .server("this node does not know the council of block \(proof.height) yet; try again")
        }
        guard submittedProofsOpen < FaultDesk.verifyingMax else { throw .busy }
        submittedProofsOpen += 1
        defer { submittedProofsOpen -= 1 }
        let history: CouncilHistory? = node.isJudgeable(proof) || bundle.history.steps.isEmpty ? nil : bundle.history
        let outcome: ProofOutcome? = await crew.result {
            ProofOutcome(of: proof, history: history, on: chain, councils: councils, scheme: P256())
        }
        guard let outcome, !hasStopped else { throw .server("this node is shutting down") }
        switch outcome {
        case .refused(let reason): throw .invalidArgument(0, reason)
        case .proven(let fault):
            guard node.hasHadEra(of: fault) else {
                throw .server(
                    "the proof has a recovery record of era \(fault.era) that this node does not know; if that "
                        + "recovery is under way, try again")
            }
            handle(.verified(proof, from: .rpcClient, outcome))
            return board.fault(proof.id)
                ?? FaultRecord(proof, showing: fault, firstSeenMilliseconds: WallClock.milliseconds)
        }
    }
}
