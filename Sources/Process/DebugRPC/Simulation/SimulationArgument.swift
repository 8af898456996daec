import Calls
import EthRPC
import JSON
import Primitives
import RPCServer

/// The payload of eth_simulateV1.
struct SimulationArgument {
    let request: SimulationRequest
    /// Whether blocks show transactions and not their hashes.
    let showsTransactions: Bool

    init(_ argument: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(argument)
        request = SimulationRequest(
            try object.items("blockStateCalls", SimulationRequest.BlockRequest.init) ?? [],
            tracesTransfers: try object.optional("traceTransfers", .flagArgument) ?? false,
            isValidated: try object.optional("validation", .flagArgument) ?? false)
        showsTransactions = try object.optional("returnFullTransactions", .flagArgument) ?? false
    }
}

extension SimulationRequest.BlockRequest {
    fileprivate init(_ value: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(value)
        self.init(
            overrides: try object.optional("blockOverrides", with: BlockOverrides.init) ?? .none,
            stateOverrides: try object.optional("stateOverrides", with: StateOverrides.init) ?? .none,
            calls: try object.items("calls", CallRequest.init) ?? [])
    }
}

extension SimulationLimits {
    init(_ limits: RPCLimits, gasMax: Gas) {
        self.init(gasMax: gasMax, blocksMax: limits.simulatedBlocksMax, callsMax: limits.simulatedCallsMax)
    }
}
