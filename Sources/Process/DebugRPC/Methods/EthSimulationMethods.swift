import Calls
import Chain
package import EthRPC
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_simulateV1 and eth_fillTransaction: what could be sent, and what would come of it.
package func ethSimulationMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_simulateV1, "Simulates blocks of transactions on the state of a block, without sending them.",
            [.required("payload", .simulation), .optional("block", .blockOrHash)],
            result: "array of blocks with calls",
            .asking { arguments, writer throws(RPCError) in try await context.simulate(arguments, &writer) }),
        RPCMethod(
            EthMethod.eth_fillTransaction,
            "Fills in the missing nonce, gas and fees of a transaction and returns it unsigned.",
            [.required("transaction", .call)], result: "object: raw, tx",
            .asking { arguments, writer throws(RPCError) in
                if context.tool(arguments).fillsWithSender {
                    return try await context.fillWithSender(arguments, &writer)
                }
                try await context.fillTransaction(arguments.read(0, CallArgument.init), &writer)
            }),
    ]
}

extension RPCContext {
    fileprivate func fillWithSender(_ arguments: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        var argument: CallArgument = try transactionArgument(arguments)
        // Unlike sending, filling fails if the estimate does.
        argument.tool.defaultGas = .estimate
        try await fillTransaction(argument, &writer)
    }

    fileprivate func simulate(_ arguments: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        // A decoded call is a hundred times as large as `{}`, so the counts are checked first.
        let given: [JSONValue] = arguments[0]?["blockStateCalls"]?.array ?? []
        guard given.count <= limits.simulatedBlocksMax else {
            throw CallError.simulation(.tooManyBlocks).inRPCTerms(limits)
        }
        try checkSimulatedCalls(given.reduce(0) { $0 + ($1["calls"]?.array?.count ?? 0) })
        let simulation: SimulationArgument = try arguments.read(0, SimulationArgument.init)
        let reference: BlockReference = try arguments.blockOrHash(1)
        var request: SimulationRequest = simulation.request
        request.conventions = tool(arguments).simulationConventions
        if request.conventions == .anvil, let seconds = try await blockInterval() {
            request.blockTime = max(seconds, 1)
        }
        if let base = try EarlierBlock(reference, in: self) {
            var payload: JSONValue = try arguments.required(0)
            if request.conventions == .anvil { payload = try scheduled(payload, request, after: base) }
            writer.mayGrow(largeAnswers, "ask the origin")
            return writer.value(try base.result(of: EthMethod.eth_simulateV1.rawValue, [payload, base.selector]))
        }
        let view: RPCContext = tool(arguments).alwaysBuildsPendingState ? try await at(reference) : self
        // Here anvil has geth's error too.
        if case .height(let height) = reference, height > chain.headHeight { throw .headerNotFound }
        let height: Height = try view.stateHeight(reference)
        if request.conventions == .anvil { request.firstBaseFee = try view.overridden(above: height).baseFee }
        let profile: ChainProfile = try view.profile(above: height)
        let gasMax: Gas = try view.gasCap(above: height)
        let blocks: [SimulatedBlock] = try answering(limits) { () throws(CallError) in
            try BlockSimulation(
                request, at: height, on: view.chain, under: profile, within: .after(limits.callTimeout),
                SimulationLimits(limits, gasMax: gasMax)
            ).run()
        }
        writer.beginArray()
        for block in blocks {
            try writer.simulatedBlock(
                block, hydrated: simulation.showsTransactions, under: profile, as: request.conventions)
        }
        writer.endArray()
    }

    /// The timestamp interval, or else the mining interval rounded up to seconds. Nil if neither is set.
    private func blockInterval() async throws(RPCError) -> UInt64? {
        if let seconds = await cheatCodes.overrides?.clock().timestampInterval { return seconds }
        let interval: Duration? =
            switch try miningMode(at: chain.headHeight) {
            case .every(let milliseconds): .milliseconds(milliseconds)
            case .configured: rhythm?.period
            case .onDemand, .byHand: nil
            }
        return interval.map { UInt64($0.components.seconds) + ($0.components.attoseconds > 0 ? 1 : 0) }
    }

    /// The payload with the number and time of every block, so that the origin uses this chain's interval.
    private func scheduled(_ payload: JSONValue, _ request: SimulationRequest, after base: EarlierBlock)
        throws(RPCError) -> JSONValue
    {
        let header: JSONValue = try base.json()
        guard let number = try? header["number"].map(looseQuantity),
            let time = try? header["timestamp"].map(looseQuantity)
        else {
            throw .headerNotFound
        }
        let schedule: [ScheduledBlock] = try answering(limits) { () throws(CallError) in
            try request.schedule(after: number, time, SimulationLimits(limits, gasMax: limits.callGasMax))
        }
        let given: [JSONValue] = payload["blockStateCalls"]?.array ?? []
        let blocks: [JSONValue] = schedule.map { place in
            let block: JSONValue = place.index.flatMap { given.dropFirst($0).first } ?? .object(JSONObject())
            // The dialect has renamed this field, and only anvil's name is known upstream.
            let fields: [JSONObject.Member] = (block["blockOverrides"]?.object?.members ?? []).map {
                JSONObject.Member($0.name == "blockHashes" ? "blockHash" : $0.name, $0.value)
            }
            let overrides: JSONValue = .object(JSONObject(fields)).setting([
                "number": .string(place.number.quantity), "time": .string(place.time.quantity),
            ])
            return block.setting(["blockOverrides": overrides])
        }
        return payload.setting(["blockStateCalls": .array(blocks)])
    }
}
