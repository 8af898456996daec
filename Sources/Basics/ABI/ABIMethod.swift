public import Primitives

/// A contract function with its Swift types: the one declaration that both the contract and its callers use.
///
/// `Input` and `Output` are `Void`, one `ABICodable` type, or a tuple of such types, with one name for each:
///
///     static let allowance = ABIMethod<(Address, Address), UInt256>.view(
///         "allowance", "owner", "spender", returns: "amount")
///     let amount = try allowance.decode(call(token, allowance.data((owner, spender))))
public struct ABIMethod<Input, Output>: Sendable {
    public let declaration: ABIFunction
    /// Stored, because computing it takes a hash.
    private let selector: Bytes
    private let input: TupleCoding<Input>
    private let output: TupleCoding<Output>

    /// A function that does not change the state.
    public static func view<each Argument: ABICodable, each Result: ABICodable>(
        _ name: String, _ inputs: repeat Named<each Argument>, returns outputs: repeat Named<each Result>
    ) -> ABIMethod where Input == (repeat each Argument), Output == (repeat each Result) {
        ABIMethod(name, .view, tupleCoding(repeat each inputs), tupleCoding(repeat each outputs))
    }

    /// A function that may change the state and rejects value.
    public static func nonpayable<each Argument: ABICodable, each Result: ABICodable>(
        _ name: String, _ inputs: repeat Named<each Argument>, returns outputs: repeat Named<each Result>
    ) -> ABIMethod where Input == (repeat each Argument), Output == (repeat each Result) {
        ABIMethod(name, .nonpayable, tupleCoding(repeat each inputs), tupleCoding(repeat each outputs))
    }

    /// A function that accepts value.
    public static func payable<each Argument: ABICodable, each Result: ABICodable>(
        _ name: String, _ inputs: repeat Named<each Argument>, returns outputs: repeat Named<each Result>
    ) -> ABIMethod where Input == (repeat each Argument), Output == (repeat each Result) {
        ABIMethod(name, .payable, tupleCoding(repeat each inputs), tupleCoding(repeat each outputs))
    }

    private init(
        _ name: String, _ mutability: ABIFunction.Mutability, _ input: TupleCoding<Input>, _ output: TupleCoding<Output>
    ) {
        declaration = ABIFunction(name, inputs: input.parameters, outputs: output.parameters, mutability: mutability)
        selector = declaration.selector.selectorBytes
        self.input = input
        self.output = output
    }

    // MARK: For the caller

    /// The call data: the selector, then the arguments.
    public func data(_ input: Input) -> Bytes { selector + ABIValue.encode(self.input.values(input)) }

    /// The results in the return data of a successful call.
    public func decode(_ returnData: Bytes) throws(ABIError) -> Output { try output.decode(returnData[...]) }

    /// The arguments in `callData`, or nil if it is not a well-formed call of this function.
    public func arguments(ofCall callData: Bytes) -> Input? {
        callData.starts(with: selector) ? try? arguments(in: callData.dropFirst(selector.count)) : nil
    }

    // MARK: For the contract

    /// The arguments of a call.
    ///
    /// - Parameter encoded: The call data without its selector.
    public func arguments(in encoded: ArraySlice<UInt8>) throws(ABIError) -> Input { try input.decode(encoded) }

    /// The return data for these results.
    public func returnData(_ output: Output) -> Bytes { ABIValue.encode(self.output.values(output)) }
}

extension ABIMethod where Input == Void {
    /// The call data of a function without arguments.
    public func data() -> Bytes { selector }
}

/// The name of an argument or result of type `Value`. Write it as a string literal.
public struct Named<Value: ABICodable>: Sendable, ExpressibleByStringLiteral {
    private let name: String

    public init(stringLiteral name: String) { self.name = name }

    fileprivate var declaration: ABIParameter { ABIParameter(name, Value.abiType) }
}

/// Converts between a Swift tuple and a list of ABI values. Closures hide the parameter pack, because a generic type
/// can have only one and a method needs two.
private struct TupleCoding<Tuple>: Sendable {
    let parameters: [ABIParameter]
    let values: @Sendable (Tuple) -> [ABIValue]
    let tuple: @Sendable (inout DecodedValues) throws(ABIError) -> Tuple

    func decode(_ encoded: ArraySlice<UInt8>) throws(ABIError) -> Tuple {
        var decoded = DecodedValues(try ABIValue.decode(encoded, as: parameters.map(\.type)))
        return try tuple(&decoded)
    }
}

private func tupleCoding<each Value: ABICodable>(
    _ names: repeat Named<each Value>
) -> TupleCoding<(repeat each Value)> {
    var parameters: [ABIParameter] = []
    repeat parameters.append((each names).declaration)
    return TupleCoding(
        parameters: parameters,
        values: { (tuple: (repeat each Value)) in
            var values: [ABIValue] = []
            repeat values.append((each tuple).abiValue)
            return values
        },
        tuple: { (decoded: inout DecodedValues) throws(ABIError) in
            (repeat try decoded.next(as: (each Value).self))
        })
}

/// Hands out decoded values one after the other.
public struct DecodedValues {
    private var values: IndexingIterator<[ABIValue]>

    public init(_ values: [ABIValue]) {
        self.values = values.makeIterator()
    }

    public mutating func next<Value: ABICodable>(as type: Value.Type = Value.self) throws(ABIError) -> Value {
        guard let value = values.next() else { preconditionFailure("there is a value for each type") }
        return try Value(abiValue: value)
    }
}
