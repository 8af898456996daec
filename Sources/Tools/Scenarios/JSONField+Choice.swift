package import Configuration

extension JSONField {
    /// The case of an enumeration that has this name.
    package func choice<Choice: RawRepresentable<String> & CaseIterable>() throws(ConfigurationError) -> Choice {
        guard let choice = Choice(rawValue: try string()) else {
            throw fault("one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return choice
    }
}
