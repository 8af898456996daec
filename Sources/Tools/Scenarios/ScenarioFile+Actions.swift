internal import Chain
internal import Configuration
internal import FaultCatalog
internal import JSON
internal import Lab
internal import LinkModel
internal import Misconduct
internal import Primitives

// The steps of scenario files.
extension ScenarioOutline {
    /// Reads a step, and adds its action to the outline.
    mutating func step(_ json: JSONValue) throws(JSONMismatch) -> Scenario.Step {
        let reader: JSONReader = try .init(json, options: .readsNull)
        let expect: String = "expect"
        let refused: String = "refused"
        var step: Scenario.Step = try reader.term(
            namedBy: NameKey.action, among: actions, commonKeys: moment.names + [expect, refused])
        disruptions.append(step.disruption)
        step.moment = try moment.read(reader)
        step.expectsRefusal = try reader.optional(refused, .bool) ?? false
        let item: JSONFormat<Expectation> = .scenarioValue("an object", read: expectation)
        step.expectations = try reader.optional(expect, .array(item, max: Scenario.expectationsMax)) ?? []
        return step
    }

    private var moment: ScenarioKeys<Scenario.Moment> {
        let height: ScenarioKeys<Height?> = .optional("height", .integer(in: 1...(1 << 32)))
        let round: ScenarioKeys<UInt64?> = .optional("round", .integer(in: 0...1_000))
        let after: ScenarioKeys<Duration> = .defaulted("after", .duration, .zero)
        return .init(height, round, after.excluding(height)) { block, round, delay throws(TermRejection) in
            if let block { return .height(block, round: round) }
            guard round == nil else { throw height.rejection(expected: "a height, which \"round\" requires") }
            return .afterwards(delay)
        }
    }

    private var node: ScenarioKeys<String> { .required("node", .string) }

    private var actions: [TermDeclaration<Scenario.Step>] {
        var terms: [TermDeclaration<Scenario.Step>] = []
        func action(_ kind: Disruption.Kind, alias: String? = nil, _ keys: ScenarioKeys<Disruption>) {
            terms.append(TermDeclaration(name: kind.rawValue, alias: alias) { .init(keys) { Scenario.Step($0) } })
        }
        func count(_ name: String, max: Int) -> ScenarioKeys<Int> { .required(name, .integer(in: 1...max)) }
        let nodes: ScenarioKeys<[String]> = .required("nodes", .nodeNames)
        let links: ScenarioKeys<LinkChoice> = .required("links", .links)
        let connections: ScenarioKeys<Int> = .defaulted("connections", .integer(in: 1...Disruption.connectionsMax), 1)
        let sides: JSONFormat<[[String]]> = .array(.nodeNames, max: Scenario.councilMax)
            .checking("at least two sides") { $0.count >= 2 }
        let height: JSONFormat<Height> = .integer(in: 0...(1 << 32))

        action(.nothing, .constant(.nothing))
        terms.append(TermDeclaration(name: Disruption.Kind.inject.rawValue) { injection })
        action(.skew, clockSkew)
        action(.cancel, .constant(.cancel))
        action(.kill, .init(nodes) { .kill($0) })
        action(.start, .init(nodes) { .start($0) })
        action(.pause, .init(nodes) { .pause($0) })
        action(.resume, .init(nodes) { .resume($0) })
        action(.restart, .init(nodes) { .restart($0) })
        action(
            .partition,
            .init(.required("sides", sides), .defaulted("colluders", .nodeNames, [])) { .partition($0, colluders: $1) })
        action(
            .delay,
            .init(links, .required("by", .duration), .defaulted("jitter", .duration, .zero)) {
                .delay($0, by: $1, jitter: $2)
            })
        action(.lose, .init(links, count("percent", max: 100)) { .lose($0, percent: UInt64($1)) })
        action(.heal, .constant(.heal))
        action(.tearVoteLog, .init(node) { .tearVoteLog($0) })
        action(.twin, alias: "duplicate", .init(node) { .twin(of: $0) })
        action(.garbageFrames, .init(node, connections) { .garbageFrames(to: $0, connections: $1) })
        action(
            .oversizeFrame,
            .init(node, count("bytes", max: Int(UInt32.max)), connections) {
                .oversizeFrame(to: $0, bytes: UInt32($1), connections: $2)
            })
        action(
            .flood,
            .init(node, connections, .required("lasting", .duration)) { .flood($0, connections: $1, lasting: $2) })
        action(
            .hugeRequest,
            .init(
                node, count("bytes", max: Disruption.requestBytesMax), count("calls", max: 1_000_000),
                count("depth", max: 1_000_000)
            ) { .hugeRequest(to: $0, bytes: $1, calls: $2, depth: $3) })
        action(
            .recover,
            .init(.defaulted("keep", .bool, false), .optional("prefer", .string)) {
                .recover(keepsValidators: $0, prefer: $1)
            })
        action(.rewind, alias: "revert", .init(.optional("to", height)) { .rewind(to: $0) })
        action(.snapshot, .constant(.snapshot))
        action(.send, transaction)
        action(.add, addition)
        action(.remove, .init(node) { .vote(.remove($0)) })
        action(.vote, parameterVote)
        for type in vocabulary.actions {
            terms.append(
                TermDeclaration(name: type.name) { .init(type.featureKeys(in: self)) { Scenario.Step(.feature($0)) } })
        }
        return terms
    }

