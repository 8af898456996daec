package import Calls
import Chain
package import EVM
import JSON
import Primitives
package import RPCServer
import Waiting

extension RPCError {
    /// The code of a revert.
    package static let revertedCode = 3
    package static let traceTimeout = server("execution timeout")
}

extension CallFailure {
    /// Code ran into REVERT: the data is what it said, and the text too where that is one of Solidity's two forms. Or
    /// it ended otherwise than it should.
    var inRPCTerms: RPCError {
        switch self {
        case .reverted(let output):
            RPCError(
                code: RPCError.revertedCode,
                message: "execution reverted" + (RevertReason(output).map { ": \($0)" } ?? ""),
                data: .string(output.hex), cause: cause)
        case .halted(let halt, let point): .server(halt.gethMessage(point), cause: cause)
        }
    }
}

extension CallObstacle {
    /// Why, in geth's words.
    package var gethMessage: String {
        let named = "address \(sender)"
        return switch reason {
        case .nonceTooLow(let expected, let found): "nonce too low: \(named), tx: \(found) state: \(expected)"
        case .nonceTooHigh(let expected, let found): "nonce too high: \(named), tx: \(found) state: \(expected)"
        case .nonceMax: "nonce has max value: \(named), nonce: \(UInt64.max)"
        case .tipAboveFeeCap(let tip, let feeCap):
            "max priority fee per gas higher than max fee per gas: \(named), maxPriorityFeePerGas: \(tip), "
                + "maxFeePerGas: \(feeCap)"
        case .feeCapTooLow(let baseFee, let feeCap):
            "max fee per gas less than block base fee: \(named), maxFeePerGas: \(feeCap), baseFee: \(baseFee)"
        case .blobFeeCapTooLow(let blobBaseFee, let feeCap):
            "max fee per blob gas less than block blob gas fee: \(named), blobGasFeeCap: \(feeCap), "
                + "blobBaseFee: \(blobBaseFee)"
        case .funds(let needed, let balance):
            "insufficient funds for gas * price + value: \(named) have \(balance) want \(needed)"
        case .initCodeTooLarge(let bytes, let limit):
            "max initcode size exceeded: code size \(bytes), limit \(limit)"
        case .intrinsicGas(let required, let limit): "intrinsic gas too low: have \(limit), want \(required)"
        case .floorGas(let required, let limit):
            "insufficient gas for floor data gas cost: have \(limit), want \(required)"
        }
    }

    /// As geth tells it of a call that was given `gas`.
    func told(gas: Gas) -> String { "err: \(gethMessage) (supplied gas \(gas))" }
}

extension BuildingObstacle {
    fileprivate var gethMessage: String {
        switch self {
        case .malformed(let error): error.gethMessage
        case .blobs: "blob transactions are not supported"
        case .invalid(let expected, let found): "expected \(expected), found \(found)"
        }
    }
}

extension CallError {
    package func inRPCTerms(_ limits: RPCLimits) -> RPCError {
        switch self {
        case .chain(let error): error.inRPCTerms
        case .outOfTime: .server("execution aborted (timeout = \(limits.callTimeout.goText))")
        case .noBlock: .headerNotFound
        case .failed(let failure): failure.inRPCTerms
        case .simulation(let fault): .simulation(fault)
        default: .server(reason, cause: cause)
        }
    }

    /// The same of a trace.
    package var whileTracing: RPCError {
        switch self {
        case .chain(let error): error.inRPCTerms
        case .outOfTime: .traceTimeout
        case .invalid: .server("tracing failed: \(reason)")
        default: .server(reason, cause: cause)
        }
    }

