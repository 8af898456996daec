import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import Primitives
import RPCServer
import ToolProfiles
import Validation

// Prepares calls and signed transactions that are in no block for tracing.
extension RPCContext {
    /// The state after a block, for one request's messages to run on.
    func tracedState(at height: Height) -> CallState {
        CallState(chain, at: height, within: .after(limits.callTimeout))
    }

    /// The message of a call in the block at `height`, if it can begin on `state`. The overrides are applied to `state`.
    func tracedMessage(
        _ request: CallRequest, at height: Height, on state: CallState, as tool: ToolProfile,
        supposing overrides: StateOverrides = .none, block: BlockOverrides = .none
    ) throws(RPCError) -> TracedMessage {
        let profile: ChainProfile = try profile(at: height)
        let overrides: StateOverrides = overrides.following(tool.simulationConventions)
        let run: CallRun = try answering(limits) { () throws(CallError) in
            try CallRun(
                request, at: height, supposing: overrides, block: block, on: chain, under: profile,
                within: .after(limits.callTimeout), continuing: state
            ).following(tool)
        }
        let gas: Gas = try gas(of: run, as: tool)
        let obstacle: CallObstacle? = try answering(limits) { () throws(CallError) in try run.obstacle(gas: gas) }
        if let obstacle { throw .server("tracing failed: \(obstacle.gethMessage)", cause: obstacle.reason.cause) }
        return run.message(gas: gas)
    }

    /// The message of a signed transaction, if it is valid on the state after the block at `height`.
    func tracedMessage(signed envelope: Bytes, at height: Height) throws(RPCError) -> TracedMessage {
        guard let header = try blocks.block(at: height)?.header else { throw .headerNotFound }
        let profile: ChainProfile = try profile(at: height)
        let (transaction, sender): (Transaction, Address)
        do throws(TransactionError) {
            transaction = try profile.pooledTransaction(envelope)
            try profile.check(transaction, after: header)
            sender = try self.sender(of: transaction)
        } catch {
            throw error.inRPCTerms
        }
        let gasMax: Gas = try gasCap(above: height)
        guard transaction.gasLimit <= gasMax else {
            throw .invalidArgument(0, "the gas limit is above \(gasMax.grouped) (callGasMax)")
        }
        let account: Account? = try account(sender, at: height)
        // anvil applies EIP-3607 here, although it mines such transactions.
        if case let code = try code(of: account), !code.isEmpty, !isDelegation(code) {
            throw RPCError(code: -32003, message: "sender not an eoa")
        }
        return try tracing { () throws(CallError) in
            try TracedMessage(signed: transaction, from: sender, account, in: header, under: profile)
        }
    }
}
