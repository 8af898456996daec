import Chain
import Configuration
import Primitives
import Testing

@testable import EconomyCommands
@testable import Launcher

extension Processes {
    /// Stakes, finds and pay on real processes.
    @Suite(.timeLimit(.minutes(4)))
    struct `A network with an economy` {
        /// The whole story waits for six epochs.
        private func run(_ words: [String]) async throws -> NodeProgram.Run {
            try await NodeProgram.Job(words).end(within: .seconds(150))
        }

        /// Also the programs' own checks: the story ends with an error where a balance is not what its blocks make.
        @Test
        func `tells its whole story, to the last peb`() async throws {
            let story = try await run(["demo", "economy"])
            #expect(story.succeeded, "\(story.testDescription)")
            let parts = [
                "Dashboard: http://", "The staker has earned", "left the council", "earned nothing",
                "received nothing.", "to the last peb",
            ]
            for part in parts {
                #expect(story.output.contains(part), "\(part): \(story.output)")
            }
        }

        @Test
        func `gives new members their stake, holds drills, and counts contributions from the file`() async throws {
            let manifest = EconomyDemo.manifest
            try await TestNetwork.run(manifest) { network in
                let place = ["--dir", network.folder.path]
                let grown = try await run(["add", "council"] + place)
                #expect(grown.succeeded && grown.output.contains("has staked 1,000 KLAY"), "\(grown.testDescription)")
                let drill = try await run(["drill", "cn2"] + place)
                #expect(drill.succeeded && drill.output.contains("Flagged by"), "\(drill.testDescription)")
                let flagged = try await FaultLab(network.network).flags()
                let told = try await run(["faults", "show", try #require(flagged.first).id] + place)
                #expect(told.output.contains("No action is needed: this was a drill"), "\(told.testDescription)")
                let status = try await run(["status"] + place)
                #expect(status.output.contains("STAKED") && status.output.contains("cn5"), "\(status.output)")
                // Two whole epochs after the rangers have registered.
                try await network.advance(60)
                _ = try await network.network.down()
                let paid = try await run(["contributions", "--epoch", "2"] + place)
                #expect(paid.succeeded && paid.output.contains("matches the contract"), "\(paid.testDescription)")
                let early = try await run(["contributions", "--epoch", "999999"] + place)
                #expect(
                    !early.succeeded && early.testDescription.contains("it ends at block"),
                    "\(early.testDescription)")
            }
        }
    }
}
