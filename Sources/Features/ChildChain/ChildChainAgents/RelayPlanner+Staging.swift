import ABI
import Chain
import ChainAccess
import ChildChainContracts
import FaultProofs
import NativeCalls
import Primitives

extension RelayPlanner {
    /// The call that refutes with an announced proof, or the next one that stages a large proof for it.
    func nextStep(
        inRefuting proof: FaultProof, judging council: Council, by reporter: Address
    ) async throws(ChainError) -> RelayAction {
        let fault = "chain \(id) sealed invalid block \(proof.height)"
        guard genesis.parentHasStagedProofs, let staged = StagedProof(proof) else {
            let data = RegistryCall.refute(genesis.child, proof, judging: council)
            return RelayAction(
                duty: .refute, call: .registry(data), logLine: "\(fault): the parent chain is rolling it back")
        }
        let key = staged.key(of: reporter)
        let slots = StagingSession.slots(of: reporter, key: key)
        let session = StagingSession(
            words: try await parent.storage(of: SystemAddress.chainRegistry, slots, at: .latest))
        if let step = staged.nextStep(of: reporter, in: session) {
            return RelayAction(duty: .refute, call: .registry(step), logLine: nil)
        }
        let data = RegistryABI.refuteStaged.data((id, genesis.child.rlp, key, staged.tail, council.rlp))
        // This transaction can succeed although the proof is rejected. The next attempt then reverts and is reported.
        return RelayAction(
            duty: .refute, call: .registry(data),
            logLine: "\(fault): the parent chain has received the whole proof")
    }
}
