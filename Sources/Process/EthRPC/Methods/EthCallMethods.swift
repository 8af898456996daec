package import Calls
import Chain
import EVM
import EthereumChain
package import JSON
import NodeAPI
package import Primitives
package import RPCServer
package import ToolProfiles
import Validation

/// Of eth_call and its like.
package let callParameters: [Parameter] = EthAPI.call.description.parameters

/// eth_call, eth_estimateGas and eth_createAccessList: what a transaction would do in a block, without sending it.
package func ethCallMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.call.description,
            .asking { arguments, writer throws(RPCError) in
                writer.hex(try await context.at(arguments.blockOrHash(1)).call(arguments))
            }),
        RPCMethod(
            EthAPI.estimateGas.description,
            .asking { arguments, writer throws(RPCError) in
                let block: BlockReference = try context.estimationBlock(arguments)
                if block == .pending, let gas = try await context.transferGas(arguments) { return writer.quantity(gas) }
                let context = try await context.at(block)
                if let gas = try context.klaytnEstimate(arguments) { return writer.quantity(gas) }
                writer.quantity(try context.estimate(context.run(arguments), as: context.tool(arguments)))
            }),
        RPCMethod(
            EthMethod.eth_createAccessList,
            "Returns an access list for a transaction and the gas used with it (EIP-2930).",
            Array(callParameters.prefix(3)), result: "object: accessList, gasUsed, error if it fails",
            .asking { arguments, writer throws(RPCError) in
                let context = try await context.at(arguments.blockOrHash(1))
                let run: CallRun = try context.listingRun(arguments)
                let gas: Gas = try context.gas(of: run, as: context.tool(arguments))
                let listing = AccessListing(run, gas: gas, runsMax: context.limits.accessListRoundsMax)
                writer.accessListing(
                    try answering(context.limits, "failed to apply transaction: ") { () throws(CallError) in
                        try listing.find()
                    })
            }),
    ]
}

/// Words failures like the others, but for a call that cannot begin: geth says then what gas it was given.
private func answering<Answer>(
    _ limits: RPCLimits, _ beginning: String, _ body: () throws(CallError) -> Answer
) throws(RPCError) -> Answer {
    do {
        return try body()
    } catch {
        if case .obstacle(let obstacle, let gas) = error {
            throw .server(beginning + obstacle.told(gas: gas), cause: error.cause)
        }
        throw error.inRPCTerms(limits)
    }
}

extension ToolProfile {
    /// Whose simulations and state overrides the node follows. Hardhat has no eth_simulateV1.
    package var simulationConventions: SimulationConventions { tool == .anvil ? .anvil : .geth }
}

extension CallRun {
    /// The gas limit that the caller names, or all that a call may have.
    package func gas(atMost limit: Gas) -> Gas { min(request.gas ?? .max, limit) }

    /// The same call with the tool's default fee cap and its limit on execution gas.
    package func following(_ tool: ToolProfile) -> CallRun {
        var run: CallRun = tool.capsCallExecution ? asTransaction : self
        if let baseFees = tool.baseFeesInCallFeeCap { run.deriveFeeCap(baseFees: baseFees) }
        return run
    }
}

extension RPCContext {
    /// The default is the pending block, as in anvil, so that an estimate sees the time of the next block.
    /// Other clients' chains keep geth's default.
    fileprivate func estimationBlock(_ arguments: Arguments) throws(RPCError) -> BlockReference {
        if case .own = profile.rules, arguments[1] == nil { return .pending }
        return try arguments.blockOrHash(1)
    }

    /// What the call of argument 0 returns.
    ///
    /// - Parameter lendsFee: Whether the sender needs no balance for the gas.
    package func call(_ arguments: Arguments, lendsFee: Bool = false) throws(RPCError) -> Bytes {
        var call = try run(arguments)
        let gas: Gas = try gas(of: call, as: lendsFee ? .geth : tool(arguments))
        defer { observe(call, gas: gas) }
        return try answering(limits, "") { () throws(CallError) in
            if lendsFee { try call.lendFee(for: gas) }
            return try call.answer(gas: gas)
        }
    }

