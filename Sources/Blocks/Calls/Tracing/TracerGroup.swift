public import EVM
import Primitives

/// The tracers that one run goes past.
public struct TracerGroup: Tracer {
    public private(set) var calls: CallTracer?
    /// For whoever wants calls twice, with different options.
    public private(set) var flatCalls: CallTracer?
    public private(set) var prestate: PrestateTracer?
    public private(set) var selectors: SelectorTracer?
    public private(set) var conduct: ERC7562Tracer?
    public private(set) var vm: VMTracer?
    public private(set) var opcodeGas: OpcodeGasTracer?

    public init(
        calls: CallTracer? = nil, flatCalls: CallTracer? = nil, prestate: PrestateTracer? = nil,
        selectors: SelectorTracer? = nil, conduct: ERC7562Tracer? = nil, vm: VMTracer? = nil,
        opcodeGas: OpcodeGasTracer? = nil
    ) {
        (self.calls, self.flatCalls, self.prestate, self.selectors) = (calls, flatCalls, prestate, selectors)
        (self.conduct, self.vm, self.opcodeGas) = (conduct, vm, opcodeGas)
    }

    public mutating func begin(_ call: TracedCall) {
        calls?.begin(call)
        flatCalls?.begin(call)
        prestate?.begin(call)
        selectors?.begin(call)
        conduct?.begin(call)
        vm?.begin(call)
        opcodeGas?.begin(call)
    }

    public mutating func step(_ step: borrowing TracedStep) {
        calls?.step(step)
        flatCalls?.step(step)
        prestate?.step(step)
        selectors?.step(step)
        conduct?.step(step)
        vm?.step(step)
        opcodeGas?.step(step)
    }

    public mutating func end(_ result: TracedResult) {
        calls?.end(result)
        flatCalls?.end(result)
        prestate?.end(result)
        selectors?.end(result)
        conduct?.end(result)
        vm?.end(result)
        opcodeGas?.end(result)
    }

    public mutating func changeLogs(_ change: NativeLogChange) {
        calls?.changeLogs(change)
        flatCalls?.changeLogs(change)
        conduct?.changeLogs(change)
    }
}
