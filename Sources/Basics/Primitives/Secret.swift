/// A token, a mnemonic or a private key. It prints as redacted, also as part of another value.
public struct Secret<Value: Hashable & Sendable>: Hashable, Sendable {
    /// Only for deriving keys, for authentication, for owner-only files, and for anvil's banner, which tools parse.
    public let revealed: Value

    public init(_ value: Value) { revealed = value }
}

extension Secret: CustomStringConvertible, CustomReflectable {
    public var description: String { "(redacted)" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}

extension Secret: ExpressibleByUnicodeScalarLiteral, ExpressibleByExtendedGraphemeClusterLiteral,
    ExpressibleByStringLiteral
where Value == String {
    public init(stringLiteral text: String) { self.init(text) }
}
