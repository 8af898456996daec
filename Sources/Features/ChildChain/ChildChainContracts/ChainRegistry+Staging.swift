import ABI
import Chain
import EVM
import NativeCalls
import Primitives

extension ChainRegistry {
    /// The functions of the `stagedProofs` amendment. A session has no effect on a child until its last transaction.
    func stagedRefutation<State: StateReader>() -> [SystemFunction<State>] {
        SystemCall<State>.stagingFunctions(on: context) + [SystemFunction(RegistryABI.refuteStaged, body: refuteStaged)]
    }

    private func refuteStaged<State: StateReader>(
        _ call: inout SystemCall<State>, key: Hash32, statement: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.withStagedProof(key, statement: statement, on: context) {
            (call, claim) throws(NativeFailure<State.Failure>) in
            try call.require(claim.isSealed, "only a sealed block refutes a chain")
            var child = try ChildChain(claim.chain.chainID, &call)
            try requireAnnouncement(of: claim.evidenceID, &call)
            let cast = claim.recovery?.identity(of: claim.chain) ?? claim.chain
            let (judged, good) = try checkpoint(
                below: claim.height, castFor: cast, by: claim.council.rlp, of: child, &call)
            _ = try call.verifyStagedProof()
            try rollBack(&child, claim.chain, to: good, without: claim.guilty, of: judged, &call)
        }
    }
}
