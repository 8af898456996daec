package import Configuration
package import JSON
package import Lab

extension Scenario {
    /// The lab's scenarios inside the program, in the order of the catalogue.
    package static func shipped() throws(ConfigurationError) -> [Scenario] {
        var scenarios: [Scenario] = []
        for file in ShippedFile.all where file.directory == "scenarios" {
            scenarios.append(try Scenario(document: try file.document(), file: "\(file.name).json"))
        }
        return inOrder(scenarios)
    }

    /// The scenario inside the program that has the name `place`, or else the one in that file.
    package init(at place: String, vocabulary: ScenarioVocabulary = .init()) throws(ConfigurationError) {
        guard let shipped = Self.shippedFile(named: place) else {
            try self.init(file: place, vocabulary: vocabulary)
            return
        }
        try self.init(document: try shipped.document(), file: place, vocabulary: vocabulary)
    }

    /// The same as a document that has not been checked.
    package static func document(at place: String) throws(ConfigurationError) -> JSONValue {
        if let shipped = shippedFile(named: place) { try shipped.document() } else { try JSONValue(file: place) }
    }

    private static func shippedFile(named name: String) -> ShippedFile? {
        ShippedFile.all.first { $0.isScenario && $0.name == name }
    }
}
