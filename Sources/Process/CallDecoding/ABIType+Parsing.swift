import ABI

extension ABIType {
    /// Arrays and tuples inside each other.
    static let depthMax = 16
    /// Values of one type, counting every element of its fixed arrays.
    static let valuesMax = 1 << 20

    /// Parses the argument list of a signature, such as `(address,(uint8,bytes)[2])`.
    ///
    /// The text may come from a contract. Nil if it is malformed, exceeds a limit, or names an unsupported type.
    static func list(parsing text: String) -> [ABIType]? {
        if text == "()" { return [] }
        var rest = Array(text.utf8)[...]
        guard case .tuple(let components)? = parse(&rest, depth: 0)?.type, rest.isEmpty else { return nil }
        return components.map(\.type)
    }

    private typealias Parsed = (type: ABIType, values: Int, height: Int)

    private static func parse(_ rest: inout ArraySlice<UInt8>, depth: Int) -> Parsed? {
        guard depth <= depthMax else { return nil }
        guard var parsed = rest.take("(") ? tuple(&rest, depth: depth) : elementary(&rest) else { return nil }
        while rest.take("[") {
            let digits = rest.takeWord()
            guard rest.take("]"), parsed.height < depthMax else { return nil }
            if digits.isEmpty {
                parsed = (.array(of: parsed.type), parsed.values, parsed.height + 1)
            } else if let count = Int(digits), count > 0, count <= valuesMax / parsed.values {
                parsed = (.fixedArray(of: parsed.type, count: count), parsed.values * count, parsed.height + 1)
            } else {
                return nil
            }
        }
        return parsed
    }

    private static func tuple(_ rest: inout ArraySlice<UInt8>, depth: Int) -> Parsed? {
        var components: [ABIParameter] = []
        var (values, height) = (0, 0)
        repeat {
            guard let component = parse(&rest, depth: depth + 1) else { return nil }
            components.append(ABIParameter("", component.type))
            (values, height) = (values + component.values, max(height, component.height))
        } while rest.take(",")
        return rest.take(")") && values <= valuesMax ? (.tuple(components), values, height + 1) : nil
    }

    private static func elementary(_ rest: inout ArraySlice<UInt8>) -> Parsed? {
        elementaryTypes[rest.takeWord()].map { ($0, 1, 0) }
    }

    /// By name, including the aliases that old versions of console.sol use in signatures.
    static let elementaryTypes: [String: ABIType] = {
        var types: [String: ABIType] = [
            "uint": .uint256, "int": .int(bits: 256), "byte": .fixedBytes(1), "function": .fixedBytes(24),
        ]
        var canonical: [ABIType] = [.address, .bool, .bytes, .string]
        for size in 1...32 { canonical += [.uint(bits: 8 * size), .int(bits: 8 * size), .fixedBytes(size)] }
        for type in canonical { types[type.description] = type }
        return types
    }()
}

extension ArraySlice<UInt8> {
    fileprivate mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard first == UInt8(ascii: character) else { return false }
        removeFirst()
        return true
    }

    /// The text up to the next bracket or comma.
    fileprivate mutating func takeWord() -> String {
        let word = prefix { !"()[],".utf8.contains($0) }
        removeFirst(word.count)
        return String(decoding: word, as: UTF8.self)
    }
}
