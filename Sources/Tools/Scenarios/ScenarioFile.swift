package import Configuration
package import JSON
package import Lab
internal import Misconduct
internal import Platform
internal import Primitives

// Scenarios of the lab as files: `configs/scenarios/*.json`.
extension Scenario {
    private static let keys: [String] =
        ["name", "summary", "fault", "level", "seed", "traffic", "timeout", "patience", "steps"] + TestnetManifest.keys

    /// Reads `file`, whose name must be the scenario's.
    package init(file: String, vocabulary: ScenarioVocabulary = .init()) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { (document) throws(ConfigurationError) in
            let scenario: Scenario
            do throws(ConfigurationError) {
                scenario = try Scenario(unchecked: JSONField(document, file: file), file: file, vocabulary)
            } catch {
                guard case .missing(_, let keyPath, let expected) = error, let dot = keyPath.lastIndex(of: ".") else {
                    throw error
                }
                let place = try Self.place(of: String(keyPath[..<dot]), in: file)
                throw .missing(file: place, keyPath: keyPath, expected: expected)
            }
            if let problem = scenario.problem {
                throw .senseless(file: try Self.place(of: problem.keyPath, in: file), reason: problem.description)
            }
            // It becomes part of a directory's name.
            guard !scenario.name.isEmpty, !scenario.name.contains("/") else {
                throw .wrong(
                    file: file, keyPath: "name", expected: "a name without a slash",
                    found: scenario.name.debugDescription)
            }
            return scenario
        }
    }

    /// The name of the file with the line and column of a key.
    private static func place(of keyPath: String, in file: String) throws(ConfigurationError) -> String {
        JSONValue.place(of: keyPath, in: try SettingsFile.read(file)).map {
            "\(file): line \($0.line), column \($0.column)"
        } ?? file
    }

    /// Reads a parsed document; `file` names it in errors.
    package init(
        document: JSONValue, file: String, vocabulary: ScenarioVocabulary = .init()
    ) throws(ConfigurationError) {
        try self.init(unchecked: JSONField(document, file: file), file: file, vocabulary)
        if let problem { throw .senseless(file: file, reason: problem.description) }
    }

    private init(unchecked root: JSONField, file: String, _ vocabulary: ScenarioVocabulary) throws(ConfigurationError) {
        try root.object(Self.keys)
        let hasFault = root["fault"].value != nil || root["level"].value != nil
        let (fault, level) = hasFault ? (try root["fault"].string(), try root["level"].choice(Level.self)) : (nil, nil)
        guard root["timeout"].value == nil || root["patience"].value == nil else {
            throw .senseless(file: file, reason: "timeout and patience are two names for one setting: set only timeout")
        }
        var settings: [String: JSONValue] = [:]
        for key in TestnetManifest.keys { settings[key] = root[key].value }
        let manifest: TestnetManifest = try .init(document: .object(settings), file: file)
        _ = try root["rangers"].present?.integer(1...Self.rangersMax)
        var outline = ScenarioOutline(file: file, manifest: manifest, vocabulary: vocabulary)
        var steps: [Step] = []
        for field in try root["steps"].array(max: Self.stepsMax) {
            steps.append(try field.step(fault: fault, level: level, in: &outline))
        }
        self.init(
            name: try root["name"].string(), summary: try root["summary"].string(), fault: fault, level: level,
            council: manifest.council, rangers: manifest.rangers, blockTime: manifest.blockTime,
            seed: try root["seed"].present?.unsigned() ?? 1,
            traffic: try root["traffic"].present?.choice(Traffic.self) ?? .none, steps: steps,
            patience: try (root["timeout"].present ?? root["patience"].present)?.duration() ?? Self.usualPatience)
        self.settings = try NetworkSettings(settings, as: manifest, in: root)
    }

    /// Every scenario in a folder's files, in the order of the catalogue.
    package static func all(
        in directory: String, vocabulary: ScenarioVocabulary = .init()
    ) throws(ConfigurationError) -> [Scenario] {
        let names: [String]
        do {
            names = try FileManager.default.contentsOfDirectory(atPath: directory)
        } catch {
            let cause = SettingsFile.reason(directory)
            throw .inaccessible(file: directory, reason: "cannot list the directory: \(cause)")
        }
        var scenarios: [Scenario] = []
        for name in names.sorted() where name.lowercased().hasSuffix(".json") {
            let scenario: Scenario = try Scenario(file: "\(directory)/\(name)", vocabulary: vocabulary)
            guard !scenarios.contains(where: { $0.name == scenario.name }) else {
                throw .wrong(
                    file: "\(directory)/\(name)", keyPath: "name", expected: "a name that no other file has",
                    found: "\"\(scenario.name)\"")
            }
            scenarios.append(scenario)
        }
        return inOrder(scenarios)
    }

    static func inOrder(_ scenarios: [Scenario]) -> [Scenario] {
        let order = Catalogue.faults.map(\.name)
        return scenarios.enumerated().sorted { one, other in
            let ranks = [one, other].map { $0.element.fault.flatMap(order.firstIndex) ?? order.count }
            return ranks[0] == ranks[1] ? one.offset < other.offset : ranks[0] < ranks[1]
        }.map(\.element)
    }
}

