package import Chain
package import JSON

/// A setting that the launcher copies from the manifest into the config.json of each node.
public typealias NodeSetting<Value: Hashable & Sendable> = Setting<NodeConfiguration, Value>
/// A setting that only a manifest has. The launcher uses it for the genesis or for the layout of the network.
public typealias NetworkSetting<Value: Hashable & Sendable> = Setting<TestnetManifest, Value>

/// One row of the `SettingTable`. `Scope` makes it a compile error to ask a node for a setting that it does not get.
public final class Setting<Scope, Value: Hashable & Sendable>: SettingDeclaration {
    package let key: String
    package let alias: String?
    package let summary: String
    package let option: SettingOption?
    package let traits: Set<SettingTrait>
    package let comparison: ExistingNetwork.Comparison?
    let format: JSONFormat<Value>
    private let defaultValue: Value
    private let nodeDefault: Value
    private let shownDefault: String?
    private let optionFormat: JSONFormat<Value>

    /// - Parameters:
    ///   - shownDefault: Describes the default in the reference, if its JSON does not.
    ///   - nodeDefault: The value for a config.json without the key, if that differs from the manifest's default.
    ///   - summary: The description in the reference, in Markdown.
    ///   - optionFormat: The format of the option's value, if that differs from the format in files.
    ///   - comparison: Makes the setting fixed, and tells whether an existing network has the requested value.
    init(
        _ key: String, alias: String? = nil, _ format: JSONFormat<Value>, default defaultValue: Value,
        shownAs shownDefault: String? = nil, nodeDefault: Value? = nil, traits: Set<SettingTrait> = [],
        _ summary: String, option: SettingOption? = nil, optionFormat: JSONFormat<Value>? = nil,
        fixed comparison: ExistingNetwork.Comparison? = nil
    ) {
        (self.key, self.alias, self.format, self.summary) = (key, alias, format, summary)
        (self.defaultValue, self.shownDefault) = (defaultValue, shownDefault)
        self.nodeDefault = nodeDefault ?? defaultValue
        (self.option, self.optionFormat) = (option, optionFormat ?? format)
        (self.traits, self.comparison) = (traits, comparison)
    }

    package var isForNodes: Bool { Scope.self == NodeConfiguration.self }

    package var defaultText: String { shownDefault ?? markdown(defaultValue) }

    package func setDefault(in values: inout SettingValues, ofNode: Bool) {
        values[self] = ofNode ? nodeDefault : defaultValue
    }

    package func restricts(in values: SettingValues) -> Bool {
        traits.contains(.restriction) && format.write(values[self]) == .bool(false)
    }

    package func declare(inManifest fields: inout FieldTable<TestnetManifest>) {
        for name in names { fields.computed(name, format, get: { _ in nil }, set: { $0.values[self] = $1 }) }
    }

    package func declare(inNode fields: inout FieldTable<NodeConfiguration>) {
        let exception: String = nodeDefault == defaultValue ? "" : ", but the default is \(markdown(nodeDefault))"
        fields.computed(key, format, "Same as in the manifest" + exception) { [self] node in
            node.values[self] != nodeDefault ? node.values[self] : nil
        } set: {
            $0.values[self] = $1
        }
    }

    package func read(argument: String, into values: inout SettingValues) throws(JSONMismatch) {
        let schema: JSONValue = optionFormat.schema
        let json: JSONValue =
            switch schema["type"]?.string {
            case "integer": Int64(argument).map { .integer($0) } ?? .null
            case "string": .string(argument)
            default: Bool(argument).map { .bool($0) } ?? .string(argument)
            }
        do { values[self] = try optionFormat.read(json) } catch {
            let bounds: [String] = ["minimum", "maximum"].compactMap { schema[$0]?.summary }
            let expected: String = bounds.isEmpty ? optionFormat.expected : bounds.joined(separator: " to ")
            throw JSONMismatch(.wrong(expected: expected, found: argument))
        }
    }

