import Chain
import ChainAccess
import ChainClient
import Configuration
package import JSON
package import Launcher
import Primitives

/// What a network's nodes say of the chains above and below.
package enum FamilySurvey {
    /// A line for each of them; none where the chain stands alone, or no node answers.
    package static func lines(of network: LocalNetwork) async -> [String] {
        var lines = await above(network).map(line) ?? []
        guard let children = await answers("council_children", of: network).first?.items else { return lines }
        let launched = network.folder.children.compactMap { try? LocalNetwork($0.folder) }
        for child in children {
            guard let own = launched.first(where: { $0.record.chainID == child["chainId"]?.unsigned }) else {
                lines += below(child, advice: "Users can withdraw their KLAY with `\(Invocation.testnet("exit"))`")
                continue
            }
            let trouble =
                own.runningNodes.isEmpty
                ? "none of its nodes is running. Start them: \(own.command("up"))" : await above(own)?["trouble"]?.text
            lines += below(
                child, trouble, advice: "`\(own.command("reset"))` withdraws its users' KLAY and then removes it")
        }
        return lines
    }

    /// What its running nodes answer, the first of them first.
    private static func answers(_ method: String, of network: LocalNetwork) async -> [JSONTree] {
        let nodes = network.record.nodes.filter { network.isRunning($0) }
        let answers = try? await together(nodes) { node throws(TestnetError) -> JSONTree? in
            let client = network.client(node)
            defer { client.close() }
            // Earlier versions know nothing of other chains.
            return try? await client.call(method)
        }
        return (answers ?? []).compactMap { $0 }
    }

    /// What `council_parent` says; one node carries the letters, and knows best what is wrong.
    package static func above(_ network: LocalNetwork) async -> JSONTree? {
        let answers = await answers("council_parent", of: network).filter { !$0.isNull }
        let found = answers.first { $0["trouble"]?.text != nil } ?? answers.first
        guard case .object(var parent) = found, let relay = network.relay?.node else { return found }
        if !network.isRunning(relay) {
            parent["trouble"] = .string(
                "the relayer \(relay.name) is not running. Start it: \(network.command("start \(relay.name)"))")
        } else if parent["trouble"]?.text == nil, let lag = await lag(of: relay, in: network), lag > lagMax {
            parent["trouble"] = .string("the relayer \(relay.name) is \(lag.counted("block")) behind")
        }
        return .object(parent)
    }

    /// Blocks that a relay may be behind: those from one commitment to the next.
    private static let lagMax: Height = 10

    private static func lag(of node: NodeRecord, in network: LocalNetwork) async -> Height? {
        let head = await answers("eth_blockNumber", of: network).compactMap(\.unsigned).max() ?? 0
        let client = network.client(node)
        defer { client.close() }
        return (try? await client.height()).map { head - min(head, $0) }
    }

    private static func line(_ parent: JSONTree) -> [String] {
        guard let id = parent["chainId"]?.unsigned else { return [] }
        let trouble = parent["trouble"]?.text.map { "Problem: \(WatchFrame.cut($0, 400))" }
        return ["Parent chain: chain \(id). \(trouble ?? "The link to it is healthy")."]
    }

    /// Nothing for one that was closed.
    private static func below(_ child: JSONTree, _ trouble: String? = nil, advice: String) -> [String] {
        do throws(ChainError) { return try describe(child, trouble, advice: advice) } catch {
            return ["Child chain: \(error)."]
        }
    }

    private static func describe(_ child: JSONTree, _ trouble: String?, advice: String) throws(ChainError) -> [String] {
        func number(_ key: String) throws(ChainError) -> UInt256 {
            if let small = child[key]?.unsigned { UInt256(small) } else { try child.field(key).uint256() }
        }
        let (isFrozen, held, bond, era) = try (child["frozen"] == true, number("held"), number("bond"), number("era"))
        guard !isFrozen || !held.isZero || !bond.isZero else { return [] }
        let name = child["name"]?.text.map { "\(WatchFrame.cut($0, 60)), " } ?? ""
        var sentences = try [
            "Child chain: \(name)chain \(number("chainId")), finalized up to block \(number("final")).",
            "Its users have deposited \(held.formattedKLAY), and its council has staked \(bond.formattedKLAY).",
        ]
        if isFrozen {
            sentences.append("It is frozen: its whole council signed an invalid block or withheld blocks. \(advice).")
        }
        if !era.isZero {
            sentences.append(
                "It was rolled back \((era.asUInt64 ?? .max).counted("time")) because of an invalid block.")
        }
        if let missing = child["missing"]?.unsigned {
            sentences.append(
                "Its block \(missing) was reported missing: the child chain will be frozen unless a node publishes "
                    + "that block on this chain by block \(try number("shownUntil")).")
        }
        if !isFrozen, let trouble { sentences.append("Problem: \(WatchFrame.cut(trouble, 400)).") }
        return [sentences.joined(separator: " ")]
    }
}
