import Chain
package import ChainAccess
package import ChainClient
import ChildChainAgents
import ChildChainService
import Configuration
import JSON
package import Launcher
import NodeAPI
import Primitives

extension ChainClient {
    /// A client of all nodes of the network at `addresses`, which explains on standard error why it waits for a block.
    static func forCommand(at addresses: [RPCAddress]) async throws(ChainError) -> ChainClient {
        var options = Options()
        options.reportWait = { Console.complain($0 + "\n") }
        return try await .ofNetwork(at: addresses, options)
    }

    /// The parent terms and an unused chain id for a new child of this chain.
    ///
    /// - Parameter taken: The ids of other chains, which may not be registered yet.
    package func placement(besides taken: [UInt64] = []) async throws(ChainError) -> Placement {
        if try await pinnedHeight() != nil, try await self.genesis().origin != nil {
            throw .failed("chain \(chainID) cannot have child chains", reason: "it is a fork of another chain")
        }
        guard try await !code(of: SystemAddress.chainRegistry, at: .latest).isEmpty else {
            throw .failed(
                "chain \(chainID) cannot have child chains",
                reason: try await self.genesis().rules.hardfork.childrenProblem
                    ?? "\"children\" is not set to true in its manifest or genesis")
        }
        let chains = try await withAncestors()
        let root = chains[0]
        // A transaction that is signed for one chain must not be valid on another.
        let known = Set(taken + chains.map(\.chainID)).union(await root.descendantIDs(levels: ParentTerms.lineMax + 1))
        var child = root.chainID + 1
        while try await registration(of: child) != nil || known.contains(child) { child += 1 }
        let (genesis, recovery) = try await (root.genesis(), root.latestRecovery())
        var terms = ParentTerms(
            chainID: genesis.rules.chainID,
            identity: (recovery?.identity(of: genesis.identity) ?? genesis.identity).genesis,
            council: try await root.council(sealing: .pending).hash,
            committeeSizeMax: UInt64(genesis.rules.committeeSizeMax))
        terms.line = chains.dropFirst().map(\.chainID)
        guard terms.line.count <= ParentTerms.lineMax else {
            throw .failed(
                "chain \(chainID) cannot have child chains",
                reason: "it has \(terms.line.count.counted("ancestor")), and the maximum is \(ParentTerms.lineMax)")
        }
        let rules = try await self.genesis().rules
        let treeRoot = ChainTreeRules.Root(
            genesis: genesis.hash, era: recovery?.era ?? 0, recoveryKey: genesis.rules.tree?.recoveryKey)
        return Placement(
            parent: terms, chainID: child, treeRoot: rules.hasTreeRules ? treeRoot : nil, parentFeatures: rules.features
        )
    }

    /// The chain ids of all descendants, as far as their nodes respond: a stopped child must not prevent a new one.
    private func descendantIDs(levels: Int) async -> Set<UInt64> {
        // A chain that does not respond adds no ids.
        guard levels > 0, let children = try? await request(ChildChainAPI.children()) else { return [] }
        var found: Set<UInt64> = []
        for child in children {
            found.insert(child.chainID)
            guard let url = child.url, let address = try? RPCAddress(parsing: url),
                // The child may be stopped.
                let client = try? await ChainClient([address])
            else { continue }
            found.formUnion(await client.descendantIDs(levels: levels - 1))
        }
        return found
    }
}

extension LocalNetwork {
    /// A client of all nodes of the parent chain. Nil if there is no parent.
    func parentClient() async throws -> ChainClient? {
        guard let url = parentNode else { return nil }
        let address: RPCAddress
        do throws(RPCAddressError) {
            address = try RPCAddress(parsing: url)
        } catch {
            throw TestnetError.operation("\"parentNode\" is not a valid JSON-RPC URL", reason: "\(error)")
        }
        // The configured node may be down. If the parent is the network of the enclosing folder, its record has the
        // others.
        let enclosing = folder.enclosing.flatMap { try? LocalNetwork($0) }
        if let enclosing, enclosing.record.nodes.contains(where: { $0.url == url }) {
            return try await enclosing.observed().chainClient()
        }
        return try await .forCommand(at: [address])
    }

}
