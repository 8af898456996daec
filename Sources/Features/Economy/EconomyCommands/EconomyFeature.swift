package import Commands
import Configuration
import EconomyService
import Launcher
import NodeHost

extension Feature {
    /// Staking, slashing and contribution rewards.
    package static var economy: Feature {
        var feature = Feature(
            node: { _ in
                var result = NodeExtension(methods: economyMethods)
                result.healthChecks = { await proofHealthChecks($0) }
                result.blockWaits = { await proofBlockWaits($0) }
                return result
            },
            methodsWithoutNode: economyMethods,
            commands: [
                FeatureCommand(DrillCommand.self, in: "Fault"), FeatureCommand(ContributionsCommand.self, in: "Lab"),
            ],
            demos: [
                Demo(
                    "economy",
                    summary: "Staking, rewards, service partners, slashing and a drill for rangers. Under two minutes."
                ) {
                    stage in
                    var wishes = Up.Wishes()
                    (wishes.manifest, wishes.basePort) = (EconomyDemo.manifest, stage.basePort)
                    let (network, _) = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }
                    try await EconomyDemo(network, narrator: stage.narrator).run()
                }
            ])
        feature.statusLines = { network in
            let lines = await EconomySurvey.lines(of: network)
            return lines.isEmpty ? [] : [""] + lines
        }
        feature.afterUp = { network, isNew in
            if !isNew { try await restoreNodeFunds(in: network) }
        }
        feature.membership = .economy
        feature.scenarioActions = [DrillAction.self]
        feature.scenarioConditions = [DrillFlaggedCondition.self, SlashedCondition.self]
        feature.addDashboardFiles()
        return feature
    }
}
