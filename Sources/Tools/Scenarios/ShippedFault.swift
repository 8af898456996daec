package import Configuration
package import FaultCatalog
import FaultProofs
package import Lab
import Misconduct

/// A fault file inside the program. All of them edit a block. One that needs other settings than the default ones has
/// scenario files.
package struct ShippedFault: Sendable {
    package let name: String
    private let definition: FaultDefinition

    /// Enough for a block of several megabytes on a busy machine.
    private static let deadline: Duration = .seconds(30)

    private init(_ file: ShippedFile) throws(ConfigurationError) {
        let settings: FaultSettings = try FaultFile(file).settings
        do throws(FaultFileError) { (name, definition) = (file.name, try FaultDefinition(settings)) } catch {
            throw .senseless(file: file.name, reason: error.description)
        }
    }

    package static func all() throws(ConfigurationError) -> [ShippedFault] {
        try FaultFile.shipped.map(ShippedFault.init)
    }

    /// The built-in scenarios, and derived ones for the fault files that have none.
    package static func labScenarios() throws(ConfigurationError) -> [Scenario] {
        let written: [Scenario] = try Scenario.shipped()
        return try written
            + all().filter { fault in !written.contains { $0.faultName == fault.name } }
            .flatMap(\.scenarios)
    }

    static func named(_ name: String?) throws(ConfigurationError) -> ShippedFault? {
        try FaultFile.shipped.first { $0.name == name }.map(ShippedFault.init)
    }

    package var row: FaultRow { definition.row(named: name) }

    /// The edits of a step that injects it.
    func edits(at level: FaultLevel) -> FaultSettings {
        definition.settings.merging(["name": name, "level": level.rawValue]) { $1 }
    }

    /// One for each level, named like the scenarios of the catalog.
    package var scenarios: [Scenario] {
        row.levels.map { level in
            var step: Scenario.Step = .init(
                .height(5), .inject(fault: FaultKind.custom.rawValue, level: level, by: .proposer),
                expecting: signs(at: level).map { Expectation($0, within: Self.deadline) })
            step.edits = edits(at: level)
            step.isFlexible = true
            return Scenario(
                name: level == row.levels[0] ? name : "\(name)-proposed", summary: row.summary, fault: nil,
                level: level,
                steps: [step])
        }
    }

    /// How the nodes detect the fault, and whether the chain continues.
    private func signs(at level: FaultLevel) -> [Expectation.What] {
        let consequence: Expectation.What =
            level == .sealed
            ? .notice(.stoppedFollowing, by: .everyRanger, about: .anybody) : .progress(blocks: 1, by: .everyNode)
        if let rule = definition.expectedRule {
            let kinds: [String] = FaultProof.Kind.allCases.filter(\.refutesBlock).map(\.name)
            let guilty: Expectation.Guilty = level == .sealed ? .sealers : .proposer
            return [.flagged(.init(kinds: kinds, rules: [rule], guilty: guilty)), consequence]
        }
        let notice: Expectation.What =
            definition.hasOverrides
            ? .notice(.unrequestedOverride, by: .everyRanger, about: .anybody)
            : .notice(.proposalRefused, by: .someone, about: .culprits)
        return [notice, consequence]
    }
}

extension Scenario {
    /// Its fault in the catalog, or the fault file that it is derived from. Only the latter gives a level but no `fault`.
    package var faultName: String? { fault ?? (level == nil ? nil : steps.compactMap { $0.edits?["name"] }.first) }
}
