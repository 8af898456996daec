package import JSON
package import Primitives

/// One row of the method table: the dispatcher runs it, and documentation is generated from it.
package struct RPCMethod: Sendable {
    /// What a method does where it runs.
    package enum Body: Sendable {
        /// From memory, in microseconds: may run on the event loop.
        case immediate(@Sendable (Arguments, inout JSONWriter) throws(RPCError) -> Void)
        /// Reads the chain and may block: runs on a worker.
        case reading(@Sendable (Arguments, inout JSONWriter) throws(RPCError) -> Void)
        /// Asks the running node, which answers when it can.
        case asking(@Sendable (Arguments, inout JSONWriter) async throws(RPCError) -> Void)
        /// Talks back later: from memory, and only where the caller can be talked to.
        case subscribing(@Sendable (Arguments, Caller, inout JSONWriter) throws(RPCError) -> Void)
        /// Takes neighbouring calls of one batch together; one result for each, in order.
        case together(@Sendable ([Arguments]) async -> [Result<JSONValue, RPCError>])

        /// Submits the transactions of neighboring calls together, and returns their hashes.
        package static func sending(_ send: @escaping @Sendable ([Arguments]) async -> [Result<Hash32, RPCError>])
            -> Self
        {
            .together { calls in await send(calls).map { result in result.map { .string($0.hex) } } }
        }
    }

    package let description: MethodDescription
    package let body: Body
    /// The quantity that `body` would answer, where memory has it: then no worker is woken.
    private(set) var recall: (@Sendable (Arguments) -> UInt256?)?

    package var name: String { description.name }
    package var identity: MethodIdentity { description.identity }
    package var summary: String { description.summary }
    package var parameters: [Parameter] { description.parameters }
    package var result: String { description.result }

    package init(
        _ method: any NamedMethod, _ summary: String, _ parameters: [Parameter] = [], result: String,
        resultSchema: JSONValue? = nil, _ body: Body
    ) {
        let description = MethodDescription(
            method, summary: summary, parameters: parameters, result: result, resultSchema: resultSchema)
        self.init(description, body)
    }

    package init(_ description: MethodDescription, _ body: Body) {
        (self.description, self.body) = (description, body)
    }

    package func recalling(_ recall: @escaping @Sendable (Arguments) -> UInt256?) -> RPCMethod {
        var method = self
        method.recall = recall
        return method
    }

    /// The same row with another body.
    package func replacing(_ body: Body) -> RPCMethod {
        var method: RPCMethod = RPCMethod(description, body)
        method.recall = recall
        return method
    }

    /// The arguments of a call, if they fit the table.
    func arguments(_ values: [JSONValue]) throws(RPCError) -> Arguments {
        guard values.count <= parameters.count else { throw .tooManyArguments(max: parameters.count) }
        for index in parameters.indices where parameters[index].isRequired {
            guard index < values.count, !values[index].isNull else { throw .missingArgument(index) }
        }
        return Arguments(values: values)
    }
}
