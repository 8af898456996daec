import ABI
import Chain
import EVM
import NativeCalls
import Primitives

// What the `stagedProofs` amendment adds.
extension Rangers {
    var amendedEvents: [ABIEvent] { rules.hasStagedProofs ? [ProofStaging.rejected.declaration] : [] }

    func stagingFunctions<State: StateReader>() -> [SystemFunction<State>] {
        guard rules.hasStagedProofs else { return [] }
        return SystemCall<State>.stagingFunctions(on: context) + [
            SystemFunction(RangersABI.claimStaged, body: claimStaged)
        ]
    }

    /// A drill is an empty proposal, which cannot be staged, so no drill excuses this fault.
    private func claimStaged<State: StateReader>(
        _ call: inout SystemCall<State>, key: Hash32, statement: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.withStagedProof(key, statement: statement, on: context) {
            (call, claim) throws(NativeFailure<State.Failure>) in
            _ = try active(call.caller, &call)
            _ = try commitment(to: claim.evidenceID, &call)
            try call.require(claim.chain == genesis.identity, "the statement is about another chain")
            let judged = try council(claim.council.rlp, at: claim.height, inEraOf: claim.recovery, &call)
            let conviction = Conviction(
                rule: try call.verifyStagedProof(), height: claim.height, recovery: claim.recovery,
                guilty: claim.guilty)
            try slash(for: conviction, in: judged, &call)
        }
    }
}
