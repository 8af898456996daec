internal import Configuration
internal import FaultCatalog
package import JSON
internal import Lab
internal import LinkModel

// The formats of values in scenario files.

extension JSONFormat {
    /// A format without a writer. The program never writes a scenario file.
    package static func scenarioValue(_ expected: String, read: @escaping Read) -> JSONFormat<Value> {
        JSONFormat(expected, schema: [:], read: read) { _ in preconditionFailure("scenario files are only read") }
    }

    /// Converts what this format has read, whose own errors stay as they are. Nil rejects the value.
    package func converting<Other>(
        _ expected: String, _ convert: @escaping @Sendable (Value) -> Other?
    ) -> JSONFormat<Other> {
        .scenarioValue(self.expected) { json throws(JSONMismatch) in
            guard let value = convert(try self.read(json)) else { throw JSONMismatch(expected: expected, found: json) }
            return value
        }
    }

    /// Adds a check to this format, whose own errors stay as they are.
    package func checking(_ expected: String, _ isValid: @escaping @Sendable (Value) -> Bool) -> JSONFormat<Value> {
        converting(expected) { isValid($0) ? $0 : nil }
    }
}

extension JSONFormat<[String]> {
    static let nodeNames: JSONFormat<[String]> = array(.string, max: Scenario.councilMax + Scenario.rangersMax)
        .checking("at least one node name") { !$0.isEmpty }

    /// A list of some of the `known` names.
    package static func keywords(among known: [String]) -> JSONFormat<[String]> {
        array(.keyword(among: known) { $0 }, max: known.count)
            .checking("one or more of \(known.joined(separator: ", "))") { !$0.isEmpty }
    }
}

extension JSONFormat<LinkChoice> {
    static let links: JSONFormat<Value> = JSONFormat<String>.string.converting(
        "\"all\", a node name, or two node names joined by -, such as \"cn1-cn2\""
    ) {
        LinkChoice(text: $0)
    }
}

/// The first culprit of an injection, and the number of colluders that `{"first": N}` gives.
typealias StepCulprit = (first: Disruption.Culprit, count: Int?)

extension JSONFormat<StepCulprit> {
    static let culprit: JSONFormat<Value> = .scenarioValue("a string") { json throws(JSONMismatch) in
        if case .object = json { return (.proposer, try json.read(.required("first", .validatorCount))) }
        let name: String = try JSONFormat<String>.string.read(json)
        return (name == "proposer" ? .proposer : name == "next-proposer" ? .nextProposer : .node(name), nil)
    }
}

extension JSONFormat<Colluders<String>> {
    static let colluders: JSONFormat<Value> = .scenarioValue("a number or a list of validators") {
        json throws(JSONMismatch) in
        try json.array == nil
            ? .count(JSONFormat<Int>.validatorCount.read(json)) : .named(JSONFormat<[String]>.nodeNames.read(json))
    }
}

extension JSONFormat<Expectation.Guilty> {
    static let guilty: JSONFormat<Value> = .scenarioValue("a string") { json throws(JSONMismatch) in
        switch json {
        case "culprits": return .culprits
        case "proposer": return .proposer
        case "sealers": return .sealers
        case .object:
            return try json.read(
                .init(.optional("atLeast", .validatorCount), .optional("together", .validatorCount)) {
                    (atLeast: Int?, together: Int?) throws(TermRejection) in
                    if let atLeast, together == nil { return .atLeast(atLeast) }
                    if let together, atLeast == nil { return .together(together) }
                    throw .object("either atLeast or together")
                })
        default:
            throw JSONMismatch(
                expected: #""culprits", "proposer", "sealers", {"atLeast": N} or {"together": N}"#, found: json)
        }
    }
}

extension JSONFormat<Expectation.Scope> {
    static let scope: JSONFormat<Value> = .scenarioValue("a string") { json throws(JSONMismatch) in
        if case .array = json { return .nodes(try JSONFormat<[String]>.nodeNames.read(json)) }
        let groups: KeyValuePairs<String, Value> = [
            "every-node": .everyNode, "every-honest-node": .everyHonestNode, "every-ranger": .everyRanger,
            "every-council-node": .everyCouncilNode, "someone": .someone,
        ]
        if let group = groups.first(where: { $0.key == json.string }) { return group.value }
        throw JSONMismatch(
            expected: "a list of node names, or one of \(groups.map(\.key).joined(separator: ", "))", found: json)
    }
}

extension JSONFormat<Expectation.Subject> {
    static let subject: JSONFormat<Value> = JSONFormat<String>.string.converting("a string") {
        $0 == "anybody" ? .anybody : $0 == "culprits" ? .culprits : .node($0)
    }
}

extension JSONFormat<Int> {
    fileprivate static let validatorCount: JSONFormat<Int> = .integer(in: 1...Scenario.councilMax)
}

extension JSONValue {
    /// Reads an object that has only these `keys`, and the `others` that the caller reads.
    func read<Value>(_ keys: ScenarioKeys<Value>, besides others: [String] = []) throws(JSONMismatch) -> Value {
        let reader: JSONReader = try .init(self, options: .readsNull)
        try reader.rejectKeys(otherThan: keys.names + others)
        return try keys.read(reader)
    }
}

extension JSONFormat<FaultLevel> {
    static let level: JSONFormat<FaultLevel> = .word(
        keyword.expected, parse: { FaultLevel(named: $0, among: FaultLevel.allCases) }, write: { $0.rawValue })
}
