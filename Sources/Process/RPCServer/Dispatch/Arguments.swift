package import JSON
package import Primitives

/// The positional arguments of one call. Every reader throws -32602 that names the argument.
package struct Arguments: Sendable {
    package let values: [JSONValue]
    /// The connection that asks, by number; nil where it is not known.
    package var caller: UInt64?
    /// Whether the server's `RequestDialect` applies to the call.
    package var usesDialect: Bool = false

    package init(values: [JSONValue], caller: UInt64? = nil) {
        (self.values, self.caller) = (values, caller)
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
        _ index: Int, _ read: (JSONValue) throws(ArgumentError) -> Value
    ) throws(RPCError) -> Value {
        let value = try required(index)
        do {
            return try read(value)
        } catch {
            throw .invalidArgument(index, error.reason)
        }
    }

    package func readOptional<Value>(
        _ index: Int, _ reader: (JSONValue) throws(ArgumentError) -> Value
    ) throws(RPCError) -> Value? {
        self[index] == nil ? nil : try read(index, reader)
    }

    package func address(_ index: Int) throws(RPCError) -> Address { try read(index, addressArgument) }
    package func hash(_ index: Int) throws(RPCError) -> Hash32 { try read(index, hashArgument) }
    package func data(_ index: Int) throws(RPCError) -> Bytes { try read(index, dataArgument) }
    package func quantity(_ index: Int) throws(RPCError) -> UInt64 { try read(index, quantityArgument) }

    package func flag(_ index: Int) throws(RPCError) -> Bool? {
        try readOptional(index) { value throws(ArgumentError) in
            guard let flag = value.bool else { throw ArgumentError("expected true or false, found \(value.kind)") }
            return flag
        }
    }
}

/// Why an argument is not what it should be.
package struct ArgumentError: Error {
    package let reason: String

    package init(_ reason: String) {
        self.reason = reason
    }
}

package func textArgument(_ value: JSONValue) throws(ArgumentError) -> String {
    guard let text = value.string else { throw ArgumentError("expected a string, found \(value.kind)") }
    return text
}

/// The hex digits of a JSON string after 0x.
package func hexDigitsArgument(_ value: JSONValue) throws(ArgumentError) -> Substring.UTF8View {
    guard let text = value.string else { throw ArgumentError("expected a hex string, found \(value.kind)") }
    guard !text.isEmpty else { throw ArgumentError("empty hex string") }
    guard text.hasPrefix("0x") || text.hasPrefix("0X") else { throw ArgumentError("hex string without 0x prefix") }
    return text.dropFirst(2).utf8
}

/// Bytes in hex: an even number of digits.
package func dataArgument(_ value: JSONValue) throws(ArgumentError) -> Bytes {
    let digits = try hexDigitsArgument(value)
    guard let bytes = value.string.flatMap(Bytes.init(hexText:)) else {
        let isHex = digits.allSatisfy { hexValue($0) != nil }
        throw ArgumentError(isHex ? "hex string of odd length" : "invalid hex string")
    }
    return bytes
}

package func addressArgument(_ value: JSONValue) throws(ArgumentError) -> Address {
    let bytes = try dataArgument(value)
    guard bytes.count == 20 else {
        throw ArgumentError("hex string has length \(2 * bytes.count), want 40 for address")
    }
    return Address(bytes)
}

package func hashArgument(_ value: JSONValue) throws(ArgumentError) -> Hash32 {
    let bytes = try dataArgument(value)
    guard bytes.count == 32 else {
        throw ArgumentError("hex string has length \(2 * bytes.count), want 64 for hash")
    }
    return Hash32(bytes)
}

/// A hex number of at most `digitsMax` digits, without leading zeros, as big-endian bytes.
private func numberArgument(_ value: JSONValue, digitsMax: Int) throws(ArgumentError) -> Bytes {
    let digits = try hexDigitsArgument(value)
    guard let first = digits.first else { throw ArgumentError("hex string \"0x\"") }
    guard first != UInt8(ascii: "0") || digits.count == 1 else {
        throw ArgumentError("hex number with leading zero digits")
    }
    guard digits.count <= digitsMax else { throw ArgumentError("hex number > \(4 * digitsMax) bits") }
    var bytes = Bytes()
    var isHigh = digits.count.isMultiple(of: 2)
    for digit in digits {
        guard let nibble = hexValue(digit) else { throw ArgumentError("invalid hex string") }
        if isHigh || bytes.isEmpty { bytes.append(0) }
        bytes[bytes.count - 1] = bytes[bytes.count - 1] << 4 | nibble
        isHigh.toggle()
    }
    return bytes
}

/// A hex number of 64 bits.
package func quantityArgument(_ value: JSONValue) throws(ArgumentError) -> UInt64 {
    try numberArgument(value, digitsMax: 16).reduce(0) { $0 << 8 | UInt64($1) }
}

/// A whole number, as a JSON number or a hex quantity.
package func countArgument(_ value: JSONValue) throws(ArgumentError) -> Int {
    guard case .number = value else { return Int(clamping: try quantityArgument(value)) }
    guard let number = value.int64, number >= 0 else { throw ArgumentError("expected a non-negative integer") }
    return Int(number)
}

/// A hex number of 256 bits.
package func wideQuantityArgument(_ value: JSONValue) throws(ArgumentError) -> UInt256 {
    UInt256(bigEndian: try numberArgument(value, digitsMax: 64))
}

/// As tools write numbers to such nodes: 1, "1", "0x1" and "0x01".
package func looseWideQuantity(_ value: JSONValue) throws(ArgumentError) -> UInt256 {
    var decimal = value.string.flatMap { !$0.isEmpty && $0.allSatisfy(\.isWholeNumber) ? $0 : nil }
    if case .number(let digits) = value { decimal = String(digits) }
    if let digits = decimal {
        guard let number = try? UInt256(decimal: digits) else {
            throw ArgumentError(
                "expected an integer from 0 to 2^256 - 1, found \(digits.prefix(RPCError.echoedTextMax))")
        }
        return number
    }
    let digits = value.string.flatMap { $0.hasPrefix("0x") ? $0.dropFirst(2) : nil }
    guard let digits, digits.count > 1, digits.first == "0" else { return try wideQuantityArgument(value) }
    let significant = digits.drop { $0 == "0" }
    return try wideQuantityArgument(.string("0x" + (significant.isEmpty ? "0" : significant)))
}

/// A storage key: up to 32 bytes, also with an odd number of digits, and whether it was written out in full.
package func storageKeyArgument(_ value: JSONValue) throws(ArgumentError) -> (slot: UInt256, isFull: Bool) {
    guard let text = value.string else {
        throw ArgumentError("unable to decode storage key: expected a hex string, found \(value.kind)")
    }
    let digits = text.hasPrefix("0x") || text.hasPrefix("0X") ? text.dropFirst(2).utf8 : text[...].utf8
    guard digits.count <= 64 else {
        throw ArgumentError(
            "storage key too long (want at most 32 bytes): \"\(text.prefix(RPCError.echoedTextMax))\"")
    }
    var bytes = Bytes(repeating: 0, count: 32)
    for (place, digit) in digits.reversed().enumerated() {
        guard let nibble = hexValue(digit) else {
            throw ArgumentError("unable to decode storage key: invalid hex string")
        }
        bytes[31 - place / 2] |= place.isMultiple(of: 2) ? nibble : nibble << 4
    }
    return (UInt256(bigEndian: bytes), digits.count == 64)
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
