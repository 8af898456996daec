package import Chain
package import ChainClient
import Configuration
package import JSON
package import Primitives
import Synchronization

/// One JSON-RPC address that presents several chains of a tree as one, such as the router of shards.
package struct EntryPoint: Sendable {
    /// Gets a root chain and its rules.
    package typealias Source = @Sendable (any NetworkView, ChainRules) -> EntryPoint?

    package let name: String
    private let address: RPCAddress
    package let chainID: UInt64
    /// The ids of the chains behind it.
    package let chains: [UInt64]

    package init(_ name: String, at address: RPCAddress, chainID: UInt64, chains: [UInt64]) {
        (self.name, self.address, self.chainID, self.chains) = (name, address, chainID, chains)
    }

    fileprivate static let sources: Mutex<[Source]> = Mutex([])

    package static func install(_ all: [Source]) { sources.withLock { $0 = all } }

    package var endpoint: Endpoint { address.relayTarget?.endpoint ?? address.endpoint }
    package var url: String { "http://\(endpoint)" }
    package var client: ChainClient { ChainClient([address], chainID: chainID) }
    /// Of its variables in `.env`.
    package var prefix: String { name.uppercased() + "_" }

    var variables: [EnvironmentVariable] {
        [
            .init("\(prefix)RPC_URL", url), .init("\(prefix)WS_URL", "ws://\(endpoint)"),
            .init("\(prefix)CHAIN_ID", chainID),
        ]
    }
}

extension NetworkView {
    /// The entry point of this root chain, or the one that this chain is behind.
    package func entryPoint() throws(TestnetError) -> EntryPoint? {
        let root: Self = try chain(at: nil)
        guard !root.descendantNames.isEmpty else { return nil }
        let rules: ChainRules = try root.rules()
        let found: EntryPoint? = EntryPoint.sources.withLock { $0 }.compactMap { $0(root, rules) }.first
        return location.child == nil || found?.chains.contains(record.chainID) == true ? found : nil
    }
}

extension LocalNetwork {
    /// The entry point of this root chain.
    func ownEntryPoint() throws(ConfigurationError) -> EntryPoint? {
        let sources: [EntryPoint.Source] = EntryPoint.sources.withLock { $0 }
        guard !sources.isEmpty, !folder.children.isEmpty else { return nil }
        let rules: ChainRules = try folder.genesis().rules
        return sources.compactMap { $0(self, rules) }.first
    }

    /// What `up --json` prints: network.json, with the entry point and the descendants.
    package func overview() throws(TestnetError) -> JSONValue {
        var fields: JSONObject = record.shown.object ?? JSONObject()
        fields["directory"] = .string(folder.path)
        fields["childChains"] = .texts(folder.descendants.map(\.name))
        if let entry = try entryPoint() {
            fields[entry.name] = ["rpcUrl": .string(entry.url), "chainId": .integer(entry.chainID)]
        }
        return .object(fields)
    }
}
