import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import Node
import Primitives
import Testing

@testable import ChildChainSimulator
@testable import Simulator

/// Rare situations between a root and its child. A forgery freezes a child that has only one validator.
@Suite struct ChildRegressionTests {
    @Test func `a child rolls back again if the root has replaced the verdict that it followed`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 4])
        try run.inject(.childForgery)
        try await run.wait(for: "a verdict") { $0.registration?.era == 1 }
        let (judged, first) = (run.height, run.registration?.identity)
        try await run.wait(for: "the child to follow the verdict") { $0.child.oracle.eras.latest != nil }
        let kept = try #require(run.child.oracle.eras.latest).height
        try await run.wait(for: "a block of the new era") { $0.child.sight().height > kept }
        try await run.deposit()
        try await run.rollBack(.rollbackKeepingTransactions, to: judged - 1)
        try await run.wait(for: "the replayed refutation to give another verdict") {
            $0.registration?.era == 1 && $0.registration?.identity != first
        }
        try await run.wait(for: "the child to follow the root, keeping blocks of the first verdict's era") {
            $0.child.oracle.eras.decisions.contains { $0.recovery.era == 2 && $0.recovery.height > kept }
        }
        try await run.finish()
        #expect(run.child.oracle.eras.latest?.height == kept)
    }

    @Test func `a restored child does not continue from a forgery that awaits its verdict`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 4])
        let forged = try run.inject(.childForgery)
        try await run.wait(for: "honest nodes to halt below the forgers' head") {
            $0.child.stoppedMachines.contains($0.child.ranger)
                && $0.child.machines.contains { $0.chain.count >= forged }
        }
        try run.require("no verdict yet", run.registration?.era == 0)
        run.simulation.saveSnapshot()
        try await run.restoreSnapshot()
        #expect(run.child.oracle.eras.latest?.height == forged - 1)
        try await run.finish()
    }

    @Test func `a replayed endorsement does not finalize blocks that the child has discarded`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 1])
        let before = run.height
        try await run.deposit()
        run.transfer(klay: 1, from: 1)
        try await run.wait(for: "an endorsement") { !$0.calls(to: RegistryABI.endorseAt).isEmpty }
        let endorsement = run.calls(to: RegistryABI.endorseAt)[0]
        try await run.rollBack(.rollbackKeepingTransactions, to: before)
        try await run.wait(for: "the endorsement to be replayed, and the child to roll back") {
            $0.calls(to: RegistryABI.endorseAt).contains(endorsement) && $0.child.oracle.eras.latest != nil
        }
        let results = run.root.oracle.sealedBlocks.flatMap {
            zip($0.block.transactions, run.root.receipts[$0.block.hash] ?? [])
        }
        #expect(results.first { $0.0 == endorsement }?.1.succeeded == false)
        try await run.finish()
    }

    @Test func `a drained relayer reports it, and continues when it is funded`() async throws {
        var run = try await ScriptedRun([.child, .cheatCodes], councils: [1, 1])
        let isDrained = run.simulation.drain()
        try run.require("an agent to drain", isDrained)
        try await run.finish(having: "a drained relayer that reported it")
    }

    // MARK: Frozen children

    @Test func `tokens and a factory's contract are withdrawn from a frozen child`() async throws {
        var run = try await ScriptedRun([.child, .tokens], councils: [1, 1], hasCarelessRelayer: true)
        let tokens = SimulatedBridge.transfer(of: SimulatedNetwork.wallet(1).address, from: run.root.sight())
        run.simulation.send(try #require(tokens), from: 1, on: 0)
        try await run.deposit()
        let factory = createAddress(sender: SimulatedNetwork.wallet(0).address, nonce: 0)
        run.simulation.vaults[0] = [createAddress(sender: factory, nonce: 1)]
        let creation = ContractCall(to: nil, data: CombinedSimulation.factoryCode, value: SimulatedNetwork.klay(1))
        run.simulation.send(creation, from: 0, on: 1)
        try await run.wait(blocks: 1)
        try await run.waitForCheckpoint()
        try await run.freeze()
        try await run.finish(having: "a forced exit of tokens", "a forced exit of a factory's contract")
    }

    @Test func `a frozen child drops replayed checkpoints of blocks that it has discarded`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 1], hasCarelessRelayer: true)
        let before = run.height
        try await run.deposit()
        try await run.waitForCheckpoint()
        try await run.freeze()
        try await run.rollBack(.rollbackKeepingTransactions, to: before)
        try await run.wait(for: "a freeze at a discarded block") {
            $0.isFrozen && !$0.child.sight().contains($0.checkpoint.block, at: $0.checkpoint.height)
        }
        try await run.finish()
    }

    @Test func `a relayer abandons a delivery that is pending on a frozen child`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 1])
        try run.inject(.childForgery)
        run.transfer(klay: 10, from: 0)
        try await run.wait(for: "a freeze while the delivery is pending") {
            let senders = $0.child.machines[$0.child.ranger].node?.pool.content.map(\.sender)
            return $0.isFrozen && senders == [$0.simulation.links[0].endorser]
        }
        try await run.wait(for: "the relayer to abandon it") { $0.simulation.links[0].relayer?.pendingCount == 0 }
        try await run.finish(having: "a forced exit of messages in transit")
    }

    @Test func `a requested block is still published after its chain is frozen`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 1], hasCarelessRelayer: true)
        try await run.deposit()
        try await run.waitForCheckpoint()
        let forged = try run.inject(.childForgery)
        try await run.wait(for: "the forgery") { $0.child.oracle.wrongHeight == forged }
        let request = ContractCall.registry(RegistryCall.demand(1, of: run.childID), value: RegistryCall.demandPrice)
        run.root.send(request, gas: 1_000_000, from: TreeAccounts.founder)
        try await run.wait(for: "a freeze while the request is open") { $0.isFrozen && $0.requestedHeight == 1 }
        try await run.wait(for: "the block to be published") { $0.requestedHeight == 0 }
        try await run.finish(having: "a forced exit of an account")
    }

    @Test func `an exit that is pending when a snapshot is restored a second time is sent again`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 1])
        try await run.deposit()
        try await run.freeze()
        run.simulation.saveSnapshot()
        try await run.restoreSnapshot()
        try await run.wait(for: "a pending exit") { !$0.simulation.operations.exitSender.pending.isEmpty }
        try await run.restoreSnapshot()
        #expect(run.simulation.operations.exitSender.pending.isEmpty)
        try await run.finish()
    }

    @Test func `the stake of a child that is frozen twice is burned once`() async throws {
        var run = try await ScriptedRun([.child], councils: [1, 1], hasCarelessRelayer: true)
        try await run.freeze()
        // A rollback can likewise restore a refutation beside a new one.
        let refutation = try #require(run.calls(to: RegistryABI.refute).first)
        run.root.send(.registry(refutation.data), gas: refutation.gasLimit, from: TreeAccounts.relayers[0][0])
        try await run.wait(for: "a second freeze") { $0.freezeCount == 2 }
        try await run.finish()
    }
}

