import Configuration
import EconomyContracts
import JSON
import LabRunner
import Launcher
import Primitives
import Scenarios

/// Makes a validator start a drill. It does not wait for the end, so that later steps can disturb the drill.
struct DrillAction: ScenarioAction {
    static let name = "drill"

    /// The drills that were revealed before this one started.
    fileprivate struct Start: Sendable {
        let earlierBlocks: [Hash32]
    }

    private let node: String

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let validator: JSONFormat<String> = .keyword(among: outline.validators) { $0 }
        return .init(.defaulted("node", validator, outline.validators[0])) { Self(node: $0) }.requiringEconomy(
            in: outline)
    }

    var description: String { "start a drill on \(node)" }

    func perform(on network: ScenarioNetwork) async throws {
        let events = try await network.client().economyEvents(from: network.origin + 1).map(\.event)
        network.note(Start(earlierBlocks: events.compactMap(\.revealedBlock)))
        network.expectAccusation(of: node)
        try await network.root.requestDrill(from: network.root.record.node(node))
    }
}

/// The latest drill was revealed, and the chain has credited these rangers for flagging it.
struct DrillFlaggedCondition: ScenarioCondition {
    static let name = "drill-flagged"

    private let rangers: [String]

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let rangers: JSONFormat<[String]> = .scenarioValue("an array") { json throws(JSONMismatch) in
            json == "every-ranger" ? outline.rangers : try JSONFormat.keywords(among: outline.rangers).read(json)
        }
        return .init(.defaulted("by", rangers, outline.rangers)) { Self(rangers: $0) }
            .requiring(!outline.earlier(DrillAction.self).isEmpty, "a drill step before it")
    }

    var description: String { "\(rangers.enumeration) flagged the drill on chain" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        let earlier = network.notes(DrillAction.Start.self).last?.earlierBlocks ?? []
        let events = try await network.trustedClient().economyEvents(from: network.origin + 1).map(\.event)
        guard let block = events.compactMap(\.revealedBlock).last, !earlier.contains(block) else {
            return "the drill was not revealed"
        }
        let missing = try rangers.filter { name in
            guard let account = try network.root.record.node(name).rewardAddress else { return true }
            return !events.contains(.drillFlagged(ranger: account, block: block))
        }
        return missing.isEmpty ? nil : "\(missing.enumeration) did not flag it"
    }
}

/// Exactly these validators have been slashed on the current chain.
struct SlashedCondition: ScenarioCondition {
    static let name = "slashed"

    /// Nil for the nodes that took part in the injected faults.
    private let nodes: [String]?

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let expected: String = "a list of validators, \"nobody\", or \"culprits\" after an inject step"
        let nodes: JSONFormat<Self> = .scenarioValue(expected) { json throws(JSONMismatch) in
            switch json {
            case .string("culprits") where outline.hasInjectedFault: Self(nodes: nil)
            case .string("nobody"), .array([]): Self(nodes: [])
            case .array: Self(nodes: try JSONFormat.keywords(among: outline.validators).read(json))
            default: throw JSONMismatch(expected: expected, found: json)
            }
        }
        return .required("nodes", nodes).requiringEconomy(in: outline)
    }

    var description: String { "the chain has slashed \(nodes.map(Self.text) ?? "the faulty nodes")" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        var slashed: Set<String> = []
        let events = try await network.trustedClient().economyEvents(from: network.origin + 1).map(\.event)
        for case .convicted(_, _, _, let guilty, _, _) in events {
            slashed.formUnion(guilty.map { network.root.record.name(of: $0.hex) })
        }
        guard let expected = (nodes ?? network.faultyNodes).map({ Set($0) }) else {
            return "the fault has not occurred"
        }
        guard slashed != expected else { return nil }
        return "it has slashed \(Self.text(slashed.sorted())), expected \(Self.text(expected.sorted()))"
    }

    private static func text(_ names: [String]) -> String { names.isEmpty ? "nobody" : names.enumeration }
}

extension ScenarioKeys {
    fileprivate func requiringEconomy(in outline: ScenarioOutline) -> Self {
        requiring(outline.manifest.economy != nil, "\"economy\": true in the scenario, which this needs")
    }
}

extension EconomyEvent {
    fileprivate var revealedBlock: Hash32? {
        if case .drillOpened(_, _, let block) = self { block } else { nil }
    }
}
