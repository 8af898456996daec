import Chain
import JSON
import Primitives

extension ParentTerms {
    /// What `JSONField.parentTerms` reads.
    var json: JSONValue {
        [
            "chainId": .integer(Int64(clamping: chainID)), "identity": .string(identity.hex),
            "council": .string(council.hex), "committeeSizeMax": .integer(Int64(clamping: committeeSizeMax)),
            "line": .array(line.map { .integer(Int64(clamping: $0)) }),
        ]
    }
}

extension JSONField {
    /// The chain above the one that the file is about.
    func parentTerms() throws(ConfigurationError) -> ParentTerms {
        try object(["chainId", "identity", "council", "committeeSizeMax", "line"])
        return ParentTerms(
            chainID: try self["chainId"].unsigned(), identity: try self["identity"].hash(),
            council: try self["council"].hash(),
            committeeSizeMax: try self["committeeSizeMax"].unsigned(1...UInt64(Council.memberMax)),
            line: try self["line"].present?.array(max: ParentTerms.lineMax)
                .map { (field) throws(ConfigurationError) in try field.unsigned() } ?? [])
    }

    private func hash() throws(ConfigurationError) -> Hash32 {
        guard let word, let hash = try? Hash32(hex: word) else { throw fault("a hash: 0x and 64 hex digits") }
        return hash
    }
}
