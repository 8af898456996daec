import Blobs
package import Calls
package import Chain
import Crypto
import EVM
import EthereumChain
package import JSON
import NodeAPI
package import Primitives
package import RPCServer
import ToolProfiles
import Validation

/// What a caller left open of a transaction, named as a wallet would name it before it signs.
extension RPCContext {
    /// The next nonce, fees that a few full blocks do not outbid, the gas that it needs where all has run that waits;
    /// as geth does it.
    package func filled(_ argument: CallArgument) async throws(RPCError) -> Transaction.Content {
        let request: CallRequest = try argument.requestToSend()
        let header = try head().header
        let fees = try fees(for: request, after: header, as: argument.tool)
        // Its gas is that of a transaction which offers what this one will.
        let priced = request.offering(cap: fees.cap, tip: fees.tip)
        var content = try answering(limits) { () throws(CallError) in
            try priced.content(on: profile.chainID, takingBlobs: profile.blobGasMax(at: header.timestamp) > 0)
        }
        guard content.to != nil || !content.data.isEmpty || argument.tool.defaultGas == .estimateOrBlockLimit else {
            throw .server("contract creation without any data provided")
        }
        if content.kind == .blob, content.maxFeePerBlobGas.isZero {
            content.maxFeePerBlobGas = profile.blobBaseFee(after: header, at: header.timestamp) &* 2
        }
        content.kind = request.kind(
            unpriced: !isBeforeLondon ? .dynamicFee : content.accessList.isEmpty ? .legacy : .accessList)
        if request.nonce == nil { content.nonce = try await nextNonce(of: request.from) }
        if request.gas == nil { content.gasLimit = try await gas(for: priced, after: header, as: argument.tool) }
        content.gasLimit = try grantedGas(
            content.gasLimit, after: header, as: request.gas == nil ? .geth : argument.tool)
        return content
    }

    /// Tools that ask for a whole block's gas mean as much as they can get. A limit that `tool` would refuse is kept.
    private func grantedGas(_ gas: Gas, after header: EthereumHeader, as tool: ToolProfile) throws(RPCError) -> Gas {
        guard case .own(let chain) = profile.rules, gas > chain.rules.transactionGasMax else { return gas }
        let rules: ChainRules = chain.rules
        // From Amsterdam on, a transaction may have all of a block's gas.
        let cap: Gas =
            try rules.hardfork < .amsterdam
            ? rules.transactionGasMax : min(rules.transactionGasLimitMax, nextGasLimit(after: header))
        guard gas > cap else { return gas }
        // With an economy or a parent chain, the cap of EIP-7825 is not the user's choice.
        let isChosen: Bool =
            cap == TransactionPolicy.ethereum(.osaka).gasMax && cap < chain.genesis.gasLimit && rules.economy == nil
            && rules.parent == nil
        guard tool.refusesExcessGas else { return cap }
        return try gas > nextGasLimit(after: header) || isChosen ? gas : cap
    }

    private func gas(for request: CallRequest, after header: EthereumHeader, as tool: ToolProfile)
        async throws(RPCError)
        -> Gas
    {
        guard tool.defaultGas != .blockLimit else { return try blockGas(after: header) }
        if let gas = try await transferGas(of: request) { return gas }
        let estimate: Result<Gas, CallError> = try await at(.pending).estimateToSend(request, as: tool)
        // The pool may order it before the transactions of other senders. A plain transfer costs the same there.
        if tool.estimatesAheadOfOthers, tool.defaultGas != .estimate, pending.hadCandidates,
            estimate != .success(GasSchedule.transaction) || profile.fork(of: header) >= .amsterdam,
            let ahead = try await pending.view(over: self, ofSender: request.from, below: request.nonce ?? .max),
            case .success(let gas) = try ahead.estimateToSend(request, as: tool)
        {
            if case .success(let behind) = estimate { return max(gas, behind) }
            return gas
        }
        do throws(CallError) { return try estimate.get() } catch {
            switch error {
            case .valueAboveBalance
            where tool.defaultGas == .estimateOrBlockLimit && request.content.to != nil && request.content.data.isEmpty
                && request.content.accessList.isEmpty && request.content.authorizations.isEmpty:
                return GasSchedule.transaction
            case .failed, .gasAboveAllowance, .valueAboveBalance:
                guard tool.defaultGas == .estimateOrBlockLimit else { break }
                // The pool or the receipt then reports the failure.
                return try blockGas(after: header)
            default: break
            }
            throw error.inRPCTerms(limits)
        }
    }

    /// The estimate on the head of this context. Fees that only the pool refuses are left out.
    private func estimateToSend(_ request: CallRequest, as tool: ToolProfile) throws(RPCError) -> Result<Gas, CallError>
    {
        var call: CallRun = try run(request, at: chain.headHeight)
        if tool.signsAsRequested,
            request.content.maxFeePerGas < max(request.content.maxPriorityFeePerGas, call.header.baseFee)
        {
            call = try run(request.offering(cap: 0, tip: 0), at: chain.headHeight)
        }
        do throws(CallError) { return .success(try gasEstimate(call).find()) } catch { return .failure(error) }
    }

