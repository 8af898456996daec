package import Configuration
internal import Lab

/// An action or a condition that a feature adds to scenario files. Its description appears in progress lines and results.
package protocol ScenarioTerm: Sendable, CustomStringConvertible {
    /// The value of "do" or "see".
    static var name: String { get }
    /// Its own keys in the step or the expectation.
    static var keys: [String] { get }

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError)
}

/// The terms that scenario files may use besides the built-in ones.
package struct ScenarioVocabulary: Sendable {
    let actions, conditions: [any ScenarioTerm.Type]

    package init(actions: [any ScenarioTerm.Type] = [], conditions: [any ScenarioTerm.Type] = []) {
        (self.actions, self.conditions) = (actions, conditions)
    }
}

/// What a term can be checked against before anything is started.
package struct ScenarioOutline {
    /// The scenario's file. Paths in it are relative to its directory.
    package let file: String
    /// The settings of the network.
    package let manifest: TestnetManifest
    let vocabulary: ScenarioVocabulary
    /// The actions so far, including that of an expectation's own step.
    var disruptions: [Disruption] = []

    /// The earlier actions of one type.
    package func earlier<Action: ScenarioTerm>(_: Action.Type) -> [Action] {
        disruptions.compactMap { if case .feature(let term) = $0 { term.body as? Action } else { nil } }
    }

    package var hasInjectedFault: Bool { disruptions.contains { $0.kind == .inject } }
    package var validators: [String] {
        (0..<manifest.council).map(manifest.nodeName) + disruptions.compactMap(\.newcomer)
    }
    package var rangers: [String] { (0..<manifest.rangers).map { manifest.nodeName(manifest.council + $0) } }

    /// Reads the term that `field[key]` names. Nil if that is one of `builtIn`.
    ///
    /// - Parameter commonKeys: The keys that the field may have besides the term's own.
    func term(
        _ field: JSONField, namedBy key: String, among types: [any ScenarioTerm.Type], builtIn: [String],
        commonKeys: [String]
    ) throws(ConfigurationError) -> FeatureTerm? {
        let name = try field[key].choice(among: builtIn + types.map { $0.name }, by: \.self)
        guard let type = types.first(where: { $0.name == name }) else { return nil }
        try field.object(commonKeys + type.keys)
        let body = try type.init(field, in: self)
        return FeatureTerm(name: name, summary: body.description, body: body)
    }
}
