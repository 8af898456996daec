import Calls
import Chain
import EVM
import EthereumChain
import Primitives
package import RPCServer
import ToolProfiles
import Validation

// These checks are not chain rules. Validators must keep proposing, so automine and timed blocks skip them.
extension RPCContext {
    /// A fork is exempt, because mining an empty block must not need its origin.
    private var checksRequests: Bool {
        guard case .own(let spec) = profile.rules else { return false }
        return cheatCodes.tool.checksExecutionRequests && spec.rules.hardfork >= .prague && origin == nil
    }

    /// Throws if a request contract fails (EIP-7002, EIP-7251, EIP-8282), or the next block would have a malformed deposit.
    package func checkRequestsOfNextBlock() async throws(RPCError) {
        guard checksRequests else { return }
        let head: Height = chain.headHeight
        for (_, contract) in SystemCallRules().requestContracts(at: profile.fork(of: try self.head().header)) {
            let call: CallRun = try run(CallRequest(from: SystemAddress.caller, to: contract), at: head)
            do throws(CallError) { _ = try call.answer(gas: CallMessage.bySystem(to: contract, []).gas) } catch {
                guard case .failed = error else { throw error.inRPCTerms(limits) }
                throw .internalError(
                    "no block was mined: the call of the request contract \(contract) failed: "
                        + error.inRPCTerms(limits).message)
            }
        }
        // Building the pending block checks its deposits.
        if try account(ExecutionRequests.depositContract, at: head)?.hasCode == true { _ = try await pendingBlock() }
    }

    /// Throws if a log of the deposit contract does not have the layout of EIP-6110.
    func checkDeposits(in pending: LoadedBlock) throws(RPCError) {
        guard checksRequests else { return }
        let receipts: [Receipt] = try pending.receipts()
        do { _ = try ExecutionRequests.deposits(in: receipts, to: ExecutionRequests.depositContract) } catch {
            throw .internalError(
                "a pending transaction logs a malformed deposit: expected \(error.expected), found \(error.found)")
        }
    }
}
