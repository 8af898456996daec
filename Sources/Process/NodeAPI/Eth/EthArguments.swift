import ChainAccess
package import JSON
package import Primitives

extension JSONFormat {
    func documented(as kind: Parameter.Kind) -> JSONFormat<Value> { JSONFormat(kind, read: read, write: write) }
}

extension JSONFormat<EthAPI.Call> {
    static let call: JSONFormat<EthAPI.Call> = JSONFormat.output("Call") { fields in
        fields.computed("from", .address, get: { $0.sender })
        fields.computed("to", .address, get: { $0.call.to })
        fields.derived("data", .data) { $0.call.data }
        fields.derived("value", .quantity) { $0.call.value }
    }.documented(as: .call)
}

extension JSONFormat<EthAPI.LogRange> {
    static let logFilter: JSONFormat<EthAPI.LogRange> = JSONFormat.output("LogRange") { fields in
        fields.derived("address", .nullable(.address)) { $0.query.contract }
        fields.derived("fromBlock", .quantity) { $0.heights.lowerBound }
        fields.derived("toBlock", .quantity) { $0.heights.upperBound }
        fields.derived("topics", .array(.nullable(.array(.hash)))) { $0.query.topics.map { $0.isEmpty ? nil : $0 } }
    }.documented(as: .logFilter)
}

extension JSONFormat<Duration> {
    package static let receiptTimeout: JSONFormat<Duration> = .init(.milliseconds, read: millisecondsArgument) {
        .integer($0.milliseconds)
    }
}

extension JSONFormat<UInt64> {
    package static let looseNumber: JSONFormat<UInt64> = .init(.count, read: looseQuantity) { .quantity($0) }
}

extension JSONFormat<UInt256> {
    package static let looseNumber: JSONFormat<UInt256> = .init(.count, read: looseWideQuantity) {
        .string($0.quantity)
    }
}

/// Clients write these numbers in both ways.
package func looseQuantity(_ value: JSONValue) throws(JSONMismatch) -> UInt64 {
    guard let number = try looseWideQuantity(value).asUInt64 else { throw JSONMismatch("expected a value below 2^64") }
    return number
}

/// A number of milliseconds above zero: a hex quantity, or a JSON number as geth takes it.
private func millisecondsArgument(_ value: JSONValue) throws(JSONMismatch) -> Duration {
    let count: UInt64
    if let number = value.int64 {
        guard number > 0 else { throw JSONMismatch("expected a positive number of milliseconds") }
        count = UInt64(number)
    } else {
        count = try quantityArgument(value)
    }
    guard count > 0 else { throw JSONMismatch("expected a positive number of milliseconds") }
    return .milliseconds(Int64(clamping: count))
}
