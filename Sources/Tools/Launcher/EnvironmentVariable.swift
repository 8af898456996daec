/// One assignment in `.env`.
package struct EnvironmentVariable: Sendable {
    package let name: String
    package let value: String

    init(_ name: String, _ value: some CustomStringConvertible) {
        self.name = String(name.uppercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
        self.value = value.description
    }

    /// A shell reads the value back exactly. It has no quotes unless it needs them, because `docker --env-file` keeps them.
    var line: String {
        let word: String = Invocation.quoted(value)
        // An assignment does not expand patterns, so the brackets of an IPv6 address need no quotes.
        let unbracketed: String = value.filter { !"[]".contains($0) }
        if Invocation.quoted(unbracketed) == unbracketed { return "\(name)=\(value)\n" }
        // Readers of dotenv files do not understand how a shell escapes the apostrophes of a derivation path.
        let isLiteral: Bool = !value.utf8.contains(where: "\"$`\\!".utf8.contains)
        return "\(name)=\(isLiteral ? "\"\(value)\"" : word)\n"
    }
}
