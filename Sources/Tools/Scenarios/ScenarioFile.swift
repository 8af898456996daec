package import Configuration
internal import FaultCatalog
package import JSON
package import Lab
internal import Platform
internal import Primitives

// Scenarios of the lab as files: `configs/scenarios/*.json`.
extension Scenario {
    private static let stepsKey: String = "steps"

    /// The keys besides the steps and the manifest.
    private static var heading: ScenarioKeys<Scenario> {
        let faultKey: ScenarioKeys<String?> = .optional("fault", .string)
        let levelKey: ScenarioKeys<FaultLevel?> = .optional("level", .level)
        let seed: ScenarioKeys<UInt64> = .defaulted("seed", .integer(in: 0...UInt64.max), 1)
        let traffic: ScenarioKeys<Traffic> = .defaulted("traffic", .keyword, .none)
        return .init(
            .required("name", .string), .required("summary", .string), faultKey, levelKey, seed, traffic,
            .optional("timeout", .duration), .optional("patience", .duration)
        ) { name, summary, fault, level, seed, traffic, timeout, patience throws(TermRejection) in
            if fault == nil, level != nil { throw faultKey.rejection(expected: JSONFormat.string.expected) }
            if fault != nil, level == nil {
                throw levelKey.rejection(expected: JSONFormat<FaultLevel>.keyword.expected)
            }
            guard timeout == nil || patience == nil else {
                throw .conflict("timeout and patience are two names for one setting: set only timeout")
            }
            return Scenario(
                name: name, summary: summary, fault: fault, level: level, seed: seed, traffic: traffic, steps: [],
                patience: timeout ?? patience ?? usualPatience)
        }
    }

    private static let nameBytesMax: Int = 256

    /// Reads `file`, whose name must be the scenario's.
    package init(file: String, vocabulary: ScenarioVocabulary = .init()) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { (document) throws(ConfigurationError) in
            let scenario: Scenario
            do throws(ConfigurationError) {
                scenario = try Scenario(unchecked: document, file: file, vocabulary)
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
        try self.init(unchecked: document, file: file, vocabulary)
        if let problem { throw .senseless(file: file, reason: problem.description) }
    }

    private init(unchecked document: JSONValue, file: String, _ vocabulary: ScenarioVocabulary)
        throws(ConfigurationError)
    {
        do { self = try document.read(Self.heading, besides: [Self.stepsKey] + TestnetManifest.keys) } catch {
            throw ConfigurationError(error, file: file)
        }
        guard (1...Self.nameBytesMax).contains(name.utf8.count) else {
            throw .wrong(
                file: file, keyPath: "name", expected: "a name of 1 to \(Self.nameBytesMax) bytes",
                found: name.utf8.count.counted("byte"))
        }
        var settings: [String: JSONValue] = [:]
        for key in TestnetManifest.keys { settings[key] = document[key] }
        let manifest: TestnetManifest = try .init(document: .object(settings), file: file)
        (council, rangers, blockTime) = (manifest.council, manifest.rangers, manifest.blockTime)
        var outline: ScenarioOutline = .init(
            file: file, manifest: manifest, vocabulary: vocabulary, fault: fault, level: level)
        // The catalog has no fault files, so their name is kept in the edits of the steps.
        if try ShippedFault.named(fault) != nil { fault = nil }
        do throws(JSONMismatch) {
            let root: JSONReader = try .init(document, options: .readsNull)
            _ = try root.optional("rangers", .integer(in: 1...Self.rangersMax))
            self.settings = try NetworkSettings(settings, as: manifest, in: root)
            for json in try root.required(Self.stepsKey, .array(.any, max: Self.stepsMax)) {
                do { steps.append(try outline.step(json)) } catch {
                    throw error.within("\(Self.stepsKey)[\(steps.count)]")
                }
            }
        } catch {
            throw ConfigurationError(error, file: file)
        }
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
