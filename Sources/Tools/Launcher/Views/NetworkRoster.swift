package import Chain
internal import Configuration
package import JSON
package import LinkModel
import NodeAPI
package import Primitives

/// The members of a tree of chains. It has no secret, so every node keeps a copy and gives it to any client.
package struct NetworkRoster: JSONDocument {
    /// The copy lies beside a node's configuration.
    package static let fileName: String = "roster.json"
    private static let chainsMax: Int = 1_024

    package var supervisor: Supervisor = .init(.other)
    /// The path of the chain of the node that has this copy. Nil for the root chain.
    package var ownChain: String?
    /// The root chain first, and each chain before its children.
    package var chains: [ChainRoster] = []
    /// The release that the nodes run. Nil if they are too old to say.
    var release: String? = Release.version

    package subscript(path: String?) -> ChainRoster? { chains.first { $0.path == path } }

    package static let format: JSONFormat<Self> = .object("NetworkRoster", blank: Self(release: nil)) { fields in
        fields.optional("release", \.release, .string, "The version of Firetower that the nodes run.")
        fields.required("supervisor", \.supervisor, Supervisor.format)
        fields.nullable("ownChain", \.ownChain, .string, "The path of this node's chain, or null for the root chain.")
        fields.required("chains", \.chains, .array(ChainRoster.format, max: chainsMax))
    }
}

package struct ChainRoster: JSONDocument {
    package var path: String?
    /// Without the mnemonic and the private keys.
    package var record: NetworkRecord = .blank
    package var rules: ChainRules = .defaults
    package var idlePeriod: Duration = .zero
    package var hasEmptyBlockPeriod: Bool = false
    package var hasParent: Bool = false
    package var services: [ServiceRecord] = []
    /// The names of the nodes that relay to the parent chain.
    package var relayers: [String] = []
    /// By the name of the node or service. Files have neither this nor the links.
    package var presence: [String: NodePresence] = [:]
    package var links: LinkState?

    package static let format: JSONFormat<Self> = .object("ChainRoster", blank: Self()) { fields in
        fields.nullable("path", \.path, .string, "The chain's name for `--child`, or null for the root chain.")
        fields.required("chainId", \.record.chainID, .integer)
        fields.required("genesisHash", \.record.genesisHash, .hash)
        fields.required("basePort", \.record.basePort, .integer(in: 1...65_535))
        fields.optional("hosts", \.record.hosts, NodeHosts.format)
        fields.required("blockTime", \.record.blockTime, .duration)
        fields.required("rules", \.rules, .chainRules)
        fields.required("idlePeriod", \.idlePeriod, .duration)
        fields.sparse(
            "hasEmptyBlockPeriod", \.hasEmptyBlockPeriod, .bool, "Whether that period applies beside a block time.")
        fields.required("hasParent", \.hasParent, .bool)
        fields.required(
            "nodes", \.record.nodes, .array(NodeRecord.format).requiring("at least one node") { !$0.isEmpty })
        fields.required("accounts", \.record.accounts, .array(account))
        fields.defaulted("services", \.services, .array(ServiceRecord.format))
        fields.sparse("relayers", \.relayers, .array(.string))
        fields.sparse("presence", \.presence, .dictionary(.string, .choice))
        fields.optional("links", \.links, LinkState.format)
        fields.check { chain, _ in chain.rules.chainID = chain.record.chainID }
    }

    private static let account: JSONFormat<AccountRecord> = JSONFormat<Address>.address.map {
        AccountRecord(address: $0, secret: Secret(.zero), balance: 0)
    } back: {
        $0.address
    }
}

/// The link faults of a chain. Without a launcher each node has a copy, and the one with the highest version counts.
package struct LinkState: JSONDocument {
    package var version: UInt32 = 0
    package var faults: LinkTable

    package init(_ faults: LinkTable) { self.faults = faults }

    package static let format: JSONFormat<Self> = .object("LinkState", blank: Self(LinkTable())) { fields in
        fields.required("version", \.version, .integer(in: 0...UInt32(Int32.max)))
        fields.required("faults", \.faults, Links.format)
    }
}

/// A feature's process beside the nodes, such as channel-alice or shards-router.
package struct ServiceRecord: JSONDocument {
    package var name: String
    package var url: String?
    /// Whether its feature's `down` has stopped it.
    package var isDisabled: Bool

    package init(name: String, url: String?, isDisabled: Bool) {
        (self.name, self.url, self.isDisabled) = (name, url, isDisabled)
    }

    package static let format: JSONFormat<Self> = .object(
        "ServiceRecord", blank: Self(name: "", url: nil, isDisabled: false)
    ) { fields in
        fields.required("name", \.name, .string)
        fields.nullable("url", \.url, .string)
        fields.defaulted("disabled", \.isDisabled, .bool)
    }
}

/// The methods by which a command learns about a network from one of its nodes.
package enum RosterAPI {
    package static let roster: MethodDeclaration<Void, NetworkRoster> = .init(
        NetworkMethod.council_roster, "Returns the chains, nodes and services of this network, and which of them run.",
        result: "object", NetworkRoster.format)

    package static let publicKey: MethodDeclaration<Void, Bytes> = .init(
        NetworkMethod.council_publicKey, "Returns this node's public key, by which the council votes it in.",
        result: "data", .data)

    package static let links: MethodDeclaration<Void, LinkState> = .init(
        NetworkMethod.council_links, "Returns this node's record of the link faults of its chain.", result: "object",
        LinkState.format)

    package static let storeLinks: MethodDeclaration<LinkState, Void> = .init(
        NetworkMethod.testnet_storeLinks,
        "Records the link faults of the whole chain for nodes that start later. testnet_setLinks applies them.",
        .required("links", LinkState.format.described(as: "object: version, faults")), result: "null", .null)
}
