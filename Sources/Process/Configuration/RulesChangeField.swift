internal import Chain
internal import JSON
internal import Primitives

extension JSONField {
    /// `{"version": 3, "height": 1200}`.
    func rulesChange() throws(ConfigurationError) -> RulesChange {
        try object(["version", "height"])
        return RulesChange(
            version: try self["version"].unsigned(ChainRules.versions),
            height: try self["height"].unsigned(1...(1 << 53)))
    }
}

extension RulesChange {
    var json: JSONValue { .object(["version": .integer(Int64(version)), "height": .integer(Int64(height))]) }
}
