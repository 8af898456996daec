import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Configuration
import Health
package import JSON
package import Launcher
import Primitives

/// What a network's nodes say of the chains above and below.
package enum FamilySurvey {
    /// A line for each of them; none where the chain stands alone, or no node answers.
    package static func lines(of network: LocalNetwork) async -> [String] {
        let parent = await answers(.parentChain, of: network).first?["chainId"]?.unsigned
        var lines = parent.map { ["Parent chain: chain \($0)."] } ?? []
        guard let children = await answers(.childChains, of: network).first?.array else { return lines }
        let launched = network.folder.children.compactMap { try? LocalNetwork($0.folder) }
        var deleted: Set<UInt64> = []
        do throws(ChainError) { deleted = try network.folder.deletedChainIDs() } catch { lines.append("\(error).") }
        for child in children {
            let own = launched.first { $0.record.chainID == child["chainId"]?.unsigned }
            // What is left in its escrow was burned.
            if own == nil, child["frozen"] == true, child["chainId"]?.unsigned.map(deleted.contains) == true {
                continue
            }
            lines += below(
                child,
                advice: own.map { "\($0.command("reset")) withdraws its users' funds and then removes it" }
                    ?? "Users can withdraw their funds with a forced exit: see `exit --help`")
        }
        return lines
    }

    /// Only the launcher knows which nodes relay. The nodes notice their absence later, when work is overdue.
    static func healthChecks(of network: LocalNetwork) -> [HealthCheck] {
        let relayers = network.relayers.map(\.node)
        guard let first = relayers.first,
            !relayers.contains(where: { network.process($0).state != .paused && network.isRunning($0) })
        else { return [] }
        let finding = HealthFinding(
            .linkNoRelayer, .warning, subject: HealthFinding.subject(chain: network.record.chainID),
            "no relayer is running, so no messages or checkpoints are relayed",
            advice: "Run `firetower \(network.isRunning(first) ? "resume" : "start") \(first.name)`.")
        return [HealthCheck(LinkMonitor.checkName, [finding])]
    }

    /// What its running nodes answer, the first of them first.
    private static func answers(_ request: RawRequest, of network: LocalNetwork) async -> [JSONValue] {
        let nodes = network.record.nodes.filter { network.isRunning($0) }
        let answers = try? await together(nodes) { node throws(TestnetError) -> JSONValue? in
            let client = network.client(node)
            defer { client.close() }
            // Earlier versions know nothing of other chains.
            return try? await client.call(request)
        }
        return (answers ?? []).compactMap { $0 }
    }

    /// What `council_parent` says; one node carries the letters, and knows best what is wrong.
    package static func above(_ network: LocalNetwork) async -> JSONValue? {
        let answers = await answers(.parentChain, of: network).filter { !$0.isNull }
        let found = answers.first { $0["trouble"]?.string != nil } ?? answers.first
        let relayers = network.relayers.map(\.node)
        guard case .object(var parent) = found, let first = relayers.first else { return found }
        let running = relayers.filter(network.isRunning)
        var lags: [Height] = []
        for relayer in running { if let lag = await lag(of: relayer, in: network) { lags.append(lag) } }
        if running.isEmpty {
            let subject = relayers.count == 1 ? "the relayer \(first.name) is not" : "none of the relayers is"
            parent["trouble"] = .string("\(subject) running. Start it: \(network.command("start \(first.name)"))")
        } else if parent["trouble"]?.string == nil, lags.allSatisfy({ $0 > lagMax }) {
            let names = running.map(\.name).enumeration
            parent["trouble"] = .string(
                lags.min().map { "the relayer \(names) is \($0.counted("block")) behind" }
                    ?? "the relayer \(names) does not respond")
        }
        return .object(parent)
    }

    /// Blocks that a relay may be behind: those from one commitment to the next.
    private static let lagMax: Height = 10

    private static func lag(of node: NodeRecord, in network: LocalNetwork) async -> Height? {
        let head = await answers(.blockNumber, of: network).compactMap(\.unsigned).max() ?? 0
        let client = network.client(node)
        defer { client.close() }
        return (try? await client.height()).map { head - min(head, $0) }
    }

    /// Nothing for one that was closed.
    private static func below(_ child: JSONValue, advice: String) -> [String] {
        do throws(ChainError) { return try describe(child, advice: advice) } catch {
            return ["Child chain: \(error)."]
        }
    }

    private static func describe(_ child: JSONValue, advice: String) throws(ChainError) -> [String] {
        func number(_ key: String) throws(ChainError) -> UInt256 {
            if let small = child[key]?.unsigned { UInt256(small) } else { try child.field(key).uint256() }
        }
        let (isFrozen, held, bond, era) = try (child["frozen"] == true, number("held"), number("bond"), number("era"))
        guard !isFrozen || !held.isZero || !bond.isZero else { return [] }
        let name = child["name"]?.string.map { "\(WatchFrame.cut($0, 60)), " } ?? ""
        var sentences = try [
            "Child chain: \(name)chain \(number("chainId")), finalized up to block \(number("final")).",
            // What users have on a shard is in the escrow of all shards.
            (held.isZero ? "Its" : "Its users have deposited \(held.formattedKLAY), and its")
                + " council has staked \(bond.formattedKLAY).",
        ]
        if isFrozen {
            sentences.append("It is frozen: \(LinkMonitor.freezeCauses). \(advice).")
        }
        if !era.isZero {
            sentences.append(
                "It was rolled back \((era.asUInt64 ?? .max).counted("time")).")
        }
        if !isFrozen, child["rangers"]?.array?.isEmpty == true {
            sentences.append("No ranger endorses its checkpoints: they become final by the challenge period alone.")
        }
        if let missing = child["missing"]?.unsigned {
            sentences.append(
                "Its block \(missing) was reported missing: the child chain will be frozen unless a node publishes "
                    + "that block on this chain by block \(try number("shownUntil")).")
        }
        return [sentences.joined(separator: " ")]
    }
}
