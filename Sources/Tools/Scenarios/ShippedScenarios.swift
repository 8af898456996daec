package import Configuration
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
        guard let shipped = ShippedFile.all.first(where: { $0.isScenario && $0.name == place }) else {
            try self.init(file: place, vocabulary: vocabulary)
            return
        }
        try self.init(document: try shipped.document(), file: place, vocabulary: vocabulary)
    }
}
