public import ABI
public import Primitives

// Typed calls, from the declaration that the contract itself is built from.
extension ChainView {
    /// The results of a view function.
    public func read<Input, Output>(
        _ method: ABIMethod<Input, Output>, _ input: Input, of contract: Address, at block: BlockID = .latest
    ) async throws(ChainError) -> Output {
        try await read(method, each: [input], of: contract, at: block)[0]
    }

    /// The results of a view function for each of several inputs.
    public func read<Input, Output>(
        _ method: ABIMethod<Input, Output>, each inputs: [Input], of contract: Address, at block: BlockID = .latest
    ) async throws(ChainError) -> [Output] {
        try await call(inputs.map { ContractCall(method, $0, to: contract) }, at: block).map {
            (data) throws(ChainError) in
            do throws(ABIError) {
                return try method.decode(data)
            } catch {
                throw .malformed("cannot decode the result of \(method.declaration.name) of \(contract): \(error)")
            }
        }
    }
}

extension ContractCall {
    public init<Input, Output>(
        _ method: ABIMethod<Input, Output>, _ input: Input, to contract: Address, value: UInt256 = 0
    ) {
        self.init(to: contract, data: method.data(input), value: value)
    }
}
