internal import Chain
internal import JSON
internal import NativeCalls
internal import Primitives

extension JSONFormat<[FeatureEntry]> {
    /// `{"counter": true, "channels": {"version": 2, "parameters": {"window": 60}}}`, sorted by name.
    ///
    /// `true` is version 1 without parameters, and `false` leaves the feature out.
    static let features: JSONFormat<[FeatureEntry]> = .init("an object", schema: JSONSchema.object) {
        json throws(JSONMismatch) in
        let entries: [FeatureEntry?] = try json.readEntries { name, value throws(JSONMismatch) in
            if let isEnabled = value.bool { return isEnabled ? FeatureEntry(name: name) : nil }
            guard value.object != nil else {
                throw JSONMismatch(expected: "true, false, or an object with version and parameters", found: value)
            }
            var named: FeatureEntry = try entry.read(value)
            named.name = name
            return named
        }
        var rules: ChainRules = .defaults
        for case let entry? in entries {
            rules.features.append(entry)
            do throws(FeatureError) { try rules.checkFeatures() } catch { throw JSONMismatch("\(error)") }
        }
        return rules.features
    } write: { entries in
        .object(JSONObject(entries.map { JSONObject.Member($0.name, entry.write($0)) }))
    }

    /// Like `features`, but rejects a feature or version that this program does not have. Amendments are left out,
    /// because a new network gets them by default.
    static let installedFeatures: JSONFormat<[FeatureEntry]> = features.reading { json, all throws(JSONMismatch) in
        let entries: [FeatureEntry] = try all.read(json).withoutAmendments
        for entry in entries {
            do throws(FeatureError) { _ = try InstalledFeatures.all.feature(for: entry) } catch {
                throw JSONMismatch("\(error)")
            }
        }
        return entries
    }

    private static let entry: JSONFormat<FeatureEntry> = .settings("FeatureSettings", blank: .init(name: "")) {
        fields in
        fields.defaulted("version", \.version, .integer(in: 1...UInt64.max))
        fields.sparse("parameters", \.parameters, parameters)
    }

    /// An object of named numbers, or bytes in hex for a feature with a format of its own.
    private static let parameters: JSONFormat<Bytes> = .code.reading { json, hex throws(JSONMismatch) in
        guard let fields = json.object?.sortedFields else { return try hex.read(json) }
        guard fields.count <= FeatureParameters.countMax else {
            throw JSONMismatch(expected: "at most \(FeatureParameters.countMax) parameters", found: json)
        }
        var named: FeatureParameters = .init()
        for (name, _) in fields {
            guard FeatureEntry.isName(name) else {
                let expected = "a name of at most \(FeatureEntry.nameBytesMax) letters and digits, the first lowercase"
                throw JSONMismatch(.wrong(expected: expected, found: "\"\(name)\""))
            }
            named[name] = try JSONReader(json).required(name, JSONFormat<UInt256>.amount)
        }
        return named.bytes
    }.written { bytes in
        guard let named = FeatureParameters(bytes: bytes) else { return .string(bytes.hex) }
        return .object(JSONObject(named.all.map { JSONObject.Member($0.name, .string($0.value.description)) }))
    }
}
