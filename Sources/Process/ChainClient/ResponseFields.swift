import Chain
public import ChainAccess
public import JSON
import NodeAPI
public import Primitives

// Strict readers for a node's responses. A missing or malformed value throws; it is never read as zero.
extension JSONValue {
    /// A field that must be present and not null.
    public func field(_ name: String) throws(ChainError) -> JSONValue {
        guard let value = self[name], !value.isNull else { throw unexpected("an object with \"\(name)\"") }
        return value
    }

    public func elements() throws(ChainError) -> [JSONValue] {
        guard let items = array else { throw unexpected("an array") }
        return items
    }

    /// The items of an array that may be left out.
    package func list<Item>(_ name: String, _ read: (JSONValue) throws(ChainError) -> Item) throws(ChainError) -> [Item]
    {
        try (self[name]?.nonNull?.elements() ?? []).map(read)
    }

    /// A count that servers leave out, or set to null, when it is zero.
    package func countOrZero(_ name: String) throws(ChainError) -> UInt64 { try self[name]?.nonNull?.uint64() ?? 0 }

    /// A number for people, and a question mark if it is missing.
    package func shown(_ name: String) -> String { self[name]?.unsigned.map { "\($0)" } ?? "?" }

    package func counted(_ name: String, as noun: String) -> String {
        self[name]?.unsigned?.counted(noun) ?? "? \(noun)s"
    }

    package func string() throws(ChainError) -> String { try parsed("a string") { $0 } }

    public func uint256() throws(ChainError) -> UInt256 {
        try parsed("a hex quantity") { $0.hasPrefix("0x") && $0.utf8.count > 2 ? try UInt256(hex: $0) : nil }
    }

    /// A hex quantity, or a JSON number.
    public func uint64() throws(ChainError) -> UInt64 {
        guard let unsigned else { throw unexpected("a quantity of at most 64 bits") }
        return unsigned
    }

    public func hexData() throws(ChainError) -> Bytes { try parsed("hex data") { try Bytes(hex: $0) } }
    public func hash32() throws(ChainError) -> Hash32 { try parsed("a hash") { try Hash32(hex: $0) } }
    public func accountAddress() throws(ChainError) -> Address { try parsed("an address") { try Address(hex: $0) } }

    /// A value that is sent as the hex of its RLP.
    public func decodedRLP<Value: RLPDecodable>(_ what: String) throws(ChainError) -> Value {
        let bytes = try hexData()
        do throws(RLPError) { return try Value(rlp: bytes) } catch {
            throw .malformed("cannot decode \(what): \(error)")
        }
    }

    public func chainLog() throws(ChainError) -> ChainLog {
        do { return try ChainLog(json: self) } catch { throw .malformed(error.description) }
    }

    public func chainReceipt() throws(ChainError) -> ChainReceipt {
        do { return try ChainReceipt(json: self) } catch { throw .malformed(error.description) }
    }

    private func parsed<Value>(_ expected: String, _ parse: (String) throws -> Value?) throws(ChainError) -> Value {
        guard let text = self.string, let value = try? parse(text) else { throw unexpected(expected) }
        return value
    }

    private func unexpected(_ expected: String) -> ChainError { .malformed("expected \(expected), found \(summary)") }
}