extension JSONField {
    private static let momentKeys = ["height", "round", "after", "do", "expect"]

    private static let actionAliases: KeyValuePairs<String, Disruption.Kind> = ["duplicate": .twin, "revert": .rewind]

    fileprivate func step(
        fault: String?, level: Level?, in outline: inout ScenarioOutline
    ) throws(ConfigurationError) -> Scenario.Step {
        let edits: FaultDefinition? = try self["edits"].present?.faultDefinition(in: outline)
        guard edits == nil || self["fault"].value == nil else {
            throw self["fault"].fault("either \"fault\" or \"edits\", not both")
        }
        let action = try action(
            fault: edits == nil ? fault : Injection.Fault.custom.rawValue,
            level: edits.flatMap { Level(rawValue: $0.level.rawValue) } ?? level, in: outline)
        outline.disruptions.append(action)
        let moment: Scenario.Moment
        if self["height"].value != nil {
            guard self["after"].value == nil else {
                throw self["after"].fault("either \"height\" or \"after\", not both")
            }
            moment = .height(
                try self["height"].unsigned(1...(1 << 32)), round: try self["round"].present?.unsigned(0...1_000))
        } else {
            guard self["round"].value == nil else { throw self["height"].fault("a height, which \"round\" requires") }
            moment = .afterwards(try self["after"].present?.duration() ?? .zero)
        }
        var expectations: [Expectation] = []
        for field in try self["expect"].present?.array(max: Scenario.expectationsMax) ?? [] {
            expectations.append(try field.expectation(in: outline))
        }
        var step: Scenario.Step = Scenario.Step(moment, action, expecting: expectations)
        (step.edits, step.repeats) = (edits?.settings, try self["repeat"].present?.bool() ?? false)
        return step
    }

    private func faultDefinition(in outline: ScenarioOutline) throws(ConfigurationError) -> FaultDefinition {
        do throws(FaultFileError) {
            let definition: FaultDefinition = try FaultDefinition(value?.valuesByPath ?? [:])
            // The nodes have no addresses yet, so this only checks the names.
            _ = try definition.resolved(
                among: (outline.validators + outline.rangers).map {
                    ($0, .zero, outline.validators.contains($0), .zero)
                }
            )
            return definition
        } catch {
            throw fault("a valid fault (\(error))")
        }
    }

    private func action(
        fault: String?, level: Level?, in outline: ScenarioOutline
    ) throws(ConfigurationError) -> Disruption {
        let term = try outline.term(
            self, namedBy: "do", among: outline.vocabulary.actions,
            builtIn: Disruption.Kind.allCases.map(\.rawValue) + Self.actionAliases.map(\.key),
            commonKeys: Self.momentKeys)
        if let term { return .feature(term) }
        let kind = try self["do"].choice(Disruption.Kind.self, aliases: Self.actionAliases)
        try object(Self.momentKeys + kind.keys)
        return try disruption(kind, fault: fault, level: level, in: outline)
    }

