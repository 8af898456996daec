import Chain
import EVM
import EthereumChain
public import Primitives
import Validation

/// Looks for the least gas limit with which a call succeeds: tries, as geth does, so that wallets see its figures.
///
/// A call can use less than it must be given: refunds come at the end, and a caller keeps a 64th of its gas
/// (EIP-150).
public struct GasEstimate {
    let run: CallRun
    /// No try has more.
    let gasMax: Gas
    /// Whether it finds the very least limit, and respects a named limit that is too low for any transaction.
    let isExact: Bool

    public init(_ run: CallRun, gasMax: Gas, isExact: Bool = false) {
        self.run = run.asTransaction
        self.gasMax = gasMax
        self.isExact = isExact
    }

    /// What a call that moves value gives its callee (Yellow Paper, G_callstipend).
    private static let callStipend: Gas = 2_300
    /// The search ends when what is left to search is below this part of the estimate, in thousandths.
    private static let tolerance: Gas = 15

    /// - Throws: `.failed` where it fails with any gas limit.
    public func find() throws(CallError) -> Gas {
        var highest = try ceiling()
        let isTransfer: Bool = try run.isPlainTransfer()
        // From Amsterdam on, the price of a transfer depends on its recipient and its value (EIP-2780).
        let isExact: Bool = self.isExact || isTransfer && run.fork >= .amsterdam
        if isTransfer, run.fork < .amsterdam, highest >= GasSchedule.transaction,
            try attempt(GasSchedule.transaction)?.outcome.succeeded == true
        {
            return GasSchedule.transaction
        }
        guard let result = try attempt(highest) else {
            throw .gasAboveAllowance(highest)
        }
        if !result.outcome.succeeded {
            if result.outcome.status == .halted(.outOfGas) {
                throw .gasAboveAllowance(highest)
            }
            if let failure = try run.failure(of: result, gas: highest) { throw .failed(failure) }
        }
        var lowest = result.outcome.gasUsed - 1
        // Most calls need exactly what they use before refunds, which two more runs confirm.
        for gas in isExact ? [result.outcome.peakGasUsed, result.outcome.peakGasUsed - 1] : []
        where lowest < gas && gas < highest {
            if try succeeds(gas) { highest = gas } else { lowest = gas }
        }
        let likely = (result.outcome.peakGasUsed + Self.callStipend) * 64 / 63
        if likely < highest {
            if try succeeds(likely) { highest = likely } else { lowest = likely }
        }
        while lowest + 1 < highest, isExact || (highest - lowest) * 1_000 >= highest * Self.tolerance {
            // Most calls need little more than they use, so the search starts from below.
            let middle = min((highest + lowest) / 2, lowest * 2)
            if try succeeds(middle) { highest = middle } else { lowest = middle }
        }
        return highest
    }

    /// The most gas to try: what the caller names, what fits a block and a transaction, what the sender can pay.
    private func ceiling() throws(CallError) -> Gas {
        let named = run.request.gas ?? 0
        let isNamed: Bool = named >= (isExact ? 1 : run.fork.transactionGasMin)
        guard let affordable = run.content.affordableGas(balance: try run.balance()) else { throw .valueAboveBalance }
        return min(isNamed ? named : run.header.gasLimit, gasMax, affordable)
    }

    /// What comes of the call with `gas`; nil where that is too little to begin.
    private func attempt(_ gas: Gas) throws(CallError) -> CallResult? {
        if let obstacle = try run.obstacle(gas: gas) {
            if obstacle.isForGas { return nil }
            throw .obstacle(obstacle, gas: gas)
        }
        return try run.run(gas: gas)
    }

    private func succeeds(_ gas: Gas) throws(CallError) -> Bool {
        try attempt(gas)?.outcome.succeeded ?? false
    }
}

extension CallRun {
    /// Why `result`, which came of a run with `gas`, is no success; nil where it is one. Where it takes the opcode to
    /// say it, the call runs again.
    func failure(of result: CallResult, gas: Gas) throws(CallError) -> CallFailure? {
        var point: HaltPoint?
        if case .halted(let halt) = result.outcome.status, halt == .undefinedOpcode || halt == .stackUnderflow {
            var tracer = LastOpcode()
            _ = try run(gas: gas, tracer: &tracer)
            point = tracer.point
        }
        return CallFailure(result.outcome.status, output: result.output, at: point)
    }
}

/// Remembers the last opcode of the outermost call: what it halted on, if it halted.
struct LastOpcode: Tracer {
    private(set) var point: HaltPoint?
    private var isCreation = false

    mutating func begin(_ call: TracedCall) {
        if call.depth == 0 { isCreation = call.kind == .create }
    }

    mutating func step(_ step: borrowing TracedStep) {
        if step.depth == 0 { point = HaltPoint(step, isCreation: isCreation) }
    }

    mutating func end(_ result: TracedResult) {}
}