    /// In geth's words, of what has no code of its own.
    private var reason: String {
        switch self {
        case .nothingBeforeGenesis: "genesis is not traceable"
        case .wrongChain(let expected, let found): "chainId does not match node's (have=\(found), want=\(expected))"
        case .kindNotTaken: "transaction type not supported"
        case .noCreation(.blob): "blob transaction of type create"
        case .noCreation: "EIP-7702 transaction cannot be used to create contract"
        case .blobVersion(let index): "blob \(index) has invalid hash version"
        case .invalid(let expected, let found): "expected \(expected), found \(found)"
        case .obstacle(let obstacle, let gas): "failed with \(gas) gas: \(obstacle.gethMessage)"
        case .noPrecompile(let address): "account \(address) is not a precompile"
        case .taken(let address): "account \(address) is already overridden"
        case .ambiguousStorage(let address): "account \(address) has both 'state' and 'stateDiff'"
        case .gasAboveAllowance(let gas): "gas required exceeds allowance (\(gas))"
        case .valueAboveBalance: "insufficient funds for transfer"
        case .unsettledAccessList(let runs): "the access list did not converge after \(runs.counted("run"))"
        case .unbuildable(let index, let obstacle): "transaction \(index): \(obstacle.gethMessage)"
        case .chain, .outOfTime, .noBlock, .failed, .simulation: "\(self)"
        }
    }
}

/// Runs `body` and words its failure for a caller.
package func answering<Answer>(
    _ limits: RPCLimits, _ body: () throws(CallError) -> Answer
) throws(RPCError) -> Answer {
    do {
        return try body()
    } catch {
        throw error.inRPCTerms(limits)
    }
}

/// The same for a trace.
package func tracing<Answer: ~Copyable>(_ body: () throws(CallError) -> Answer) throws(RPCError) -> Answer {
    do {
        return try body()
    } catch {
        throw error.whileTracing
    }
}

extension TimeLimit {
    /// So long from now; over at once where nobody waits for the answer any more.
    package static func after(_ duration: Duration) -> TimeLimit {
        let end = WorkClock.now + duration
        return TimeLimit { Task.isCancelled || WorkClock.now >= end }
    }
}

extension Halt {
    /// - Parameter point: What halted, where it is known.
    package func gethMessage(_ point: HaltPoint?) -> String {
        switch self {
        case .outOfGas: point.flatMap(gasText) ?? "out of gas"
        case .stackUnderflow:
            "stack underflow" + (point.map(stackText) ?? "")
        case .stackOverflow: "stack limit reached 1024 (1023)"
        case .undefinedOpcode: "invalid opcode: " + (point.map { opcodeText($0.opcode) } ?? "unknown")
        case .invalidJump: "invalid jump destination"
        case .staticViolation: "write protection"
        case .returnDataOutOfBounds: "return data out of bounds"
        case .callDepth: "max call depth exceeded"
        case .insufficientBalance: "insufficient balance for transfer"
        case .addressCollision: "contract address collision"
        case .codeTooLarge: "max code size exceeded"
        case .initCodeTooLarge: "max initcode size exceeded"
        case .codeStartsWithEF: "invalid code: must not begin with 0xef"
        case .nonceOverflow: "nonce uint64 overflow"
        case .precompileFailure: "precompiled contract failed"
        }
    }
}

/// Empty for the opcodes whose operand says how many words they need (EIP-8024).
private func stackText(_ point: HaltPoint) -> String {
    point.stackCountNeeded == 0 ? "" : " (\(point.stackCount) <=> \(point.stackCountNeeded))"
}

private func opcodeText(_ opcode: UInt8) -> String {
    // EIP-141
    opcode == 0xfe ? "INVALID" : Opcode.undefined(opcode)
}

/// What geth says more of a want of gas; nil where it says no more.
private func gasText(_ point: HaltPoint) -> String? {
    if point.isDeposit { return "contract creation code storage out of gas" }
    // EIP-2200: SSTORE wants more gas than the stipend, whatever it costs.
    let isStore = point.opcode == 0x55 && point.stackCount >= 2
    return isStore && point.gas <= 2_300 ? "out of gas: not enough gas for reentrancy sentry" : nil
}
