public import Primitives

/// Counts how often each opcode runs, and adds up its gas. The gas that an opcode passes to a callee is not included.
public struct OpcodeGasTracer: Tracer, Sendable {
    public struct Total: Hashable, Sendable {
        public internal(set) var count: Int = 0
        public internal(set) var gasUsed: Gas = 0
    }

    /// By opcode.
    public private(set) var totals: [UInt8: Total] = [:]
    private var costs: StructLogger

    public init(fork: Fork) { costs = StructLogger(costsAt: fork) }

    public mutating func begin(_ call: TracedCall) {
        costs.begin(call)
        // The logger includes the callee's gas in the cost of a call, but not in that of a creation.
        addCosts(excluding: call.isCreation ? 0 : call.gas)
    }

    public mutating func step(_ step: borrowing TracedStep) {
        costs.step(step)
        addCosts()
    }

    public mutating func end(_ result: TracedResult) {
        costs.end(result)
        addCosts()
    }

    private mutating func addCosts(excluding calleeGas: Gas = 0) {
        for entry in costs.takeEntries() {
            totals[entry.opcode, default: Total()].count += 1
            totals[entry.opcode, default: Total()].gasUsed += entry.gasCost - min(calleeGas, entry.gasCost)
        }
    }
}
