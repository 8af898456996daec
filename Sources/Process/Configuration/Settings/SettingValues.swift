/// Values for settings of the `SettingTable`. A manifest has one for every setting, and options have only a few.
package struct SettingValues: Hashable, Sendable {
    /// The wrapper keeps casts from unwrapping or converting a value.
    private struct Stored<Value: Hashable & Sendable>: Hashable {
        let value: Value
    }

    private var stored: [String: any Hashable & Sendable] = [:]

    static let manifestDefaults: SettingValues = SettingTable.all.reduce(into: .init()) {
        $1.setDefault(in: &$0, ofNode: false)
    }
    static let nodeDefaults: SettingValues = SettingTable.all.filter { $0.isForNodes }.reduce(into: .init()) {
        $1.setDefault(in: &$0, ofNode: true)
    }

    package init() {}

    package var keys: Set<String> { Set(stored.keys) }

    /// Nil if the setting has no value here.
    package subscript<Scope, Value>(given property: KeyPath<SettingTable, Setting<Scope, Value>>) -> Value? {
        get { (stored[SettingTable.key(property)] as? Stored<Value>)?.value }
        set { stored[SettingTable.key(property)] = newValue.map { Stored(value: $0) } }
    }

    subscript<Scope, Value>(setting: Setting<Scope, Value>) -> Value {
        get {
            guard let found = stored[setting.key] as? Stored<Value> else {
                preconditionFailure("\(setting.key) has no value")
            }
            return found.value
        }
        set { stored[setting.key] = Stored(value: newValue) }
    }

    /// Copies the values that `other` has for the selected settings.
    package mutating func copy(
        from other: SettingValues, where isSelected: (any SettingDeclaration) -> Bool = { _ in true }
    ) {
        for setting in SettingTable.all where isSelected(setting) {
            if let value = other.stored[setting.key] { stored[setting.key] = value }
        }
    }

    package func differs(from other: SettingValues, in setting: any SettingDeclaration) -> Bool {
        stored[setting.key].map { AnyHashable($0) } != other.stored[setting.key].map { AnyHashable($0) }
    }

    package static func == (left: SettingValues, right: SettingValues) -> Bool {
        !SettingTable.all.contains { left.differs(from: right, in: $0) }
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(stored.mapValues { AnyHashable($0) }) }
}

extension SettingTable {
    package static func key<Scope, Value>(_ property: KeyPath<SettingTable, Setting<Scope, Value>>) -> String {
        shared[keyPath: property].key
    }
}
