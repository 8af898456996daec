package import Configuration
internal import FaultCatalog
internal import JSON
internal import Lab

/// An action or a condition that a feature adds to scenario files. Its description appears in progress lines and results.
package protocol ScenarioTerm: Sendable, CustomStringConvertible {
    /// The value of "do" or "see".
    static var name: String { get }

    /// Its own keys in the step or the expectation, and how they make the term.
    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self>
}

extension ScenarioTerm {
    static func featureKeys(in outline: ScenarioOutline) -> ScenarioKeys<FeatureTerm> {
        .init(keys(in: outline)) { FeatureTerm(name: name, summary: $0.description, body: $0) }
    }
}

/// An action or an expectation that a scenario file can name, whether it is built in or a feature's.
struct TermDeclaration<Value> {
    let name: String
    var alias: String?
    let keys: () -> ScenarioKeys<Value>
}

extension JSONReader {
    /// Reads the term that `nameKey` names. The object may have the `commonKeys` besides those of the term.
    func term<Value>(
        namedBy nameKey: String, among terms: [TermDeclaration<Value>], commonKeys: [String] = []
    ) throws(JSONMismatch) -> Value {
        let names: [(String, Int)] = terms.enumerated().flatMap { index, term in
            [term.name, term.alias].compactMap { $0.map { ($0, index) } }
        }
        let keys: ScenarioKeys<Value> = terms[try required(nameKey, .keyword(among: names) { $0.0 }).1].keys()
        try rejectKeys(otherThan: [nameKey] + commonKeys + keys.names)
        return try keys.read(self)
    }
}

/// The terms that scenario files may use besides the built-in ones.
package struct ScenarioVocabulary: Sendable {
    let actions, conditions: [any ScenarioTerm.Type]

    package init(actions: [any ScenarioTerm.Type] = [], conditions: [any ScenarioTerm.Type] = []) {
        (self.actions, self.conditions) = (actions, conditions)
    }
}

/// What a term can be checked against before anything is started.
package struct ScenarioOutline: Sendable {
    /// The scenario's file. Paths in it are relative to its directory.
    package let file: String
    /// The settings of the network.
    package let manifest: TestnetManifest
    let vocabulary: ScenarioVocabulary
    /// The defaults of an inject step.
    let fault: String?
    let level: FaultLevel?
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
}
