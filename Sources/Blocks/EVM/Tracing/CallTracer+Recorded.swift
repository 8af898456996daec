package import Primitives

extension CallTracer.Call {
    /// A call that was recorded earlier, as in a state file.
    package init(
        recorded kind: TracedCall.Kind, from: Address, to: Address, value: UInt256, gas: (limit: Gas, used: Gas),
        input: Bytes = [], output: Bytes = [], status: Outcome.Status = .success, calls: [Self] = []
    ) {
        self.init(kind: kind, from: from, to: to, value: value, gas: gas.limit, input: input)
        (gasUsed, self.output, self.status, self.calls) = (gas.used, output, status, calls)
    }
}
