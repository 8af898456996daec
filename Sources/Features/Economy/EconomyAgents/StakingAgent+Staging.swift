import ABI
import Calls
import Chain
import EVM
import EconomyContracts
import NativeCalls
import Primitives
import Validation

extension StakingAgent {
    /// The next call for a proof whose hash is committed, with its gas: the claim, or an earlier step that stages a
    /// large proof. Nil if it would fail.
    func nextCall<Ledger: LedgerReader>(
        for find: ClaimableFind, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (order: (AgentCall, Gas), isClaim: Bool)? {
        let (contract, gasMax) = (SystemAddress.rangers, sandbox.transactionGasMax)
        guard let staged = find.staged, staged.isNeeded(gasMax: gasMax) else {
            return try ifPossible(.claim(find.proof.rlp, council: find.council.rlp), in: sandbox).map { ($0, true) }
        }
        var words: [UInt256] = []
        for slot in staged.sessionSlots(of: address) { words.append(try sandbox.ledger.storage(contract, slot)) }
        let step = staged.nextStep(of: address, sessions: words, gasMax: gasMax)
        let call = AgentCall(
            contract: contract, data: step ?? RangersABI.claimStaged.data(staged.lastArguments(of: address)))
        // A verification needs more gas than it uses.
        return try ifPossible(call, in: sandbox).map { _ in ((call, gasMax), step == nil) }
    }
}
