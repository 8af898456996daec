import ChannelAgents
import ChannelService
import ChannelSimulator
package import Commands
import Configuration
import JSON
import LabRunner
import Launcher
import Primitives
import Scenarios
import Simulator

extension Feature {
    /// Payment channels, after Raiden.
    package static var channels: Feature {
        var feature = Feature(
            node: { channelMonitor(in: $0) },
            commands: [FeatureCommand(ChannelCommand.self, in: "Channel")],
            demos: [
                Demo(
                    "channels",
                    summary:
                        "Wi-Fi is paid by the second; a hub dies, and a watchtower answers a cheat. About a minute."
                ) {
                    try await ChannelDemo($0).run()
                }
            ])
        feature.services = { try ChannelFleet.processes(of: $0) }
        feature.afterUp = { network, _ in
            try await ChannelFleet(network: network, executable: try ThisProgram.path()).resume()
        }
        feature.beforeChildReset = { folder in
            try await ChannelFleet.requireEmpty(folder, holder: "payment channels", advice: "close NODE PARTNER") {
                try $0.settlementTimeout().map { try ChannelContracts.shipped(timeout: $0).token }
            }
        }
        feature.scenarioActions = [ChannelFaultAction.self]
        feature.scenarioConditions = [NoChannelLossCondition.self]
        feature.addDashboardFiles()
        feature.dashboardCommands = ["channel up", "channel pay NODE NODE KLAY", "channel inject FAULT"]
        feature.simulations["channels"] = {
            let contracts: ChannelContracts = try ChannelParties.contracts(ShippedFile.compiled)
            return { await Simulation.runChannels(seed: $0, contracts: contracts, keepsTrace: $1) }
        }
        feature.files = .init(
            services: NetworkFolder.service("channel-*", with: ListedEntry.database("channels.sqlite")))
        return feature
    }
}

/// Does what `channel inject --wait` does, after `channel up` if necessary. It fails if nobody notices.
struct ChannelFaultAction: ScenarioAction {
    static let name = "channel-fault"

    private let fault: ChannelFault

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .init(.required("fault", JSONFormat<ChannelFault>.choice)) { Self(fault: $0) }
    }

    var description: String { "inject the channel fault \(fault.rawValue)" }
    var startsProcesses: Bool { true }

    func perform(on network: ScenarioNetwork) async throws {
        let fleet = ChannelFleet(network: try network.launched(), executable: network.executable)
        if try fleet.nodes.isEmpty { try await fleet.startDefaultTopology(timeout: ChannelFleet.shortTimeout) }
        var run = ChannelFaultRun(fault, in: fleet)
        _ = try await run.inject()
        network.note(try await run.awaitOutcome())
    }
}

/// The latest channel fault has cost no honest node anything but gas.
struct NoChannelLossCondition: ScenarioCondition {
    static let name = "no-channel-loss"

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .constant(Self()).requiring(
            !outline.earlier(ChannelFaultAction.self).isEmpty, "a step \"channel-fault\" before this expectation")
    }

    var description: String { "no honest channel node loses money" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        guard let outcome = network.notes(ChannelFaultOutcome.self).last else { return "no fault has had an outcome" }
        return outcome.honestLoss == nil ? nil : outcome.lines.joined(separator: "; ")
    }
}
