/// One JSON-RPC method, as its server and its clients share it.
///
/// The server adds a body to make a row of its method table, from which `rpc.discover` and the reference come. A client
/// calls the declaration like a function to make a request. `Parameters` is `Void`, one type or a tuple.
package struct MethodDeclaration<Parameters, Value>: NamedMethod {
    package let description: MethodDescription
    package let result: JSONFormat<Value>
    package let readParameters: @Sendable ([JSONValue]) throws(InvalidArgument) -> Parameters
    private let writeParameters: @Sendable (Parameters) -> [JSONValue]

    package var name: String { description.name }
    package var identity: MethodIdentity { description.identity }

    /// - Parameter words: What the reference calls the result.
    private init(
        _ method: any NamedMethod, _ summary: String, _ parameters: [Parameter], _ words: String,
        _ result: JSONFormat<Value>,
        read: @escaping @Sendable ([JSONValue]) throws(InvalidArgument) -> Parameters,
        write: @escaping @Sendable (Parameters) -> [JSONValue]
    ) {
        description = MethodDescription(
            method, summary: summary, parameters: parameters, result: words, resultSchema: result.schema)
        (self.result, readParameters, writeParameters) = (result, read, write)
    }

    /// Absent arguments at the end are left out.
    package func callAsFunction(_ parameters: Parameters) -> RPCRequest<Value> {
        var values: [JSONValue] = writeParameters(parameters)
        while values.last?.isNull == true { values.removeLast() }
        return RPCRequest(RawRequest(name, parameters: values), read: result.read)
    }

    package init(
        _ method: any NamedMethod, _ summary: String, result words: String, _ result: JSONFormat<Value>
    ) where Parameters == Void {
        self.init(method, summary, [], words, result, read: { _ in }, write: { [] })
    }

    package func callAsFunction() -> RPCRequest<Value> where Parameters == Void { self(()) }

    package init(
        _ method: any NamedMethod, _ summary: String, _ first: TypedParameter<Parameters>, result words: String,
        _ result: JSONFormat<Value>
    ) {
        self.init(
            method, summary, [first.description], words, result,
            read: { values throws(InvalidArgument) in try first.value(at: 0, in: values) },
            write: { [first.format.write($0)] })
    }

    package init<First, Second>(
        _ method: any NamedMethod, _ summary: String, _ first: TypedParameter<First>, _ second: TypedParameter<Second>,
        result words: String, _ result: JSONFormat<Value>
    ) where Parameters == (First, Second) {
        self.init(
            method, summary, [first.description, second.description], words, result,
            read: { values throws(InvalidArgument) in
                try (first.value(at: 0, in: values), second.value(at: 1, in: values))
            }, write: { [first.format.write($0.0), second.format.write($0.1)] })
    }

    package func callAsFunction<First, Second>(_ first: First, _ second: Second) -> RPCRequest<Value>
    where Parameters == (First, Second) { self((first, second)) }

    package init<First, Second, Third>(
        _ method: any NamedMethod, _ summary: String, _ first: TypedParameter<First>, _ second: TypedParameter<Second>,
        _ third: TypedParameter<Third>, result words: String, _ result: JSONFormat<Value>
    ) where Parameters == (First, Second, Third) {
        self.init(
            method, summary, [first.description, second.description, third.description], words, result,
            read: { values throws(InvalidArgument) in
                try (first.value(at: 0, in: values), second.value(at: 1, in: values), third.value(at: 2, in: values))
            }, write: { [first.format.write($0.0), second.format.write($0.1), third.format.write($0.2)] })
    }

    package func callAsFunction<First, Second, Third>(_ first: First, _ second: Second, _ third: Third) -> RPCRequest<
        Value
    > where Parameters == (First, Second, Third) { self((first, second, third)) }

    package init<First, Second, Third, Fourth>(
        _ method: any NamedMethod, _ summary: String, _ first: TypedParameter<First>, _ second: TypedParameter<Second>,
        _ third: TypedParameter<Third>, _ fourth: TypedParameter<Fourth>, result words: String,
        _ result: JSONFormat<Value>
    ) where Parameters == (First, Second, Third, Fourth) {
        self.init(
            method, summary, [first.description, second.description, third.description, fourth.description], words,
            result,
            read: { values throws(InvalidArgument) in
                try (
                    first.value(at: 0, in: values), second.value(at: 1, in: values), third.value(at: 2, in: values),
                    fourth.value(at: 3, in: values)
                )
            },
            write: {
                [
                    first.format.write($0.0), second.format.write($0.1), third.format.write($0.2),
                    fourth.format.write($0.3),
                ]
            })
    }

    package func callAsFunction<First, Second, Third, Fourth>(
        _ first: First, _ second: Second, _ third: Third, _ fourth: Fourth
    ) -> RPCRequest<Value> where Parameters == (First, Second, Third, Fourth) { self((first, second, third, fourth)) }
}

/// A positional parameter with its format.
package struct TypedParameter<Value>: Sendable {
    let description: Parameter
    let format: JSONFormat<Value>

    package static func required(_ name: String, _ format: JSONFormat<Value>) -> TypedParameter<Value> {
        TypedParameter(description: .required(name, .init(format.expected, schema: format.schema)), format: format)
    }

    /// The value is nil if the argument is left out or null.
    package static func optional<Wrapped>(_ name: String, _ format: JSONFormat<Wrapped>) -> TypedParameter<Value>
    where Value == Wrapped? {
        TypedParameter(
            description: .optional(name, .init(format.expected, schema: format.schema)), format: .nullable(format))
    }

    func value(at index: Int, in values: [JSONValue]) throws(InvalidArgument) -> Value {
        do { return try format.read(index < values.count ? values[index] : .null) } catch {
            throw InvalidArgument(index: index, mismatch: error)
        }
    }
}

package struct InvalidArgument: Error {
    package let index: Int
    package let mismatch: JSONMismatch
}
