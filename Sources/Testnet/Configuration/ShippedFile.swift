public import Lab
public import Primitives

/// A file of the repository's `configs` as it is inside the program: a manifest, or a scenario of the lab.
public struct ShippedFile: Sendable {
    /// Without its folder and `.json`: "default", "overspend".
    public let name: String
    public let isScenario: Bool
    /// What stands in it.
    public let text: String

    /// The manifests first, each kind by name.
    public static let all: [ShippedFile] = embeddedFiles.filter { !$0.path.hasPrefix("court/") }.map { path, text in
        let parts = path.split(separator: "/")
        return ShippedFile(
            name: String(parts.last?.dropLast(".json".count) ?? ""), isScenario: parts.first == "scenarios", text: text)
    }

    /// The bytes under `key` in a file of `configs/court`, where compiled contracts and programs are.
    public static func compiled(_ name: String, _ key: String) throws(ConfigurationError) -> Bytes {
        let path = "court/\(name).json"
        guard let file = embeddedFiles.first(where: { $0.path == path }) else {
            throw .senseless(file: path, reason: "the program was built without it")
        }
        return try JSONField(JSONTree(parsing: Bytes(file.text.utf8), file: path), file: path)[key].data()
    }

    func document() throws(ConfigurationError) -> JSONTree {
        try JSONTree(parsing: Bytes(text.utf8), file: "\(name).json")
    }
}

extension Scenario {
    /// The scenarios inside the program, in the order of the catalogue.
    public static func shipped() throws(ConfigurationError) -> [Scenario] {
        var scenarios: [Scenario] = []
        for file in ShippedFile.all where file.isScenario {
            scenarios.append(try Scenario(document: try file.document(), file: "\(file.name).json"))
        }
        return inOrder(scenarios)
    }

    /// The scenario inside the program that has the name `place`, or else the one in that file, which ends with `.json`.
    public init(at place: String) throws(ConfigurationError) {
        guard let shipped = ShippedFile.all.first(where: { $0.isScenario && $0.name == place }) else {
            try self.init(file: place)
            return
        }
        try self.init(document: try shipped.document(), file: place)
    }
}
