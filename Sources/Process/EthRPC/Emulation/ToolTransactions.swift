import Calls
import Chain
import EthereumChain
import JSON
import Primitives
package import RPCServer
import ToolProfiles

// What anvil and Hardhat do differently with calls and transactions.
extension RPCContext {
    /// The transaction in argument 0, which is to be filled in as the caller's tool does.
    package func transactionArgument(_ arguments: Arguments) throws(RPCError) -> CallArgument {
        var argument: CallArgument = try read(arguments, fromFirstAccount: tool(arguments).sendsFromFirstAccount)
        argument.tool = tool(arguments)
        return argument
    }

    func read(_ arguments: Arguments, fromFirstAccount: Bool) throws(RPCError) -> CallArgument {
        try arguments.read(0) { value throws(JSONMismatch) in
            guard fromFirstAccount, let object = value.object, object["from"]?.isNull != false,
                let first = accounts.addresses.first
            else { return try CallArgument(value) }
            return try CallArgument(.object(JSONObject(object.members + [.init("from", .string(first.hex))])))
        }
    }

    /// Throws if the tool would not keep the transaction for a later block.
    func checkAdmission(of sent: SentTransaction, as tool: ToolProfile) async throws(RPCError) {
        func applies(_ refusal: ToolProfile.Refusal) throws(RPCError) -> Bool {
            try refusal == .withAutomine ? miningMode(at: chain.headHeight) == .onDemand : refusal == .always
        }
        if try applies(tool.refusesNonceGap), case let next = try await nextNonce(of: sent.sender),
            sent.transaction.nonce > next
        {
            throw .server(
                "nonce too high: next nonce \(next), tx nonce \(sent.transaction.nonce)",
                cause: .nonceTooHigh(expected: next, found: sent.transaction.nonce))
        }
        if try applies(tool.refusesLowFeeCap), case let fee = try nextBaseFee(after: head().header),
            sent.transaction.maxFeePerGas < fee
        {
            throw TransactionError.feeCapBelowBaseFee(baseFee: fee, feeCap: sent.transaction.maxFeePerGas).inRPCTerms
        }
        if sent.transaction.kind == .blob, try applies(tool.refusesLowFeeCap), case let fee = try nextBlobBaseFee(),
            sent.transaction.maxFeePerBlobGas < fee
        {
            throw TransactionError.blobFeeCap(baseFee: fee, feeCap: sent.transaction.maxFeePerBlobGas).inRPCTerms
        }
    }

    /// Throws if the transaction was mined at once and has failed, and the tool reports that to its sender.
    func checkOutcome(of hash: Hash32, as tool: ToolProfile) throws(RPCError) {
        guard tool.throwsOnFailure, let errors = tool.errors, try miningMode(at: chain.headHeight) == .onDemand,
            let found = try sealed(hash), try !found.receipt().receipt.succeeded
        else { return }
        var replay: BlockReplay = try replay(found.block())
        let failure: CallFailure? = try tracing { () throws(CallError) in try replay.failure(at: found.index) }
        throw errors.translate(failure?.inRPCTerms ?? .server("the transaction has failed"), of: hash)
    }
}
