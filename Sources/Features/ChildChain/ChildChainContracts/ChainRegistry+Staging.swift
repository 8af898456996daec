import ABI
import EVM
import NativeCalls
import Primitives

extension ChainRegistry {
    /// The functions of the `stagedProofs` amendment. A session has no effect on a child until its last transaction.
    func stagedRefutation<State: StateReader>() -> [SystemFunction<State>] {
        SystemCall<State>.stagingFunctions() + [SystemFunction(RegistryABI.refuteStaged, body: refuteStaged)]
    }

    private func refuteStaged<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ genesis: Bytes, key: Hash32, tail: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.withStagedProof(key, tail: tail, on: context) { (call, proof) throws(NativeFailure<State.Failure>) in
            try refute(&call, id, genesis, proof, council)
        }
    }
}
