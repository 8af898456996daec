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
        try JSONValue.reading(path) { (document) throws(ConfigurationError) in
            let field = JSONField(document, file: path)["decision"]
            guard let bytes = try? Bytes(hex: try field.string()), let decision = try? Decision(rlp: bytes) else {
                throw field.fault("a recovery record written by `apply-recovery --from`")
            }
            guard json(of: decision) == document else {
                throw field.fault("a record that matches the other fields of the file (the file has been edited)")
            }
            return decision
        }
    }

    public func write(_ decision: Decision) throws(ConfigurationError) {
        try SettingsFile.write(json(of: decision).json(pretty: true), to: path)
    }

    private func json(of decision: Decision) -> JSONValue {
        let recovery = decision.recovery
        return [
            "from": .integer(Int64(clamping: recovery.height)), "block": .string(recovery.block.hex),
            "council": .array(recovery.council.members.map { .string($0.address.hex) }),
            "signed": .array(decision.seals.map { .string($0.validator.hex) }),
            "decision": .string(decision.rlp.hex),
        ]
    }
}
