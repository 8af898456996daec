import ABI
import EVM
import NativeCalls
import Primitives

// What the `stagedProofs` amendment adds.
extension Rangers {
    var amendedEvents: [ABIEvent] { rules.hasStagedProofs ? [ProofStaging.rejected.declaration] : [] }

    func stagingFunctions<State: StateReader>() -> [SystemFunction<State>] {
        guard rules.hasStagedProofs else { return [] }
        return SystemCall<State>.stagingFunctions() + [SystemFunction(RangersABI.claimStaged, body: claimStaged)]
    }

    private func claimStaged<State: StateReader>(
        _ call: inout SystemCall<State>, key: Hash32, tail: Bytes, council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.withStagedProof(key, tail: tail, on: context) { (call, proof) throws(NativeFailure<State.Failure>) in
            try claim(&call, with: proof, council: council)
        }
    }
}
