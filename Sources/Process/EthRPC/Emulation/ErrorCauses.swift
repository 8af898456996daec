package import Calls
package import Chain
import EVM
import JSON
import Primitives
package import RPCServer
package import ToolProfiles

// The cause of each of our errors. It is nil where all tools keep geth's wording.

extension RPCError {
    /// An error in geth's default code, which a tool's dialect rewords by its cause.
    package static func server(_ message: String, cause: ErrorCause?) -> RPCError {
        RPCError(code: serverCode, message: message, cause: cause)
    }

    /// A revert that a fork relays from its origin has no cause, but its code and data identify it.
    package var toolCause: ErrorCause? {
        if let known = cause as? ErrorCause { return known }
        guard code == Self.revertedCode, let output = data?.string.flatMap(Bytes.init(hexText:)) else { return nil }
        return .reverted(output)
    }
}

extension TransactionRefusal {
    package var inRPCTerms: RPCError { .server(message, cause: cause) }
}

extension TransactionError {
    package var inRPCTerms: RPCError { .server(gethMessage, cause: cause) }

    /// The same, but it names the cap on execution gas if no gas limit would be enough.
    func inRPCTerms(executionGasMax: Gas?) -> RPCError {
        guard let cap = executionGasMax else { return inRPCTerms }
        let reason: String = "but execution gas is capped at \(cap) for any gas limit"
        switch self {
        case .intrinsicGas(let required, _) where required > cap:
            return .server("intrinsic gas too low: minimum needed \(required), \(reason)", cause: cause)
        case .floorGas(let required, _) where required > cap:
            return .server("insufficient gas for floor data gas cost: minimum needed \(required), \(reason)")
        default: return inRPCTerms
        }
    }

    fileprivate var cause: ErrorCause? {
        switch self {
        case .wrongChain(let expected, _): .wrongChain(expected: expected)
        case .gasLimitTooHigh(let limit, let found): .aboveTransactionGasLimit(limit: limit, found: found)
        case .initCodeTooLarge: .initCodeTooLarge
        case .intrinsicGas(let required, let limit): .intrinsicGas(required: required, limit: limit)
        case .floorGas(let required, let limit): .floorGas(required: required, limit: limit)
        case .tipAboveFeeCap(let tip, let feeCap): .tipAboveFeeCap(tip: tip, feeCap: feeCap)
        case .feeCapBelowBaseFee(let baseFee, let feeCap): .feeCapBelowBaseFee(baseFee: baseFee, feeCap: feeCap)
        case .aboveBlockGasLimit(let limit, _): .aboveBlockGasLimit(limit: limit)
        case .blobFeeCap: .blobFeeCapTooLow
        case .blobCount(let limit, let found): .blobCount(limit: limit, found: found)
        case .empty: .emptyTransaction
        case .encoding, .unknownKind: .undecodableTransaction
        case .kindNotAllowed(.accessList): .typeTooNew(eip: 2930, hardfork: "berlin")
        case .kindNotAllowed(.dynamicFee): .typeTooNew(eip: 1559, hardfork: "london")
        case .kindNotAllowed(.setCode): .typeTooNew(eip: 7702, hardfork: "prague")
        default: nil
        }
    }
}

extension CallObstacle.Reason {
    package var cause: ErrorCause? {
        switch self {
        case .nonceTooLow(let expected, let found): .nonceTooLow(expected: expected, found: found)
        case .nonceTooHigh(let expected, let found): .nonceTooHigh(expected: expected, found: found)
        case .tipAboveFeeCap(let tip, let feeCap): .tipAboveFeeCap(tip: tip, feeCap: feeCap)
        case .feeCapTooLow(let baseFee, let feeCap): .feeCapBelowBaseFee(baseFee: baseFee, feeCap: feeCap)
        case .funds(let needed, let balance): .insufficientFunds(balance: balance, cost: needed)
        case .initCodeTooLarge: .initCodeTooLarge
        case .intrinsicGas(let required, let limit): .intrinsicGas(required: required, limit: limit)
        case .floorGas(let required, let limit): .floorGas(required: required, limit: limit)
        case .blobFeeCapTooLow: .blobFeeCapTooLow
        case .nonceMax: nil
        }
    }
}

extension CallFailure {
    var cause: ErrorCause? {
        switch self {
        case .reverted(let output): .reverted(output)
        case .halted(.outOfGas, _): .outOfGas
        case .halted(.undefinedOpcode, let point): point?.opcode == 0xfe ? .invalidOpcode : .undefinedOpcode
        case .halted(.invalidJump, _): .invalidJump
        case .halted(.stackUnderflow, _): .stackUnderflow
        case .halted(.codeTooLarge, _): .codeTooLarge
        case .halted(.initCodeTooLarge, _): .initCodeTooLarge
        case .halted(.stackOverflow, _): .stackOverflow
        case .halted(.precompileFailure, _): .precompileFailure
        case .halted: nil
        }
    }
}

extension CallError {
    /// Only for the cases without a code of their own.
    var cause: ErrorCause? {
        switch self {
        case .obstacle(let obstacle, _): obstacle.reason.cause
        case .gasAboveAllowance(let gas): .gasAboveAllowance(gas)
        case .valueAboveBalance: .valueAboveBalance
        case .wrongChain: .requestForOtherChain
        case .unbuildable(_, .malformed(let error)): error.cause
        default: nil
        }
    }
}
