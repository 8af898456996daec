import Calls
import Chain
import EVM
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles
import Validation

extension RPCContext {
    /// The gas of a plain transfer, if it can be known without building the pending block.
    ///
    /// A transfer runs no code, so while the pool is empty only the next block's rules, base fee and gas limit matter to it.
    /// Nil from Amsterdam on, where transfers have different prices.
    /// Nil for any other request, and for a transfer that fails: the full estimate then finds the result or the error.
    func transferGas(of request: CallRequest) async throws(RPCError) -> Gas? {
        let gas: Gas = GasSchedule.transaction
        guard case .own(let spec) = profile.rules, spec.rules.hardfork < .amsterdam,
            let recipient = request.content.to, request.content.data.isEmpty,
            request.content.kind != .blob, request.gas == nil, !pending.hadCandidates,
            case .changed(let next) = await node.nextBlock(unlessAt: nil, candidatesMax: 1), next.candidates.isEmpty,
            let parent = try block(.height(next.parent))?.header,
            try account(recipient, at: parent.number)?.hasCode != true
        else { return nil }
        let rules: ChainProfile = try profile(above: parent.number)
        let settings: OverriddenSettings = try overridden(above: parent.number)
        guard min(settings.gasLimit ?? rules.gasLimit(after: parent), limits.callGasMax) >= gas else { return nil }
        let block: BlockOverrides = .init(
            number: parent.number + 1, baseFeePerGas: settings.baseFee ?? rules.baseFee(after: parent))
        do throws(CallError) {
            let run: CallRun = try .init(
                request, at: parent.number, block: block, on: chain, under: rules, within: .after(limits.callTimeout))
            _ = try run.answer(gas: gas)
            return gas
        } catch {
            guard case .chain(let cause) = error else { return nil }
            throw cause.inRPCTerms
        }
    }

    /// The same for the arguments of eth_estimateGas.
    func transferGas(_ arguments: Arguments) async throws(RPCError) -> Gas? {
        // Calldata and blobs must not be decoded twice.
        guard arguments[2] == nil, arguments[3] == nil, let object = arguments[0]?.object,
            !object.names("maxFeePerBlobGas"),
            ["data", "input", "blobs", "sidecar"].allSatisfy({ !object.names($0) || object[$0]?.string == "0x" })
        else { return nil }
        let call: CallArgument = try read(arguments, fromFirstAccount: tool(arguments).callsFromFirstAccount)
        return call.isKlaytns ? nil : try await transferGas(of: call.request)
    }
}
