import ABI
import Calls
import Chain
import EVM
import EconomyContracts
import NativeCalls
import Primitives
import Validation

extension StakingAgent {
    /// The next call for a proof whose hash is committed: the claim, or an earlier step that stages a large proof.
    func nextCall<Ledger: LedgerReader>(
        for find: ClaimableFind, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (call: AgentCall, isClaim: Bool) {
        guard let staged = find.staged, sandbox.chain.rules.hasStagedProofs else {
            return (.claim(find.proof, council: find.council), true)
        }
        let (contract, key) = (SystemAddress.rangers, staged.key(of: address))
        var words: [UInt256] = []
        for slot in StagingSession.slots(of: address, key: key) {
            words.append(try sandbox.ledger.storage(contract, slot))
        }
        let step = staged.nextStep(of: address, in: StagingSession(words: words))
        let data = step ?? RangersABI.claimStaged.data((key, staged.tail, find.council))
        return (AgentCall(contract: contract, data: data), step == nil)
    }
}
