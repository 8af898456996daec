package import Calls
import EVM
import Primitives
package import RPCServer
import ToolProfiles

/// What can be wrong with a simulation, by the codes of the specification (execution-apis, eth_simulateV1).
private enum SimulationCode: Int {
    case nonceTooLow = -38010
    case nonceTooHigh = -38011
    case baseFee = -38012
    case intrinsicGas = -38013
    case funds = -38014
    case blockGas = -38015
    case blockNumber = -38020
    case blockTimestamp = -38021
    case precompileMovedToItself = -38022
    case initCode = -38025
    case clientLimit = -38026
    /// An error of the machine, in the result of a call.
    case machine = -32015
    /// What geth has no code for.
    case unnamed = -32603

    init(_ reason: CallObstacle.Reason) {
        self =
            switch reason {
            case .nonceTooLow: .nonceTooLow
            case .nonceTooHigh: .nonceTooHigh
            case .nonceMax: .unnamed
            case .tipAboveFeeCap, .feeCapTooLow, .blobFeeCapTooLow: .baseFee
            case .intrinsicGas, .floorGas: .intrinsicGas
            case .funds: .funds
            case .initCodeTooLarge: .initCode
            }
    }
}

extension RPCError {
    private static func simulation(_ code: SimulationCode, _ message: String) -> RPCError {
        RPCError(code: code.rawValue, message: message)
    }

    static func simulation(_ fault: SimulationFault) -> RPCError {
        switch fault {
        case .noBlocks: .invalidParameters("empty input")
        case .tooManyBlocks: .simulation(.clientLimit, "too many blocks")
        case .tooManyCalls(let limit, let found): .simulation(.clientLimit, "too many calls: \(found) > \(limit)")
        case .numbersOutOfOrder(let last, let found):
            .simulation(.blockNumber, "block numbers must be in order: \(found) <= \(last)")
        case .timesOutOfOrder(let last, let found):
            .simulation(.blockTimestamp, "block timestamps must be in order: \(found) <= \(last)")
        case .blockIsFull(let used, let limit):
            .simulation(.blockGas, "block gas limit reached: \(used) >= \(limit)")
        case .gasIsSpent(let limit):
            .simulation(.clientLimit, "RPC gas cap exhausted: \(limit) for all calls together")
        case .requestContractFailed(let address, let failure):
            .simulation(.unnamed, "the call of the request contract \(address) failed: \(failure.inRPCTerms.message)")
        case .precompileMovedToItself(let address):
            .simulation(.precompileMovedToItself, "precompile \(address) cannot be moved to its own address")
        case .difficultyAfterMerge(let number):
            .invalidParameters("block \(number): the difficulty cannot be overridden after the merge")
        case .obstacle(let obstacle, let gas): .simulation(SimulationCode(obstacle.reason), obstacle.told(gas: gas))
        }
    }

    /// Why one call of a simulation failed, in its result.
    package static func simulated(_ failure: CallFailure, as conventions: SimulationConventions) -> RPCError {
        let error: RPCError = failure.inRPCTerms
        switch (failure, conventions) {
        case (.reverted, .geth): return error
        case (.reverted, .anvil): return ToolProfile.anvil.errors?.translate(error) ?? error
        case (.halted, .geth): return .simulation(.machine, error.message)
        case (.halted(.outOfGas, _), .anvil): return .simulation(.machine, Halt.outOfGas.gethMessage(nil))
        case (.halted, .anvil): return .simulation(.machine, "vm execution error: \(error.message)")
        }
    }
}
