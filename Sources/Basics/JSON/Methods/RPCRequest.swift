/// A JSON-RPC request without types, as it goes over the wire. Only code that relays requests makes one by name.
public struct RawRequest: Hashable, Sendable {
    public let method: String
    public let parameters: [JSONValue]

    public init(_ method: String, _ parameters: JSONValue...) {
        self.init(method, parameters: parameters)
    }

    public init(_ method: String, parameters: [JSONValue]) {
        (self.method, self.parameters) = (method, parameters)
    }
}

/// A call of a declared method, which knows how to read its result.
package struct RPCRequest<Value>: Sendable {
    package let raw: RawRequest
    private let read: JSONFormat<Value>.Read

    init(_ raw: RawRequest, read: @escaping JSONFormat<Value>.Read) {
        (self.raw, self.read) = (raw, read)
    }

    /// The path of an error starts with the name of the method.
    package func value(of result: JSONValue) throws(JSONMismatch) -> Value {
        do { return try read(result) } catch { throw error.within(raw.method) }
    }

    /// The same request with another view of its result, such as a block with or without its transactions.
    package func reading<Other>(_ format: JSONFormat<Other>) -> RPCRequest<Other> {
        RPCRequest<Other>(raw, read: format.read)
    }
}