extension ScriptedRun {
    fileprivate var registration: (era: UInt64, identity: Hash32)? {
        root.sight().read(RegistryABI.child, childID, of: SystemAddress.chainRegistry).map { ($0.3, $0.4) }
    }

    fileprivate var checkpoint: (height: Height, block: Hash32) {
        let latest = root.sight().read(RegistryABI.latest, childID, of: SystemAddress.chainRegistry)
        return (latest?.0 ?? 0, latest?.1 ?? .zero)
    }

    fileprivate var requestedHeight: Height? {
        root.sight().read(RegistryABI.demanded, childID, of: SystemAddress.chainRegistry)?.0
    }

    fileprivate var freezeCount: Int {
        let topic = keccak256(Bytes("Frozen(uint64,uint64)".utf8))
        let receipts = root.oracle.sealedBlocks.flatMap { root.receipts[$0.block.hash] ?? [] }
        return receipts.flatMap(\.logs).count { $0.topics.first == topic }
    }

    /// In the root's current blocks.
    fileprivate func calls<Arguments>(to method: ABIMethod<Arguments, Void>) -> [Transaction] {
        root.oracle.sealedBlocks.flatMap(\.block.transactions).filter { method.arguments(ofCall: $0.data) != nil }
    }

    fileprivate mutating func waitForCheckpoint() async throws {
        let head = child.sight().height
        try await wait(for: "a checkpoint of block \(head)") { $0.checkpoint.height >= head }
    }

    fileprivate mutating func freeze() async throws {
        try inject(.childForgery)
        try await wait(for: "a freeze") { $0.isFrozen }
    }
}
