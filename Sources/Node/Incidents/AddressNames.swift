package import Primitives

/// Replaces addresses in a text by names, in one pass whatever the number of names.
package struct AddressNames: Sendable {
    /// By the lower-case spelling, with 0x.
    private var names: [Bytes: Bytes] = [:]

    private static let lowerCaseBit: UInt8 = 0x20

    package init() {}

    /// Names the whole address. The first name of an address stays.
    package mutating func add(account: Address, as name: String) { add(account.hex, as: name) }

    /// Also names the short form of the address, which logs use.
    package mutating func add(node: Address, as name: String) {
        for spelling in [node.hex, node.short] { add(spelling, as: name) }
    }

    private mutating func add(_ spelling: String, as name: String) {
        let key: Bytes = Bytes(spelling.utf8)
        names[key] = names[key] ?? Bytes(name.utf8)
    }

    /// Matches addresses with or without a checksum, but not the beginning of a longer hex string.
    package func naming(_ text: String) -> String {
        let bytes: Bytes = Bytes(text.utf8)
        var (result, copied): (Bytes, Int) = ([], 0)
        for start in bytes.indices.dropLast()
        where bytes[start + 1] == UInt8(ascii: "x") && bytes[start] == UInt8(ascii: "0") && start >= copied {
            let end: Int = bytes[(start + 2)...].prefix { hexValue($0) != nil }.endIndex
            guard let name = names[bytes[start..<end].map { $0 | Self.lowerCaseBit }] else { continue }
            result += bytes[copied..<start]
            // Logs introduce a node as "cn1 (0x5aaeb605)".
            if bytes[end...].first == UInt8(ascii: ")"), result.suffix(name.count + 2) == (name + " (".utf8)[...] {
                result.removeLast(2)
                copied = end + 1
            } else {
                result += name
                copied = end
            }
        }
        return copied == 0 ? text : String(decoding: result + bytes[copied...], as: UTF8.self)
    }
}
