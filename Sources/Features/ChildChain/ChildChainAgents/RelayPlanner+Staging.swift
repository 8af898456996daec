import ABI
import Chain
import ChainAccess
import ChildChainContracts
import FaultProofs
import NativeCalls
import Primitives

extension RelayPlanner {
    /// Nil if the parent takes no staged proofs, or not this one.
    func staged(_ proof: FaultProof, judging council: Council) -> StagedProof? {
        genesis.parentHasStagedProofs
            ? StagedProof(proof, of: genesis.child, judgedBy: council, isOwnChain: false) : nil
    }

    /// The call that refutes with an announced proof, or the next one that stages a large proof for it.
    func nextStep(
        inRefuting proof: FaultProof, staged: StagedProof?, judging council: Council, by reporter: Address
    ) async throws(ChainError) -> RelayAction {
        let fault = "chain \(id) sealed invalid block \(proof.height)"
        // The sender adds a quarter to its estimate.
        let gasMax = min(TransactionSender.gasMax, try await parent.head().gasLimit / 5 * 4)
        guard let staged, staged.isNeeded(gasMax: gasMax) else {
            let data = RegistryCall.refute(genesis.child, proof, judging: council)
            return RelayAction(
                duty: .refute, call: .registry(data), logLine: "\(fault): the parent chain is rolling it back")
        }
        let slots = staged.sessionSlots(of: reporter)
        let words = try await parent.storage(of: SystemAddress.chainRegistry, slots, at: .latest)
        if let step = staged.nextStep(of: reporter, sessions: words, gasMax: gasMax) {
            return RelayAction(duty: .refute, call: .registry(step), logLine: nil)
        }
        let data = RegistryABI.refuteStaged.data(staged.lastArguments(of: reporter))
        // This transaction can succeed although the proof is rejected. The next attempt then reverts and is reported.
        return RelayAction(
            duty: .refute, call: .registry(data),
            logLine: "\(fault): the parent chain has received the whole proof")
    }
}
