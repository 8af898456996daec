import EthRPC
import JSON
import RPCServer

// Many of Kaia's methods are another method under a new name, or with other arguments.
extension RPCMethod {
    /// The same row under another name. Its body ignores the `further` parameters.
    func alias(_ name: String, further: [Parameter] = []) -> RPCMethod {
        RPCMethod(
            identity.named(name), "Alias of \(self.name). \(summary)", parameters + further, result: result,
            resultSchema: description.resultSchema, body)
    }

    /// Runs this row with `values`, on behalf of the client that has sent `original`.
    func run(_ values: [JSONValue], as original: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        let arguments: Arguments = original.replacing(values)
        switch body {
        case .immediate(let run), .reading(let run): try run(arguments, &writer)
        case .asking(let run): try await run(arguments, &writer)
        case .together(let run): writer.value(try await run([arguments])[0].get())
        case .subscribing: throw .internalError("\(name) needs a connection")
        }
    }
}

extension [RPCMethod] {
    func row(_ name: String) -> RPCMethod? { first { $0.name == name } }

    /// A row for each declared alias that has none of its own.
    var missingAliases: [RPCMethod] {
        let served: Set<String> = Set(map(\.name))
        return filter { $0.name == $0.identity.originalName }.flatMap { row in
            row.identity.traits.aliases.filter { !served.contains($0) }.map { row.alias($0) }
        }
    }
}
