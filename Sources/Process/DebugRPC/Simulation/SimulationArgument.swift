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
        let object = try objectArgument(argument)
        request = SimulationRequest(
            try elements(object, "blockStateCalls", SimulationRequest.BlockRequest.init),
            tracesTransfers: try member(object, "traceTransfers", booleanArgument) ?? false,
            isValidated: try member(object, "validation", booleanArgument) ?? false)
        showsTransactions = try member(object, "returnFullTransactions", booleanArgument) ?? false
    }
}

extension SimulationRequest.BlockRequest {
    fileprivate init(_ value: JSONValue) throws(JSONMismatch) {
        let object = try objectArgument(value)
        self.init(
            overrides: try member(object, "blockOverrides", BlockOverrides.init) ?? .none,
            stateOverrides: try member(object, "stateOverrides", StateOverrides.init) ?? .none,
            calls: try elements(object, "calls", CallRequest.init))
    }
}

extension SimulationLimits {
    init(_ limits: RPCLimits) {
        self.init(
            gasMax: limits.callGasMax, blocksMax: limits.simulatedBlocksMax, callsMax: limits.simulatedCallsMax)
    }
}
