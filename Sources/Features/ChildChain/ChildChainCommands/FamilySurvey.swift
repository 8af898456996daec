import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Configuration
import Crypto
import Health
import Incidents
import JSON
package import Launcher
package import NodeAPI
import Primitives

/// What a network's nodes say of the chains above and below.
package enum FamilySurvey {
    /// A line for each of them; none where the chain stands alone, or no node answers.
    package static func lines(of network: any NetworkView) async -> [String] {
        let parent: ParentReport? = await answers(ChildChainAPI.parent(), of: network).first ?? nil
        var lines = parent.map { ["Parent chain: chain \($0.chainID)."] } ?? []
        if let token = parent?.rewardToken { lines.append("Reward token: validators earn \(describe(token))") }
        let request: RPCRequest<[ChildReport]> = ChildChainAPI.children()
        guard let listed = await answers(request.reading(.any), of: network).first else { return lines }
        let children: [ChildReport]
        do { children = try request.result(from: listed) } catch { return lines + ["Child chains: \(error)."] }
        let launched: [any NetworkView] = network.descendantNames.compactMap { try? network.descendant($0) }
        var deleted: Set<UInt64> = []
        do throws(ChainError) { deleted = try network.local?.folder.deletedChainIDs() ?? [] } catch {
            lines.append("\(error).")
        }
        for child in children {
            let own = launched.first { $0.record.chainID == child.chainID }
            // What is left in its escrow was burned.
            if own == nil, child.isFrozen, deleted.contains(child.chainID) { continue }
            lines += describe(
                child,
                advice: own.map { "\($0.command("reset")) withdraws its users' funds and then removes it" }
                    ?? "Users can withdraw their funds with a forced exit: see `exit --help`")
        }
        return lines
    }

    private static func relayers(of network: any NetworkView) -> [NodeRecord] {
        if let launched = network.launched { return launched.relayers.map(\.node) }
        let names: [String] = (try? network.currentRoster())?[network.location.child]?.relayers ?? []
        return network.record.nodes.filter { names.contains($0.name) }
    }

    /// The nodes notice the absence of relayers only later, when work is overdue.
    static func healthChecks(of network: any NetworkView) -> [HealthCheck] {
        let relayers: [NodeRecord] = relayers(of: network)
        guard let first = relayers.first, network.reachable(relayers).isEmpty else { return [] }
        guard !network.mayRun(relayers) else {
            return [HealthCheck(LinkMonitor.checkName, inconclusive: "no relayer responds")]
        }
        let finding = HealthFinding(
            .linkNoRelayer, .warning, subject: HealthFinding.subject(chain: network.record.chainID),
            "no relayer is running, so no messages or checkpoints are relayed",
            advice: "Run `firetower \(network.presence(of: first) == .paused ? "resume" : "start") \(first.name)`.")
        return [HealthCheck(LinkMonitor.checkName, [finding])]
    }

    /// What its running nodes answer, the first of them first.
    private static func answers<Value: Sendable>(
        _ request: RPCRequest<Value>, of network: any NetworkView
    ) async -> [Value] {
        let nodes = network.reachableNodes
        // The work for each node throws nothing.
        let answers = try? await together(nodes) { node throws(TestnetError) -> Value? in
            let client = network.client(node)
            defer { client.close() }
            // A node that does not respond is left out.
            return try? await client.call(request)
        }
        return (answers ?? []).compactMap { $0 }
    }

    /// What `council_parent` says; one node carries the letters, and knows best what is wrong.
    package static func above(_ network: any NetworkView) async -> ParentReport? {
        let answers = await answers(ChildChainAPI.parent(), of: network).compactMap { $0 }
        let found = answers.first { $0.problem != nil } ?? answers.first
        let relayers: [NodeRecord] = relayers(of: network)
        guard var parent = found, let first = relayers.first else { return found }
        let running = network.reachable(relayers)
        var lags: [Height] = []
        for relayer in running { if let lag = await lag(of: relayer, in: network) { lags.append(lag) } }
        if running.isEmpty {
            let absence: String =
                relayers.count == 1
                ? "the relayer \(network.describePresence(of: first))"
                : "none of the relayers \(network.absence(of: relayers))"
            parent.problem = "\(absence): \(network.remedy(for: first))"
        } else if parent.problem == nil, lags.allSatisfy({ $0 > lagMax }) {
            let names = running.map(\.name).enumeration
            parent.problem =
                lags.min().map { "the relayer \(names) is \($0.counted("block")) behind" }
                ?? "the relayer \(names) does not respond"
        }
        return parent
    }

    /// Blocks that a relay may be behind: those from one commitment to the next.
    private static let lagMax: Height = 10

    private static func lag(of node: NodeRecord, in network: any NetworkView) async -> Height? {
        let head = await network.diagnosis().head ?? 0
        let client = network.client(node)
        defer { client.close() }
        // The lag of a node that does not respond is unknown.
        return (try? await client.height()).map { head - min(head, $0) }
    }

    private static func describe(_ token: RewardTokenReport) -> String {
        let symbol: String = WatchFrame.cut(token.symbol, RewardToken.symbolBytesMax)
        return "\(RewardToken.formatted(token.perBlock, symbol: symbol)) per block (\(token.address.checksummed)), and "
            + "accounts on this chain hold \(RewardToken.formatted(token.circulating, symbol: symbol))."
    }

    /// Nothing for one that was closed.
    private static func describe(_ child: ChildReport, advice: String) -> [String] {
        guard !child.isClosed else { return [] }
        let name = child.name.map { "\(WatchFrame.cut($0, 60)), " } ?? ""
        var sentences = [
            "Child chain: \(name)chain \(child.chainID), finalized up to block \(child.finalized).",
            // What users have on a shard is in the escrow of all shards.
            (child.deposits.isZero ? "Its" : "Its users have deposited \(child.deposits.formattedKLAY), and its")
                + " council has staked \(child.bond.formattedKLAY).",
        ]
        if let token = child.rewardToken { sentences.append("Its validators earn \(describe(token))") }
        if child.isFrozen {
            sentences.append("It is frozen: \(LinkMonitor.freezeCauses). \(advice).")
        }
        if child.era > 0 { sentences.append("It was rolled back \(child.era.counted("time")).") }
        if !child.isFrozen, child.rangers?.isEmpty == true {
            sentences.append("No ranger endorses its checkpoints: they become final by the challenge period alone.")
        }
        if let missing = child.missingBlock, let deadline = child.missingBlockDeadline {
            sentences.append(
                "Its block \(missing) was reported missing: the child chain will be frozen unless a node publishes "
                    + "that block on this chain by block \(deadline).")
        }
        return [sentences.joined(separator: " ")]
    }
}
