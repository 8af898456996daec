internal import JSON

extension JSONWriter {
    /// One call, as JSON-RPC 2.0 writes it.
    mutating func request(_ call: RawRequest, id: Int, withDialect: Bool = true) {
        object { writer in
            writer.name("jsonrpc")
            writer.string("2.0")
            // A node that emulates anvil or Hardhat answers as geth does all the same.
            if withDialect {
                writer.name("dialect")
                writer.string("geth")
            }
            writer.name("id")
            writer.number(id)
            writer.name("method")
            writer.string(call.method)
            writer.name("params")
            writer.array(call.parameters) { writer, parameter in writer.value(parameter) }
        }
    }
}