    private func markdown(_ value: Value) -> String {
        let text: String = String(decoding: format.write(value).json(), as: UTF8.self)
        return ["null", "[]", "{}"].contains(text) ? "none" : "`\(text)`"
    }
}

/// A `Setting` without its types, for the code that handles all settings alike.
package protocol SettingDeclaration: Sendable {
    var key: String { get }
    /// A second key that a manifest may use instead.
    var alias: String? { get }
    var summary: String { get }
    var defaultText: String { get }
    var option: SettingOption? { get }
    var traits: Set<SettingTrait> { get }
    var comparison: ExistingNetwork.Comparison? { get }
    var isForNodes: Bool { get }

    func setDefault(in values: inout SettingValues, ofNode: Bool)
    /// Whether it is a restriction that is in force.
    func restricts(in values: SettingValues) -> Bool
    func declare(inManifest fields: inout FieldTable<TestnetManifest>)
    func declare(inNode fields: inout FieldTable<NodeConfiguration>)
    /// Reads the value of the setting's option.
    func read(argument: String, into values: inout SettingValues) throws(JSONMismatch)
}

extension SettingDeclaration {
    var names: [String] { [alias, key].compactMap(\.self) }

    /// Whether `up` may change the setting on a stopped network.
    package var canChange: Bool { comparison == nil && !traits.contains(.fixed) }

    package var isInheritedByShards: Bool {
        isForNodes ? !traits.contains(.rootOnly) : traits.contains(.inheritedByShards)
    }
}

package enum SettingTrait: Sendable {
    /// `up` does not change the setting. It refuses another value of a node setting; for a network setting, that takes
    /// a comparison.
    case fixed
    /// Shards do not inherit this node setting from their root.
    case rootOnly
    /// Shards inherit this network setting from their root.
    case inheritedByShards
    /// Only a chain with cheat codes may have another value than the default.
    case needsCheatCodes
    /// `false` restricts clients, so it stays in force if a later manifest omits the key.
    case restriction
}

/// The command-line option of a setting.
package struct SettingOption: Sendable {
    package enum Group: Sendable {
        case up
        /// `prepare` and `anvil` have these options as well.
        case genesis
    }

    /// The names without dashes. A single letter is a short option.
    package let names: [String]
    /// Nil for a flag.
    package let valueName: String?
    /// The value that the option stands for if it is given without one.
    package let implied: String?
    package let group: Group
    package let help: String

    init(_ names: String..., value: String? = nil, implies implied: String? = nil, group: Group = .up, help: String) {
        precondition(value != nil || implied != nil, "a flag must imply a value")
        (self.names, valueName, self.implied, self.group, self.help) = (names, value, implied, group, help)
    }
}

/// The facts with which `up` compares the fixed settings of a manifest.
package protocol ExistingNetwork {
    /// `actual` completes the error "the network has …".
    typealias Comparison = @Sendable (TestnetManifest, any ExistingNetwork) -> (isSame: Bool, actual: String)

    var genesis: Genesis { get }
    var validators: Int { get }
    var rangers: Int { get }
    var accounts: Int { get }
    var hasRequestedMnemonic: Bool { get }
    var hasRequestedBalances: Bool { get }
    var hasRequestedAllocation: Bool { get }
}

extension ExistingNetwork {
    var rules: ChainRules { genesis.rules }
}

extension SettingTable {
    /// The rows of the tables in docs/reference/configuration.md, which scripts/references.py writes.
    package static var reference: JSONValue {
        let rows: [JSONValue] = all.map {
            [
                "keys": .texts($0.names), "default": .string($0.defaultText), "canChange": .bool($0.canChange),
                "description": .string($0.summary),
            ]
        }
        let node: JSONValue = NodeConfiguration.format.schema
        return [
            "manifest": .array(rows),
            "node": .array(JSONSchema.properties(of: node).map { $0.value.setting(["key": .string($0.name)]) }),
        ]
    }
}
