import ArgumentParser
import Configuration

/// The options that one group of the `SettingTable` declares.
///
/// ArgumentParser finds the options of a type in its mirror, and passes their values to `init(from:)`. Both are
/// implemented here from the table, so an option needs no property. Each group needs a type of its own, because the
/// parser decodes each type only once.
protocol SettingOptions: ParsableArguments, CustomReflectable {
    static var group: SettingOption.Group { get }
    /// The text of each option that was given, by the key of its setting.
    var arguments: [String: String] { get set }
}

struct UpSettingOptions: SettingOptions {
    static let group: SettingOption.Group = .up
    var arguments: [String: String] = [:]
}

struct GenesisSettingOptions: SettingOptions {
    static let group: SettingOption.Group = .genesis
    var arguments: [String: String] = [:]
}

extension SettingOptions {
    private static var declared: [(setting: any SettingDeclaration, option: SettingOption)] {
        SettingTable.all.compactMap { setting in setting.option.flatMap { $0.group == group ? (setting, $0) : nil } }
    }

    var customMirror: Mirror {
        let children: [Mirror.Child] = Self.declared.map { ($0.setting.key, $0.option.definition) }
        return Mirror(self, children: children)
    }

    init(from decoder: any Decoder) throws {
        self.init()
        let container: KeyedDecodingContainer<SettingKey> = try decoder.container(keyedBy: SettingKey.self)
        for (setting, option) in Self.declared {
            let key: SettingKey = .init(stringValue: setting.key)
            if option.valueName != nil {
                arguments[setting.key] = try container.decode(Option<String?>.self, forKey: key).wrappedValue
            } else if try container.decode(Flag<Bool>.self, forKey: key).wrappedValue {
                arguments[setting.key] = option.implied
            }
        }
    }

    func validate() throws { _ = try values() }

    func values() throws(ValidationError) -> SettingValues {
        var values: SettingValues = .init()
        for (setting, option) in Self.declared {
            guard let argument = arguments[setting.key] else { continue }
            do { try setting.read(argument: argument, into: &values) } catch {
                throw ValidationError("--\(option.names.first { $0.count > 1 } ?? setting.key): \(error)")
            }
        }
        return values
    }
}

extension SettingOption {
    /// The property wrapper that a command would declare for this option.
    fileprivate var definition: Any {
        let name: NameSpecification = .init(
            names.map { $0.count == 1 ? NameSpecification.Element.customShort(Character($0)) : .customLong($0) })
        let help: ArgumentHelp = .init(help, valueName: valueName)
        guard valueName != nil else { return Flag<Bool>(wrappedValue: false, name: name, help: help) }
        guard let implied else { return Option<String?>(name: name, help: help) }
        return Option<String?>(wrappedValue: nil, name: name, defaultAsFlag: implied, help: help)
    }
}

private struct SettingKey: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }

    init?(intValue: Int) { nil }
}
