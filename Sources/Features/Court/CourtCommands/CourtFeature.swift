package import Commands
import CourtAgents
import CourtService

extension Feature {
    /// Off-chain computation, with disputes decided on chain.
    package static let court = Feature(
        node: { RangerChallenger.nodeExtension(for: $0) },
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
                    stage.folder, executable: stage.executable, basePort: stage.basePort, narrator: stage.narrator
                ).run()
            }
        ])
}
