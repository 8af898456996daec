import ABI
package import Primitives

/// Decodes calls of console.log: Hardhat's console.sol, forge-std's console and console2, and Vyper's `print`.
package enum ConsoleCall {
    /// The address that these libraries call. It has no code.
    package static let address = Address(Bytes(repeating: 0, count: 9) + Bytes("console.log".utf8))
    /// A larger call is not decoded.
    static let inputBytesMax = 64 << 10
    /// A longer message is cut.
    static let messageBytesMax = 4_096

    /// The message of a call: one line without control characters.
    package static func message(of input: Bytes) -> String {
        guard input.count <= inputBytesMax else {
            return "(not shown: \(input.count.grouped) bytes exceed the limit of \(inputBytesMax.grouped))"
        }
        let text = (decoded(input) ?? "(cannot decode \(input.hex))").escapingControls()
        guard text.utf8.count > messageBytesMax else { return text }
        var end = text.utf8.index(text.utf8.startIndex, offsetBy: messageBytesMax)
        while UTF8.isContinuation(text.utf8[end]) { end = text.utf8.index(before: end) }
        return String(decoding: text.utf8[..<end], as: UTF8.self) + "…"
    }

    private static func decoded(_ input: Bytes) -> String? {
        guard let selector = UInt32(selectorOf: input), let types = typesBySelector[selector],
            let values = ABIValue.displayed(input.dropFirst(4), as: types)
        else { return nil }
        // Vyper sends the types of its arguments as a string, and their encoding as bytes.
        if values.count == 2, case .string(let schema) = values[0], case .bytes(let payload) = values[1],
            let types = ABIType.list(parsing: schema), let printed = ABIValue.displayed(payload[...], as: types)
        {
            return ConsoleFormat.joined(printed)
        }
        return ConsoleFormat.text(of: values)
    }

    /// The argument types of every overload, by name: one value of any elementary type, or up to four common ones.
    static var overloads: [[String]] {
        var overloads: [[String]] = [[], ["string", "bytes"]] + ABIType.elementaryTypes.keys.map { [$0] }
        // Old versions of console.sol compute their selectors from `uint` and `int`.
        for integers in [["uint256", "int256"], ["uint", "int"]] {
            let names = integers + ["string", "bool", "address"]
            var lists = names.map { [$0] }
            for _ in 2...4 {
                lists = lists.flatMap { list in names.map { list + [$0] } }
                overloads += lists
            }
        }
        return overloads
    }

    private static let typesBySelector: [UInt32: [ABIType]] = {
        var table: [UInt32: [ABIType]] = [:]
        for names in overloads {
            let selector = abiSelector(of: "log(\(names.joined(separator: ",")))")
            table[selector] = names.compactMap { ABIType.elementaryTypes[$0] }
        }
        return table
    }()
}
