package import JSON
package import Primitives

/// The positional arguments of one call. Every reader throws -32602 that names the argument.
package struct Arguments: Sendable {
    package let values: [JSONValue]
    /// The connection that asks, by number; nil where it is not known.
    package var caller: UInt64?
    /// Whether the server's `RequestDialect` applies to the call.
    package var usesDialect: Bool = false
    /// The dispatcher sets it. Arguments that a method builds itself have no privileges unless it passes them on.
    package var access: ClientAccess

    package init(values: [JSONValue], caller: UInt64? = nil, access: ClientAccess = .tokenMissing) {
        (self.values, self.caller, self.access) = (values, caller, access)
    }

    /// The argument, or nil where it was left out or null.
    package subscript(index: Int) -> JSONValue? {
        guard index < values.count, !values[index].isNull else { return nil }
        return values[index]
    }

    package func required(_ index: Int) throws(RPCError) -> JSONValue {
        guard let value = self[index] else { throw .missingArgument(index) }
        return value
    }

    /// Reads the argument with `read`, which throws the reason as text.
    package func read<Value>(
        _ index: Int, _ read: (JSONValue) throws(JSONMismatch) -> Value
    ) throws(RPCError) -> Value {
        let value = try required(index)
        do {
            return try read(value)
        } catch {
            throw .invalidArgument(index, error.description)
        }
    }

    package func readOptional<Value>(
        _ index: Int, _ reader: (JSONValue) throws(JSONMismatch) -> Value
    ) throws(RPCError) -> Value? {
        self[index] == nil ? nil : try read(index, reader)
    }

    package func address(_ index: Int) throws(RPCError) -> Address { try read(index, addressArgument) }
    package func hash(_ index: Int) throws(RPCError) -> Hash32 { try read(index, hashArgument) }
    package func data(_ index: Int) throws(RPCError) -> Bytes { try read(index, dataArgument) }
    package func quantity(_ index: Int) throws(RPCError) -> UInt64 { try read(index, quantityArgument) }

    package func flag(_ index: Int) throws(RPCError) -> Bool? {
        try readOptional(index, booleanArgument)
    }
}

extension Arguments {
    /// A number of transactions.
    package func pageSize(_ index: Int, _ limits: RPCLimits) throws(RPCError) -> Int {
        let size = try read(index, countArgument)
        guard (1...limits.pageTransactionsMax).contains(size) else {
            let allowed = "1 to \(limits.pageTransactionsMax.grouped) transactions (pageTransactionsMax)"
            throw .invalidArgument(index, "invalid page size: expected \(allowed), found \(size.grouped)")
        }
        return size
    }
}

// Arguments in the formats of other programs are never written, so their parts have readers but no formats.
extension JSONReader {
    package func required<Value>(_ key: String, with read: (JSONValue) throws(JSONMismatch) -> Value)
        throws(JSONMismatch) -> Value
    {
        guard let value = try optional(key, with: read) else { throw JSONMismatch("\(path(of: key)) is missing") }
        return value
    }
}