    private var transaction: ScenarioKeys<Disruption> {
        .init(
            .optional("to", .checksummedAddress), .defaulted("value", .amount, UInt256(0)),
            .defaulted("data", .code, []), .optional("from", .integer(in: 0...manifest.accounts - 1)),
            .optional("node", .string)
        ) { .send(to: $0, value: $1, data: $2, from: $3, node: $4) }
    }

    private var injection: ScenarioKeys<Scenario.Step> {
        let faultKey: ScenarioKeys<String?> = .optional("fault", .string)
        let levelKey: ScenarioKeys<FaultLevel?> = .optional("level", .level)
        let nodes: ScenarioKeys<[String]?> = .optional("nodes", .nodeNames)
        let edits: ScenarioKeys<FaultDefinition?> = .optional("edits", .scenarioValue("a fault", read: faultDefinition))
        let culpritKey: ScenarioKeys<StepCulprit> = .defaulted("by", .culprit, (.proposer, nil))
        let colludersKey: ScenarioKeys<Colluders<String>?> = .optional("colluders", .colluders)
        return .init(
            faultKey.excluding(edits), levelKey, culpritKey, edits,
            .defaulted("repeat", .bool, false), .defaulted("flexible", .bool, false), nodes, colludersKey
        ) { ownFault, ownLevel, culprit, edits, repeats, isFlexible, censors, colluders throws(TermRejection) in
            guard let fault = edits == nil ? ownFault ?? fault : FaultKind.custom.rawValue else {
                throw faultKey.rejection(expected: "the name of a fault, because the scenario has none")
            }
            let file: ShippedFault?
            do throws(ConfigurationError) { file = try .named(fault) } catch { throw .conflict(error.description) }
            let levels: [FaultLevel] = file?.row.levels ?? FaultKind(rawValue: fault)?.levels ?? []
            guard let level = ownLevel ?? edits?.level ?? level ?? levels.first else {
                throw faultKey.rejection(expected: "a name that `inject --list` prints")
            }
            guard file == nil || levels.contains(level) else {
                throw levelKey.rejection(expected: "\(levels.map(\.rawValue).joined(separator: " or ")) for \(fault)")
            }
            var step: Scenario.Step = .init(
                .inject(fault: file == nil ? fault : FaultKind.custom.rawValue, level: level, by: culprit.first))
            (step.edits, step.repeats, step.isFlexible) = (
                edits?.settings ?? file?.edits(at: level), repeats, isFlexible
            )
            guard colluders == nil || culprit.count == nil else {
                throw .conflict("set either \"colluders\" or {\"first\": N}")
            }
            // One validator is what the other levels have anyway.
            step.colluders = colluders ?? culprit.count.flatMap { $0 == 1 && !level.takesColluders ? nil : .count($0) }
            if step.colluders != nil, let problem = level.problemWithColluders(of: edits) { throw .conflict(problem) }
            if fault == FaultKind.censorship.rawValue { step.censors = step.disruption.names + (censors ?? []) }
            guard censors == nil || step.censors?.allSatisfy(validators.contains) == true else {
                throw nodes.rejection(expected: "the names of validators, and only for censorship")
            }
            return step
        }
    }

    private func faultDefinition(_ json: JSONValue) throws(JSONMismatch) -> FaultDefinition {
        let settings: FaultSettings = try json.valuesByPath()
        do throws(FaultFileError) {
            let definition: FaultDefinition = try .init(settings)
            // The nodes have no addresses yet, so this only checks the names.
            _ = try definition.resolved(
                among: (validators + rangers).map { ($0, .zero, validators.contains($0), .zero) })
            return definition
        } catch {
            throw JSONMismatch(expected: "a valid fault (\(error))", found: json)
        }
    }

    private var clockSkew: ScenarioKeys<Disruption> {
        .init(node, .optional("ahead", .duration), .optional("behind", .duration)) {
            node, ahead, behind throws(TermRejection) in
            guard ahead == nil || behind == nil, let amount = ahead ?? behind, amount <= Injection.clockSkewMax else {
                throw .object("either \"ahead\" or \"behind\", of at most one day")
            }
            return .skew(node, by: ahead ?? .zero - amount)
        }
    }

    private var addition: ScenarioKeys<Disruption> {
        let role: JSONFormat<String> = .string.checking(
            "\"validator\"; for a ranger that joins late, kill it first and start it later"
        ) { $0 == "validator" || $0 == "council" }
        return .init(.optional("role", role), .optional("node", .string)) { _, node in
            .vote(node.map(CouncilMotion.add) ?? .addNew("cn\(validators.count + 1)"))
        }
    }

    private var parameterVote: ScenarioKeys<Disruption> {
        let parameter: JSONFormat<ChainParameter> = .keyword(among: ChainParameter.allCases) { $0.name }
            .checking("a parameter that exists without \"economy\"") { !$0.needsEconomy || manifest.economy != nil }
        let value: ScenarioKeys<JSONValue> = .defaulted("value", .any, .null)
        return .init(.required("parameter", parameter), value) { parameter, json throws(TermRejection) in
            guard let text = json.int64?.description ?? json.string, let values = parameter.values(named: text) else {
                throw value.rejection(expected: parameter.meaning)
            }
            return .vote(.set(parameter, values))
        }
    }
}

extension Scenario.Step {
    /// A step whose moment and expectations are still to be read.
    fileprivate init(_ action: Disruption) { self.init(.afterwards(), action, expecting: []) }
}
