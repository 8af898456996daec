package import Commands
import Configuration
import JSON
import LabRunner
import Launcher
import PlasmaAgents
import PlasmaService
import PlasmaSimulator
import Primitives
import Scenarios
import ServiceHost
import Simulator

extension Feature {
    /// Plasma Cash, with exits in two blocks.
    package static var plasma: Feature {
        let summary =
            "Coins change hands off chain and exit in two blocks; thieves and the operator fail to take one. Under a minute."
        var feature = Feature(
            node: { plasmaMonitor(in: $0) }, commands: [FeatureCommand(PlasmaCommand.self, in: "Plasma")],
            demos: [Demo("plasma", summary: summary) { try await PlasmaDemo($0).run() }])
        feature.services = { try PlasmaFleet.processes(of: $0) }
        feature.afterUp = { network, _ in
            try await PlasmaFleet(network: network, executable: try ThisProgram.path()).resume()
        }
        feature.beforeChildReset = { folder in
            try await PlasmaFleet.requireEmpty(folder, holder: "Plasma coins", advice: "exit WALLET --all") {
                try $0.configuration() == nil ? nil : $0.contract().address
            }
        }
        feature.scenarioActions = [PlasmaFaultAction.self]
        feature.scenarioConditions = [NoCoinLossCondition.self, CoinLossCondition.self]
        feature.addDashboardFiles()
        feature.dashboardCommands = [
            "plasma up", "plasma pay NODE NODE KLAY", "plasma inject FAULT", "plasma deposit NODE KLAY",
        ]
        feature.simulations["plasma"] = {
            let contract: PlasmaContract = try PlasmaParties.contract(ShippedFile.compiled)
            return { await Simulation.runPlasma(seed: $0, contract: contract, keepsTrace: $1) }
        }
        feature.files = .init(services: NetworkFolder.service("plasma-*", with: ListedEntry.database("plasma.sqlite")))
        return feature
    }
}

/// Does what `plasma inject --wait` does, after `plasma up` if necessary. It fails if nobody notices.
struct PlasmaFaultAction: ScenarioAction {
    static let name = "plasma-fault"

    private let fault: PlasmaFault
    /// The validators that leave the victim's transactions out of their blocks meanwhile.
    private let censors: [String]

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let validator: JSONFormat<String> = .string.requiring("the name of a validator") {
            outline.validators.contains($0)
        }
        return .init(.required("fault", JSONFormat<PlasmaFault>.choice), .defaulted("censors", .array(validator), [])) {
            Self(fault: $0, censors: $1)
        }
    }

    var description: String {
        "inject the Plasma fault \(fault.rawValue)"
            + (censors.isEmpty ? "" : ", with the owner censored by \(censors.enumeration)")
    }

    var startsProcesses: Bool { true }

    func perform(on network: ScenarioNetwork) async throws {
        let fleet = PlasmaFleet(network: try network.launched(), executable: network.executable)
        if try fleet.nodes.isEmpty { try await fleet.up(period: PlasmaFleet.shortPeriod) }
        var run = try PlasmaFaultRun(fault, in: fleet)
        let lab: FaultLab = .init(network.root)
        if !censors.isEmpty { try await lab.censor(run.victim.account(), by: censors) }
        _ = try await run.inject()
        network.note(try await run.awaitOutcome())
        if !censors.isEmpty { _ = try await lab.callOff() }
    }
}

/// The latest Plasma fault has cost its victim neither the coin nor a bond.
struct NoCoinLossCondition: ScenarioCondition {
    static let name = "no-coin-loss"

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .constant(Self()).requiring(
            !outline.earlier(PlasmaFaultAction.self).isEmpty, "a step \"plasma-fault\" before this expectation")
    }

    var description: String { "the owner keeps the coin or is paid for it" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        guard let outcome = network.notes(PlasmaFaultOutcome.self).last else { return "no fault has had an outcome" }
        return outcome.isStopped ? nil : outcome.lines.joined(separator: "; ")
    }
}

/// The latest Plasma fault has cost its victim the coin, and the health of its wallet says so.
struct CoinLossCondition: ScenarioCondition {
    static let name: String = "coin-loss"

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .constant(Self()).requiring(
            !outline.earlier(PlasmaFaultAction.self).isEmpty, "a step \"plasma-fault\" before this expectation")
    }

    var description: String { "the thief is paid, and the owner's wallet reports the loss" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        guard let outcome = network.notes(PlasmaFaultOutcome.self).last else { return "no fault has had an outcome" }
        guard !outcome.isStopped else { return outcome.lines.joined(separator: "; ") }
        let fleet: PlasmaFleet = .init(network: try network.launched(), executable: network.executable)
        let codes: [String] = try await fleet.reports().flatMap { $0.health?.findings.map(\.code) ?? [] }
        return codes.contains("plasma.coinLost") ? nil : "no wallet reports a lost coin"
    }
}