    /// The gas limit of the next block, unless that is too high to pay for or to run out of.
    private func blockGas(after header: EthereumHeader) throws(RPCError) -> Gas {
        let gasLimit: Gas = try nextGasLimit(after: header)
        return min(gasLimit, limits.callGasMax(inBlockOf: gasLimit))
    }

    /// The nonce after all that the account has sealed and waiting.
    package func nextNonce(of address: Address) async throws(RPCError) -> UInt64 {
        // In this order: what the pool has let go by then can be read from the chain.
        let waiting = await node.pendingNonce(of: address) ?? 0
        return max(waiting, try account(address, at: chain.headHeight)?.nonce ?? 0)
    }

    /// Peb per gas: the tip that is usual, and a cap that two base fees fit under, where none are named.
    private func fees(
        for request: CallRequest, after header: EthereumHeader, as tool: ToolProfile
    ) throws(RPCError) -> (cap: UInt256, tip: UInt256) {
        var baseFee: UInt256 = try overridden(above: header.number).baseFee ?? header.baseFee
        var isFree: Bool = false
        if case .own = profile.rules {
            let next: UInt256 = try nextBaseFee(after: header)
            // A vote can raise the fee by more than the margin covers.
            if next > baseFee &* 2 || tool.pricesForNextBlock { baseFee = next }
            isFree = next.isZero
        }
        let allowsZero: Bool = isFree || tool.signsAsRequested
        if let price = request.gasPrice {
            guard allowsZero || !price.isZero else { throw .server("gasPrice must be non-zero after london fork") }
            return (price, price)
        }
        if let cap = request.maxFeePerGas, cap.isZero, !allowsZero { throw .server("maxFeePerGas must be non-zero") }
        guard let tip = request.maxPriorityFeePerGas else {
            var usual: UInt256 = try isBeforeLondon ? gasPrice(as: tool) : suggestedTip(as: tool)
            // Without a base fee, a sender needs no balance for a tip that it has not asked for.
            if isFree, tool.suggestedTip != nil {
                let balance: UInt256 = try account(request.from, at: chain.headHeight)?.balance ?? 0
                let spare: UInt256 = balance - min(balance, request.content.value)
                let blockLimit: UInt64 = try blockGas(after: header)
                if spare / UInt256(max(1, request.gas ?? blockLimit)) < usual { usual = 0 }
            }
            let reserve: UInt256 = tool.pricesForNextBlock ? baseFee : baseFee &* 2
            // A tip that nobody named does not make a request wrong.
            return request.maxFeePerGas.map { ($0, min($0, usual)) } ?? (reserve &+ usual, usual)
        }
        let sum = (tool.pricesForNextBlock ? baseFee : baseFee &* 2).addingReportingOverflow(tip)
        guard !sum.overflow else { throw .server("max priority fee per gas is too high") }
        let floor: UInt256 = try tool.pricesForNextBlock ? gasPrice(as: tool) : 0
        let cap: UInt256 = request.maxFeePerGas ?? max(sum.partialValue, floor)
        guard cap >= tip || tool.signsAsRequested else {
            throw .server("maxFeePerGas (\(cap.quantity)) < maxPriorityFeePerGas (\(tip.quantity))")
        }
        return (cap, tip)
    }
}

extension RPCContext {
    /// Writes the result of eth_fillTransaction: the unsigned encoding and the fields, both with the sidecar.
    package func fillTransaction(_ argument: CallArgument, _ writer: inout JSONWriter) async throws(RPCError) {
        let sidecar: BlobSidecar? = try verifiedSidecar(of: argument)
        let filled: UnsignedTransaction = .init(try await filled(argument))
        writer.beginObject()
        writer.name("raw")
        writer.hex(
            sidecar == nil
                ? filled.envelope
                : try Transaction(filled.content, signature: .init(r: 0, s: 0, yParity: false)).envelope(with: sidecar))
        writer.name("tx")
        writer.object { writer in
            if argument.tool.fillsWithSender {
                writer.place(of: filled.content, sender: argument.request.from, in: nil, at: nil)
            }
            writer.members(of: filled.content, hash: filled.hash, nil)
            if let sidecar { writer.members(of: sidecar, namingCellProofs: argument.tool.tool == .anvil) }
        }
        writer.endObject()
    }
}

extension CallArgument {
    /// Throws if an Ethereum transaction could not say all of it.
    package func requestToSend() throws(RPCError) -> CallRequest {
        if isKlaytns {
            throw .server(
                "transaction type not supported: Klaytn transaction types and the fields feePayer, feeRatio and key "
                    + "require typeInt, a klay_ method, and a chain that was created with Klaytn transactions enabled")
        }
        if isAmbiguous {
            throw .server(
                "both \"data\" and \"input\" are set and not equal. Please use \"input\" to pass transaction call data")
        }
        if !request.content.authorizations.isEmpty, !request.content.blobVersionedHashes.isEmpty {
            throw .server("a transaction cannot have both blobs and an authorizationList")
        }
        return request
    }
}
