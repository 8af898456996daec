package import Commands
import CourtAgents
import CourtService
import CourtSimulator
import Launcher
import NodeHost
import Primitives
import Simulator

extension Feature {
    /// Off-chain computation, with disputes decided on chain.
    package static var court: Feature {
        var feature = Feature(
            node: { node in
                var result = RangerChallenger.nodeExtension(for: node)
                let health = try TaskHealth(in: node)
                result.methods = { _ in health.methods }
                result.healthChecks = { [challenger = result.healthChecks] in
                    await health.checks($0) + (challenger?($0) ?? [])
                }
                return result
            },
            commands: [
                FeatureCommand(TaskCommand.self, in: "Court"), FeatureCommand(SolverCommand.self, in: "Court"),
                FeatureCommand(ChallengerCommand.self, in: "Court"),
            ],
            demos: [
                Demo(
                    "truebit",
                    summary: "False off-chain results are refuted by replay and by a bisection game. About a minute."
                ) { stage in
                    try await TruebitDemo(
                        stage.network, executable: stage.executable, basePort: stage.basePort, narrator: stage.narrator
                    ).run()
                }
            ])
        feature.checkedAccount = { _ in try ShippedTaskMarket().market.address }
        feature.afterUp = { network, isNew in
            if !isNew { try await network.restoreChallengerFunds { say($0) } }
        }
        feature.scenarioActions = [PostTaskAction.self, StartSolverAction.self, StartChallengerAction.self]
        feature.scenarioConditions = [RefutedClaimCondition.self, FinishedTaskCondition.self]
        feature.addDashboardFiles()
        feature.dashboardCommands = ["task market", "task dispute"]
        feature.simulations["court"] = {
            let code: Bytes = try ShippedTaskMarket().creationCode
            return { await Simulation.runCourt(seed: $0, marketCode: code, keepsTrace: $1) }
        }
        feature.files = .init(network: ListedEntry.files("court.log"), data: ListedEntry.files("false-claims"))
        return feature
    }
}
