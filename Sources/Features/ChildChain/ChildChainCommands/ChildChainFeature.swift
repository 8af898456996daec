import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainService
import ChildChainSimulator
package import Commands
import Configuration
import JSON
import Launcher
import NodeHost
import Simulator

extension Feature {
    /// Child chains, their checkpoints and cross-chain messages.
    package static var childChains: Feature {
        var feature = Feature(
            node: { node in
                let link = try ParentLink(in: node)
                var result = NodeExtension(methods: { childChainMethods($0, parent: link) })
                if let link {
                    result.agents = [{ await link.run() }, { await link.monitorHealth() }]
                    result.agentReport = { await link.report(on: $0) }
                }
                result.healthChecks = { context in
                    let above = await link?.healthCheck()
                    return await [above, mintingCheck(context)].compactMap { $0 }
                        + childHealthChecks(context, launched: node.network) + (link?.miningChecks ?? [])
                }
                result.custody = { try await chainTreeCustody(in: node) }
                if let tree = TreeRollback(in: node) {
                    result.rollbackObjection = { await tree.objection(to: $0) }
                    result.keptHeight = { try await tree.keptHeight(of: $0, ifRootKeeps: $1) }
                    result.dependents = { tree.dependents(for: $0) }
                }
                return result
            },
            methodsWithoutNode: { childChainMethods($0, parent: nil) },
            commands: [
                FeatureCommand(RegisterCommand.self, in: "Child chain"),
                FeatureCommand(RelayCommand.self, in: "Child chain"),
                FeatureCommand(LeaveCommand.self, in: "Child chain"),
            ],
            demos: [
                Demo(
                    "service-chain",
                    summary: "A child chain forges KLAY and is rolled back; no user loses any. Under two minutes."
                ) { stage in
                    try await ServiceChainDemo(stage.folder, executable: stage.executable, narrator: stage.narrator)
                        .run(basePort: stage.basePort)
                }
            ])
        feature.beforeCreate = { try await place($0, besides: $1, below: $2) }
        feature.afterPrepareChild = { try await connectToParent($0, isNew: true, arrival: "Once it runs,") }
        feature.afterUp = { try await connectToParent($0, isNew: $1) }
        feature.beforeChildReset = { try await withdrawFunds(of: $0) }
        feature.membership = .childChains
        feature.scenarioActions = [CreateChildAction.self, DepositAction.self, WithdrawAction.self, ForgeAction.self]
        feature.scenarioConditions = [BalanceCondition.self, RefutedCheckpointCondition.self]
        feature.healthChecks = { FamilySurvey.healthChecks(of: $0) }
        feature.statusLines = { await FamilySurvey.lines(of: $0) }
        feature.statusFields = { await FamilySurvey.above($0).map { ["parent": $0.json] } ?? [:] }
        feature.addDashboardFiles()
        feature.simulations["child-chains"] = { { await Simulation.runChildChains(seed: $0, keepsTrace: $1) } }
        feature.simulations["combined"] = {
            let contracts: SimulatedContracts = try SimulatedContracts(compiled: ShippedFile.compiled)
            return { await Simulation.runCombined(seed: $0, contracts: contracts, keepsTrace: $1) }
        }
        feature.files = .init(data: ListedEntry.files("parent-nodes.txt"))
        return feature
    }
}

/// Gives a new child chain its parent terms and its chain id.
private func place(_ wishes: Up.Wishes, besides taken: [UInt64], below view: (any NetworkView)?) async throws
    -> Up.Wishes
{
    guard let node = wishes.parentNode else { return wishes }
    var wishes = wishes
    let parent: ChainClient =
        if let view { view.chainClient() } else { try await .forCommand(at: [RPCAddress(option: "parent", node)]) }
    try await ChainClient.requireSoundChain(at: parent.addresses)
    wishes.parent = try await parent.placement(besides: taken)
    try wishes.merged.requireMoneyFromAbove()
    // The registry would refuse it only after its nodes have started.
    let id: UInt64 = wishes.merged.chainID
    let used: [UInt64] =
        try await parent.withAncestors().map(\.chainID) + [parent.genesis().rules.shards?.chainID].compactMap { $0 }
    guard !used.contains(id), try await parent.registration(of: id) == nil else {
        throw TestnetError.operation(
            "cannot create a child with chain id \(id)", reason: "an ancestor or a sibling has it")
    }
    if taken.contains(id) {
        Console.complain("warning: another chain of the tree has the id \(id), so transactions can be replayed there\n")
    }
    return wishes
}

private func connectToParent(_ network: LocalNetwork, isNew: Bool, arrival: String = "In a few seconds") async throws {
    do {
        guard try await interruptible({ try await network.settle() }) else { return }
        say(
            "chain \(network.record.chainID) is registered with its parent chain. \(arrival) each "
                + "account will receive a tenth of its balance there")
        if network.record.rangers.isEmpty {
            Console.complain(
                "warning: this chain has no ranger, so invalid blocks will not be reported to the parent chain\n")
        }
    } catch {
        if isNew || error is Verdict { throw error }
        // An existing chain can run without its parent: messages and checkpoints wait.
        Console.complain("warning: cannot connect this chain to its parent chain: \(error.readableDescription)\n")
    }
}

private func withdrawFunds(of folder: NetworkFolder) async throws {
    do {
        try await interruptible { try await folder.goHome { say($0) } }
    } catch {
        if case TestnetError.waitGivenUp = error { throw error }
        if error is Verdict || error as? ChainError == .cancelled { throw error }
        throw TestnetError.operation(
            "the child chain was not deleted, because its users' funds could not be withdrawn",
            reason: "\(error.readableDescription). To delete it anyway: "
                + Invocation.testnet("reset --force", in: folder.path))
    }
}
