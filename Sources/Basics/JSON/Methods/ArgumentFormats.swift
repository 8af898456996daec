package import Primitives

// The formats of JSON-RPC arguments.

extension JSONFormat {
    /// A format that is documented as `kind`. A `RequestDialect` adapts arguments by their kind.
    package convenience init(_ kind: Parameter.Kind, read: @escaping Read, write: @escaping Write) {
        self.init(kind.description, schema: kind.schema, read: read, write: write)
    }
}

extension JSONFormat<Address> {
    package static let addressArgument: JSONFormat<Address> = .init(.address, read: JSON.addressArgument) {
        .string($0.hex)
    }
}

extension JSONFormat<Hash32> {
    package static let hashArgument: JSONFormat<Hash32> = .init(.hash, read: JSON.hashArgument) { .string($0.hex) }
}

extension JSONFormat<Bytes> {
    package static let dataArgument: JSONFormat<Bytes> = .init(.data, read: JSON.dataArgument) { .string($0.hex) }
}

extension JSONFormat<UInt64> {
    package static let quantityArgument: JSONFormat<UInt64> = .init(.quantity, read: JSON.quantityArgument) {
        .quantity($0)
    }
}

extension JSONFormat<UInt256> {
    package static let quantityArgument: JSONFormat<UInt256> = .init(.wideQuantity, read: JSON.wideQuantityArgument) {
        .string($0.quantity)
    }
}

extension JSONFormat<Int> {
    package static let countArgument: JSONFormat<Int> = .init(.count, read: JSON.countArgument) { .integer($0) }
}

extension JSONFormat<String> {
    package static let textArgument: JSONFormat<String> = .init(.text, read: JSON.textArgument) { .string($0) }
}

extension JSONFormat<Bool> {
    package static let flagArgument: JSONFormat<Bool> = .init(.flag, read: JSON.booleanArgument) { .bool($0) }
}
