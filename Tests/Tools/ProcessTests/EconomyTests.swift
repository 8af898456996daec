import ABI
import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import EconomyContracts
import Incidents
import JSON
import NodeAPI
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
                "The game had 3 users and received", "The shop had 1 user and received", "made no profit",
            ]
            for part in parts {
                #expect(story.output.contains(part), "\(part): \(story.output)")
            }
        }

        @Test
        func `up funds a ranger again whose funding was rolled back`() async throws {
            try await TestNetwork.run(blockTime: .realTime, EconomyDemo.manifest) { network in
                let place = ["--dir", network.folder.path]
                let before = try await network.network.chainClient().height()
                for command in [["add", "ranger"], ["rollback", "\(before)"], ["up"]] {
                    let result = try await run(command + place)
                    try #require(result.succeeded, "\(result.testDescription)")
                }
                let grown = try LocalNetwork(network.folder)
                let ranger = try #require(grown.record.rangers.last)
                let key = try NodeKeyFile.read(network.folder.keyPath(of: ranger.name))
                let accounts = try [
                    #require(try grown.accountKey(for: ranger)).address, Provision.challengerAddress(of: key),
                ]
                try await network.advance(2, grown.record.nodes)
                for account in accounts { #expect(try await !grown.chainClient().balance(of: account).isZero) }
            }
        }

        @Test
        func `readmits a validator directly after a recovery, and slashes it once`() async throws {
            try await TestNetwork.run(blockTime: .realTime, EconomyDemo.manifest) { network in
                let place = ["--dir", network.folder.path]
                for command in [["inject", "wrong-state-root", "--wait", "60s"], ["recover"]] {
                    let result = try await run(command + place)
                    try #require(result.succeeded, "\(result.testDescription)")
                }
                let flags = try await FaultLab(network.network).faults()
                let guilty = flags.flatMap(\.guilty)
                let node = try #require(network.network.record.nodes.first { guilty.contains($0.address) })
                let added = try await run(["add", "validator", node.name] + place)
                try #require(added.succeeded, "\(added.testDescription)")
                let (chain, owner) = (network.network.chainClient(), try #require(node.rewardAddress))
                let staking = SystemAddress.staking
                let exposed = try await chain.read(
                    StakingABI.seizable, (node.address, owner, flags[0].height), of: staking)
                #expect(exposed == 0)
                #expect(try await chain.read(StakingABI.staking, (node.address, owner), of: staking) > 0)
                #expect(try await chain.council(sealing: .pending).member(node.address) != nil)
            }
        }

        @Test
        func `gives new members their stake, holds drills, and counts contributions from the file`() async throws {
            let manifest = EconomyDemo.manifest
            try await TestNetwork.run(blockTime: .realTime, manifest) { network in
                let place = ["--dir", network.folder.path]
                let grown = try await run(["add", "validator"] + place)
                #expect(grown.succeeded && grown.output.contains("has staked 1,000 KLAY"), "\(grown.testDescription)")
                let drill = try await run(["drill", "cn2"] + place)
                #expect(drill.succeeded && drill.output.contains("Flagged by"), "\(drill.testDescription)")
                let flagged = try await FaultLab(network.network).faults()
                let told = try await run(["faults", "show", try #require(flagged.first).id.hex] + place)
                #expect(told.output.contains("No action is needed: this was a drill"), "\(told.testDescription)")
                let status = try await run(["status"] + place)
                #expect(status.output.contains("STAKED") && status.output.contains("cn5"), "\(status.output)")
                // Two whole epochs after the rangers have registered.
                for _ in 0..<6 { try await network.advance(10) }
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