    /// The call of argument 0 on the state of argument 1, with what arguments 2 and 3 suppose.
    fileprivate func run(_ arguments: Arguments) throws(RPCError) -> CallRun {
        let tool: ToolProfile = tool(arguments)
        let request: CallRequest = try read(arguments, fromFirstAccount: tool.callsFromFirstAccount).request
        if tool.refusesBlobFeeWithoutBlobs, arguments[0]?["maxFeePerBlobGas"]?.isNull == false,
            request.content.blobVersionedHashes.isEmpty
        {
            throw .invalidParameters("maxFeePerBlobGas specified without blobVersionedHashes")
        }
        var call: CallRun = try run(request, arguments)
        if tool.skipsCallChecks, arguments[0]?["from"]?.isNull != false {
            let gas: Gas = gasCap(of: call)
            try answering(limits) { () throws(CallError) in try call.lendValue(andFeeFor: gas) }
        }
        return call
    }

    /// The same for eth_createAccessList.
    fileprivate func listingRun(_ arguments: Arguments) throws(RPCError) -> CallRun {
        let call: CallRun = try run(arguments)
        guard tool(arguments).listsAccessAtBaseFee, call.request.content.maxFeePerGas.isZero,
            !call.header.baseFee.isZero
        else { return call }
        var priced: CallRun = try run(call.request.offering(cap: call.header.baseFee, tip: 0), arguments)
        let (gas, hasSender): (Gas, Bool) = (
            call.gas(atMost: gasCap(of: call)), arguments[0]?["from"]?.isNull == false
        )
        try answering(limits) { () throws(CallError) in
            if hasSender { try priced.lendFee(for: gas) } else { try priced.lendValue(andFeeFor: gas) }
        }
        return priced
    }

    private func gasCap(of run: CallRun) -> Gas { limits.callGasMax(inBlockOf: run.header.gasLimit) }

    /// The gas cap of calls in the block above `height`.
    package func gasCap(above height: Height) throws(RPCError) -> Gas {
        guard limits.blockCallGasMax != nil, let parent = try blocks.block(at: height)?.header else {
            return limits.callGasMax
        }
        return limits.callGasMax(inBlockOf: try nextGasLimit(after: parent))
    }

    /// The gas limit of a call.
    package func gas(of run: CallRun, as tool: ToolProfile) throws(RPCError) -> Gas {
        let gas: Gas = run.gas(atMost: gasCap(of: run))
        guard tool.limitsCallsToBalance, run.request.gas == nil else { return gas }
        return try answering(limits) { () throws(CallError) in try run.limitedToBalance(gas) }
    }

    /// Another call, with the block and the overrides of `arguments`.
    package func run(_ call: CallRequest, _ arguments: Arguments) throws(RPCError) -> CallRun {
        let height = try stateHeight(arguments.blockOrHash(1))
        let overrides = try arguments.readOptional(2, StateOverrides.init) ?? .none
        let block = try (arguments.readOptional(3, BlockOverrides.init) ?? .none).checkedForCall()
        let tool: ToolProfile = tool(arguments)
        return try run(call, at: height, supposing: overrides.following(tool.simulationConventions), block: block)
            .following(tool)
    }

    package func run(
        _ request: CallRequest, at height: Height, supposing overrides: StateOverrides = .none,
        block: BlockOverrides = .none
    ) throws(RPCError) -> CallRun {
        let profile = try profile(at: height)
        return try answering(limits) { () throws(CallError) in
            try CallRun(
                request, at: height, supposing: overrides, block: block, on: chain, under: profile,
                within: .after(limits.callTimeout))
        }
    }

    /// The least gas limit with which the call succeeds.
    package func estimate(_ run: CallRun, as tool: ToolProfile = .geth) throws(RPCError) -> Gas {
        try answering(limits) { () throws(CallError) in try gasEstimate(run, isExact: tool.estimatesExactly).find() }
    }

    func gasEstimate(_ run: CallRun, isExact: Bool = false) -> GasEstimate {
        GasEstimate(
            run, gasMax: min(gasCap(of: run), profile.policy(of: run.header).gasMax ?? .max), isExact: isExact)
    }
}

extension JSONWriter {
    fileprivate mutating func accessListing(_ listing: AccessListing.Result) {
        beginObject()
        accessList(listing.accessList)
        if let failure = listing.failure {
            name("error")
            // Without the reason of a revert, which geth does not tell here.
            if case .reverted = failure { string("execution reverted") } else { string(failure.inRPCTerms.message) }
        }
        name("gasUsed")
        quantity(listing.gasUsed)
        endObject()
    }
}
