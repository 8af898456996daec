public import Chain
import JSON
import Primitives

/// A decision as operators pass it around: what it says, for people, and its encoding, which counts.
public struct DecisionFile: Sendable {
    private let path: String

    public init(path: String) {
        self.path = path
    }

    /// - Throws: Where it is no decision, or its readable part says something else than its encoding.
    public func read() throws(ConfigurationError) -> Decision {
        try Self.format.load(file: path)
    }

    /// Nil unless the path is a regular file with contents.
    package func existing() throws(ConfigurationError) -> Decision? {
        try UserFile(path).contents().isEmpty ? nil : read()
    }

    public func write(_ decision: Decision) throws(ConfigurationError) {
        try UserFile(path).replace(with: Self.format.write(decision).json(pretty: true))
    }

    private static let encodingKey: String = "decision"
    private static let encoding: JSONFormat<Decision> = .text(
        "a recovery record written by `apply-recovery --from`", parse: { try? Decision(rlp: Bytes(hex: $0)) },
        write: { $0.rlp.hex })

    private static let format: JSONFormat<Decision> = .output("RecoveryFile") { fields in
        fields.derived("from", .unsigned) { $0.recovery.height }
        fields.derived("block", .hash) { $0.recovery.block }
        fields.derived("council", .array(.address)) { $0.recovery.council.members.map(\.address) }
        fields.derived("signed", .array(.address)) { $0.seals.map(\.validator) }
        fields.derived(encodingKey, encoding) { $0 }
    }.reading { json, output throws(JSONMismatch) in
        let reader: JSONReader = try .init(json)
        let decision: Decision = try reader.required(encodingKey, encoding)
        guard output.write(decision) == json else {
            throw reader.mismatch(
                encodingKey, expected: "a record that matches the other fields of the file (the file has been edited)")
        }
        return decision
    }
}
