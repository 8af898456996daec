import ABI
import Crypto
import JSON
import Primitives

extension ABIValue {
    /// Decodes values in order to show them: strings need not be valid UTF-8, and fixed arrays become arrays.
    ///
    /// Nil if `bytes` does not encode these types.
    static func displayed(_ bytes: ArraySlice<UInt8>, as types: [ABIType]) -> [ABIValue]? {
        guard let values = try? decode(bytes, as: types.map(\.withStringsAsBytes)) else { return nil }
        return zip(values, types).map { $0.restored(as: $1) }
    }

    private func restored(as type: ABIType) -> ABIValue {
        switch (self, type) {
        case (.bytes(let bytes), .string): .string(String(decoding: bytes, as: UTF8.self))
        case (.array(let values), .array(let element)), (.tuple(let values), .fixedArray(let element, _)):
            .array(values.map { $0.restored(as: element) })
        case (.tuple(let values), .tuple(let components)):
            .tuple(zip(values, components).map { $0.restored(as: $1.type) })
        default: self
        }
    }

    /// The value as Solidity would write it, on one line.
    var literal: String {
        switch self {
        case .uint(let number): number.description
        case .int(let number): (number.isNegative ? "-" : "") + number.magnitude.description
        case .address(let address): address.checksummed
        case .bool(let flag): flag ? "true" : "false"
        case .fixedBytes(let bytes), .bytes(let bytes): bytes.hex
        case .string(let text): "\"" + text.escapingControls(and: "\"\\") + "\""
        case .array(let values): "[" + values.map(\.literal).joined(separator: ", ") + "]"
        case .tuple(let values): "(" + values.map(\.literal).joined(separator: ", ") + ")"
        }
    }

    /// Integers are decimal strings, because JSON readers round large numbers.
    var json: JSONValue {
        switch self {
        case .bool(let flag): .bool(flag)
        case .string(let text): .string(text)
        case .array(let values), .tuple(let values): .array(values.map(\.json))
        case .uint, .int, .address, .fixedBytes, .bytes: .string(literal)
        }
    }
}

extension ABIType {
    fileprivate var withStringsAsBytes: ABIType {
        switch self {
        case .string: .bytes
        case .array(let element): .array(of: element.withStringsAsBytes)
        case .fixedArray(let element, let count): .fixedArray(of: element.withStringsAsBytes, count: count)
        case .tuple(let components): .tuple(components.map { ABIParameter("", $0.type.withStringsAsBytes) })
        default: self
        }
    }
}