    private func disruption(
        _ kind: Disruption.Kind, fault: String?, level: Level?, in outline: ScenarioOutline
    ) throws(ConfigurationError) -> Disruption {
        switch kind {
        case .nothing: return .nothing
        case .inject:
            guard let fault = try self["fault"].present?.string() ?? fault else {
                throw self["fault"].fault("the name of a fault, because the scenario has none")
            }
            guard let level = try self["level"].present?.choice(Level.self) ?? level else {
                throw self["level"].fault("the level of the fault, because the scenario has none")
            }
            return .inject(fault: fault, level: level, by: try self["by"].present?.culprit() ?? .proposer)
        case .kill: return .kill(try self["nodes"].names())
        case .start: return .start(try self["nodes"].names())
        case .pause: return .pause(try self["nodes"].names())
        case .resume: return .resume(try self["nodes"].names())
        case .restart: return .restart(try self["nodes"].names())
        case .partition:
            var sides: [[String]] = []
            for side in try self["sides"].array(max: Scenario.councilMax) { sides.append(try side.names()) }
            guard sides.count >= 2 else { throw self["sides"].fault("at least two sides") }
            return .partition(sides)
        case .delay:
            return .delay(
                try self["links"].links(), by: try self["by"].duration(),
                jitter: try self["jitter"].present?.duration() ?? .zero)
        case .lose: return .lose(try self["links"].links(), percent: try self["percent"].unsigned(1...100))
        case .heal: return .heal
        case .skew: return .skew(try self["node"].string(), by: try clockSkew())
        case .cancel: return .cancel
        case .tearVoteLog: return .tearVoteLog(try self["node"].string())
        case .twin: return .twin(of: try self["node"].string())
        case .garbageFrames: return .garbageFrames(to: try self["node"].string(), connections: try connections())
        case .oversizeFrame:
            return .oversizeFrame(
                to: try self["node"].string(), bytes: UInt32(try self["bytes"].unsigned(1...UInt64(UInt32.max))),
                connections: try connections())
        case .flood:
            return .flood(
                try self["node"].string(), connections: try connections(), lasting: try self["lasting"].duration())
        case .hugeRequest:
            return .hugeRequest(
                to: try self["node"].string(), bytes: try self["bytes"].integer(1...Disruption.requestBytesMax),
                calls: try self["calls"].integer(1...1_000_000), depth: try self["depth"].integer(1...1_000_000))
        case .recover: return .recover(keepsValidators: try self["keep"].present?.bool() ?? false)
        case .rewind: return .rewind(to: try self["to"].present?.unsigned(0...(1 << 32)))
        case .snapshot: return .snapshot
        case .add: return .vote(try addition(in: outline))
        case .remove: return .vote(.remove(try self["node"].string()))
        case .vote: return .vote(try parameterMotion(in: outline))
        case .send:
            return .send(
                to: try self["to"].present?.address(), value: try self["value"].present?.amount() ?? 0,
                data: try self["data"].present?.data() ?? [])
        }
    }

    /// A case of `type`, by its name or by one of its `aliases`.
    func choice<Choice: RawRepresentable<String> & CaseIterable>(
        _ type: Choice.Type, aliases: KeyValuePairs<String, Choice>
    ) throws(ConfigurationError) -> Choice {
        let names = type.allCases.map { (key: $0.rawValue, value: $0) } + aliases
        return try choice(among: names, by: \.key).value
    }

    private func clockSkew() throws(ConfigurationError) -> Duration {
        let (ahead, behind): (Duration?, Duration?) = try (
            self["ahead"].present?.duration(), self["behind"].present?.duration()
        )
        guard ahead == nil || behind == nil, let amount = ahead ?? behind, amount <= Injection.clockSkewMax else {
            throw fault("either \"ahead\" or \"behind\", of at most one day")
        }
        return ahead ?? .zero - amount
    }

    private func connections() throws(ConfigurationError) -> Int {
        try self["connections"].present?.integer(1...Disruption.connectionsMax) ?? 1
    }

    func names() throws(ConfigurationError) -> [String] {
        var names: [String] = []
        for field in try array(max: Scenario.councilMax + Scenario.rangersMax) { names.append(try field.string()) }
        guard !names.isEmpty else { throw fault("at least one node name") }
        return names
    }

    /// "all", "cn1-cn2", or "cn1" for all links of one node.
    private func links() throws(ConfigurationError) -> Disruption.Links {
        let ends = try string().split(separator: "-").map { String($0) }
        switch ends.count {
        case 1: return ends[0] == "all" ? .all : .of(ends[0])
        case 2: return .between(ends[0], ends[1])
        default: throw fault("\"all\", a node name, or two node names joined by -, such as \"cn1-cn2\"")
        }
    }

    /// "proposer", "next-proposer", a node's name, or {"first": 2}.
    private func culprit() throws(ConfigurationError) -> Disruption.Culprit {
        if case .object = value {
            try object(["first"])
            return .first(try self["first"].integer(1...Scenario.councilMax))
        }
        switch try string() {
        case "proposer": return .proposer
        case "next-proposer": return .nextProposer
        case let name: return .node(name)
        }
    }
}

extension Disruption.Kind {
    /// The keys of a step that describe such a disruption.
    fileprivate var keys: [String] {
        switch self {
        case .nothing, .heal, .snapshot, .cancel: []
        case .skew: ["node", "ahead", "behind"]
        case .inject: ["fault", "level", "by", "edits", "repeat"]
        case .kill, .start, .pause, .resume, .restart: ["nodes"]
        case .partition: ["sides"]
        case .delay: ["links", "by", "jitter"]
        case .lose: ["links", "percent"]
        case .tearVoteLog, .twin, .remove: ["node"]
        case .add: ["role", "node"]
        case .vote: ["parameter", "value"]
        case .garbageFrames: ["node", "connections"]
        case .oversizeFrame: ["node", "bytes", "connections"]
        case .flood: ["node", "connections", "lasting"]
        case .hugeRequest: ["node", "bytes", "calls", "depth"]
        case .recover: ["keep"]
        case .rewind: ["to"]
        case .send: ["to", "value", "data"]
        }
    }
}
