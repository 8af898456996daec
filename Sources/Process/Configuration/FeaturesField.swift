internal import Chain
internal import JSON
internal import NativeCalls
internal import Primitives

extension JSONField {
    /// `{"counter": true, "channels": {"version": 2, "parameters": {"window": 60}}}`, sorted by name.
    ///
    /// `true` is version 1 without parameters, and `false` leaves the feature out.
    func features() throws(ConfigurationError) -> [FeatureEntry] {
        var rules = ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero)
        for (name, field) in try members() where field.value != false {
            rules.features.append(try field.featureEntry(named: name))
            do throws(FeatureError) { try rules.checkFeatures() } catch { throw invalid(error) }
        }
        return rules.features
    }

    /// Like `features()`, but rejects a feature or version that this program does not have. Amendments are left out,
    /// because a new network gets them by default.
    func installedFeatures() throws(ConfigurationError) -> [FeatureEntry] {
        let entries = try features().withoutAmendments
        for entry in entries {
            do throws(FeatureError) { _ = try InstalledFeatures.all.feature(for: entry) } catch { throw invalid(error) }
        }
        return entries
    }

    private func invalid(_ error: FeatureError) -> ConfigurationError {
        .senseless(file: file, reason: "\(keyPath): \(error)")
    }

    private func featureEntry(named name: String) throws(ConfigurationError) -> FeatureEntry {
        if value == true { return FeatureEntry(name: name) }
        guard case .object = value else { throw fault("true, false, or an object with version and parameters") }
        try object(["version", "parameters"])
        return FeatureEntry(
            name: name, version: try self["version"].present?.unsigned(1...UInt64.max) ?? 1,
            parameters: try self["parameters"].present?.featureParameters() ?? [])
    }

    /// An object of named numbers, or bytes in hex for a feature with a format of its own.
    private func featureParameters() throws(ConfigurationError) -> Bytes {
        guard case .object = value else { return try data() }
        let fields = try members()
        guard fields.count <= FeatureParameters.countMax else {
            throw fault("at most \(FeatureParameters.countMax) parameters")
        }
        var parameters = FeatureParameters()
        for (name, field) in fields {
            guard FeatureEntry.isName(name) else {
                let expected = "a name of at most \(FeatureEntry.nameBytesMax) letters and digits, the first lowercase"
                throw .wrong(file: file, keyPath: keyPath, expected: expected, found: "\"\(name)\"")
            }
            parameters[name] = try field.amount()
        }
        return parameters.bytes
    }
}

extension [FeatureEntry] {
    /// The object that `JSONField.features()` reads.
    var json: JSONValue { .object([String: JSONValue](uniqueKeysWithValues: map { ($0.name, $0.json) })) }
}

extension FeatureEntry {
    fileprivate var json: JSONValue {
        var members: [String: JSONValue] = [:]
        members["version"] = Int64(exactly: version).map { JSONValue.integer($0) } ?? .string("\(version)")
        guard !parameters.isEmpty else { return .object(members) }
        if let named = FeatureParameters(bytes: parameters) {
            let values = named.all.map { ($0.name, JSONValue.string($0.value.description)) }
            members["parameters"] = .object([String: JSONValue](uniqueKeysWithValues: values))
        } else {
            members["parameters"] = .string(parameters.hex)
        }
        return .object(members)
    }
}
