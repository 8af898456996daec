import Chain
import ChainAccess
import Consensus
import Crypto
import EVM
import FaultCatalog
import FaultProofs
import LinkModel
import Misconduct
import Node
import Primitives
import Testing

@testable import ChannelSimulator
@testable import ChildChainSimulator
@testable import EconomyAgents
@testable import ShardSimulator
@testable import Simulator

/// Rare situations of a root chain and its agents.
@Suite struct RootRegressionTests {
    @Test func `a quorum that prepared an invalid block seals it after a restart`() async throws {
        var run = try await ScriptedRun([], councils: [4])
        // Slow links leave time between the two phases.
        run.root.disturb([(0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3)]) { $0.delay = .milliseconds(50) }
        let height = try run.inject(.sealedFault)
        try await run.wait(for: "a quorum to prepare the block", isBrief: true) {
            $0.root.machines.count { machine in
                machine.disk.votes.contains { if case .prepared(height, _) = $0 { true } else { false } }
            } >= 3
        }
        try run.require("the block to be unsealed", run.root.oracle.sealedBlocks.count < height)
        run.root.befall(.blackout(lasting: .milliseconds(500)))
        try await run.wait(for: "the invalid block to be sealed") { $0.root.oracle.wrongHeight == height }
        try await run.finish()
    }

    @Test func `colluders accept the valid block of a proposer that missed the injection`() async throws {
        var run = try await ScriptedRun([], councils: [4])
        let proposer = run.root.genesis.council.whole.proposer(height: run.height + 2, round: 0)
        let index = try #require(run.root.machines.firstIndex { $0.address == proposer.address })
        run.root.befall(.powerCut(machine: index, lasting: .milliseconds(100)))
        let height = try run.inject(.sealedFault, .wrongReward)
        try run.require("two colluders", run.root.machines.count { !$0.disk.injections.isEmpty } == 2)
        try await run.wait(for: "a valid block at every node") {
            $0.height >= height && $0.root.machines.allSatisfy { $0.chain.count >= height }
        }
        #expect(run.root.oracle.sealedBlocks[Int(height) - 1].block.header.beneficiary == proposer.rewardAddress)
        try await run.finish()
    }

    @Test func `a second fault for the same proposal is refused`() async throws {
        var run = try await ScriptedRun([], councils: [4])
        let height = try run.inject(.validatorFault)
        try await run.wait(for: "the proposer to have the injection", isBrief: true) {
            $0.root.machines.contains { !$0.injections.isEmpty }
        }
        try run.require("the same height", run.height + 2 == height && run.simulation.steadyCouncil(on: 0) != nil)
        let isAccepted = run.simulation.injectFault(.validatorFault, .wrongTransactionsRoot, on: 0)
        #expect(!isAccepted)
        try await run.finish()
        #expect(run.simulation.operations.done == [.validatorFault])
    }

    @Test func `a ranger commits to a proof again if another transaction took the nonce`() async throws {
        var run = try await ScriptedRun([.economy], councils: [4])
        let (height, ranger) = (try run.inject(.sealedFault), run.root.ranger)
        try await run.wait(for: "the ranger to halt", isBrief: true) { $0.root.stoppedMachines.contains(ranger) }
        try await run.rollBack(.recover, to: height - 1)
        try await run.wait(for: "the ranger to send its commitment", isBrief: true) {
            $0.root.machines[ranger].stakingAgent?.finds.first(where: \.fault.isSealed)?.claimableFrom != nil
        }
        let key = try #require(run.root.machines[ranger].stakingAgent?.key)
        let content = Transaction.Content(
            chainID: SimulatedNetwork.chainID, nonce: run.root.sight().account(key.address).nonce,
            maxPriorityFeePerGas: 100_000_000_000, maxFeePerGas: 1_000_000_000_000, gasLimit: 21_000,
            to: key.address, value: 0, data: [])
        let rival = Transaction.signed(content, by: key)
        run.root.offer(rival.envelope, at: ranger)
        try await run.wait(for: "another transaction to take the nonce") {
            $0.root.oracle.sealedBlocks.contains { $0.block.transactions.contains(rival) }
        }
        try await run.wait(for: "the quorum to be slashed") { $0.simulation.totals[0].slashings.count == 3 }
        try await run.finish()
    }

    @Test func `a kept claim may slash a validator for a fault at the first discarded height`() async throws {
        var run = try await ScriptedRun([.economy], councils: [4])
        let height = try run.inject(.validatorFault)
        // A replay skips empty blocks, and the claim must keep its distance from the commitment.
        for _ in 0..<20 where run.simulation.totals[0].slashings.isEmpty {
            run.simulation.send(ContractCall(to: SimulatedNetwork.counter), from: 0, on: 0)
            try await run.wait(blocks: 1)
        }
        try run.require("a slashing", !run.simulation.totals[0].slashings.isEmpty)
        try await run.rollBack(.rollbackKeepingTransactions, to: height - 1)
        try await run.wait(for: "the slashing to be repeated") {
            $0.simulation.totals[0].slashings.map(\.height) == [height]
        }
        try await run.finish()
    }

    @Test func `channels are paid out although they held a lock from a discarded future`() async throws {
        var run = try await ScriptedRun([.channels, .cheatCodes], councils: [1], busyPhase: .seconds(16))
        try await run.wait(blocks: 7)
        let (before, tomorrow) = (run.height, run.root.sight().block.header.timestamp + 86_400)
        run.root.cheat([.timeIncrease(seconds: 86_400)])
        try await run.wait(for: "a lock that expires tomorrow") {
            $0.simulation.channels?.hasLock(beyond: tomorrow) == true
        }
        try await run.rollBack(.revert, to: before)
        try await run.finish(having: "a channel lock from a discarded future")
    }

    @Test func `a shard's forgery is contained after a snapshot of the whole tree was restored`() async throws {
        var run = try await ScriptedRun([.shards], councils: [1])
        run.simulation.shards?.attack = .forgery
        try await run.wait(blocks: 1)
        run.simulation.saveSnapshot()
        try await run.wait(blocks: 1)
        try await run.restoreSnapshot()
        try run.require("no forgery yet", run.simulation.shards?.worlds[1].oracle.wrongHeight == nil)
        try await run.wait(for: "a forgery") { $0.simulation.shards?.worlds[1].oracle.wrongHeight != nil }
        try await run.finish()
        #expect(try #require(run.simulation.shards).audit.messagesDelivered > 0)
    }
}
