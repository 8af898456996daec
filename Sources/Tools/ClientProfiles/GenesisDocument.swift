import Chain
package import Configuration
import EVM
import EthereumChain
public import Follower
import JSON
package import Primitives
import Seals
import Validation

/// A genesis file before it is known which client's reading applies.
public struct GenesisDocument: Sendable {
    package let text: Bytes
    private let source: ImportedJSON
    private var document: JSONReader { source.objects[0] }

    public init(file: String) throws(ImportProblem) {
        text = try ImportedFile.text(of: file, limit: ImportLimits.documentBytesMax)
        source = try ImportedJSON(text, file: file)
        guard source.objects.count == 1 else {
            throw .malformed(file: file, reason: "expected one JSON object, found \(source.objects.count.grouped)")
        }
    }

    /// Whether it is the genesis of one of Firetower's own networks, which has another format.
    public var namesCouncil: Bool { document.has("council") }

    /// Why a profile was chosen.
    public enum ProfileSource: Sendable {
        case request, node, genesis
    }

    /// The network under the profile that is requested, else the one that a node reports, else the one that the file is
    /// written for; with every other reading that cannot be ruled out.
    ///
    /// - Parameter nodes: What the network's nodes say of themselves, if any were asked.
    public func network(
        as requested: ClientProfile?, servedBy nodes: [RemoteIdentity] = []
    ) throws(ImportProblem) -> (network: EthereumNetwork, source: ProfileSource) {
        if let evidence = kaiaEvidence(servedBy: nodes) { throw .klaytn(evidence: evidence) }
        do { return try chooseNetwork(as: requested, servedBy: nodes) } catch { throw source.problem(error) }
    }

    private func chooseNetwork(
        as requested: ClientProfile?, servedBy nodes: [RemoteIdentity]
    ) throws(JSONMismatch) -> (network: EthereumNetwork, source: ProfileSource) {
        let genesis = try GenesisFields(document)
        let reported = nodes.lazy.compactMap { $0.clientVersion.flatMap(ClientProfile.init(clientVersion:)) }.first
        let inferred = Self.client(for: genesis.config)
        var clients = ClientProfile.Client.allCases.filter { $0 == inferred || $0.rules.canRun(genesis.config) }
        var (profile, source) = (ClientProfile(inferred), ProfileSource.genesis)
        if let reported, clients.contains(reported.client) { (profile, source) = (reported, .node) }
        if let requested { (profile, source) = (requested, .request) }
        var network = try network(of: genesis, as: profile)
        // Clients differ in block 0 too, so the node's may show that the guess was wrong.
        if requested == nil, let hash = nodes.compactMap(\.genesisHash).first, hash != network.genesis.hash,
            let other = readings(of: genesis, by: ClientProfile.Client.allCases, giving: hash, like: network).first
        {
            (profile, source, clients) = (other.profile, .genesis, clients + [other.profile.client])
            network = try self.network(of: genesis, as: profile)
        }
        if let reported, !clients.contains(reported.client) { clients.append(reported.client) }
        if !clients.contains(profile.client) {
            let reason = "\(profile) cannot run this genesis (try --client \(inferred.rawValue))"
            network.caveats.insert(RuleCaveat(.everything, reason), at: 0)
        }
        network.alternatives = readings(of: genesis, by: clients, giving: network.genesis.hash, like: network)
            .filter { $0.chain.rules != network.rules || $0.chain.seals != network.seals }
            .map { other, chain in
                RuleVariant(
                    cause: "the block is valid under the rules of \(other), but was checked under those of \(profile); "
                        + "try --client \(other)",
                    rules: chain.rules, seals: chain.seals,
                    isContradicted: reported?.client == profile.client && other.client != profile.client)
            }
        network.isChainIDConfirmed = nodes.isEmpty || nodes.contains { $0.chainID != nil }
        return (network, source)
    }

    /// Gives a development chain the accounts and settings that anvil takes from a genesis.
    ///
    /// - Returns: What only a running chain can be given, and the slot of the block with that number.
    package func apply(to manifest: inout TestnetManifest) throws(ImportProblem) -> (
        number: Height?, coinbase: Address?, slot: UInt64?
    ) {
        func number(_ key: String, of fields: JSONReader, in range: ClosedRange<UInt64>) throws(JSONMismatch) -> UInt64?
        {
            guard let found = try fields.optional(key, .uint64) else { return nil }
            guard range.contains(found) else {
                throw fields.mismatch(key, expected: "a number from \(range.lowerBound) to \(range.upperBound)")
            }
            return found
        }
        do throws(JSONMismatch) {
            guard document.has("config") || document.has("alloc") else {
                throw document.mismatch("alloc", expected: "an object")
            }
            let genesis: GenesisFields = try .init(document, defaultChainID: manifest.chainID)
            let (config, client): (JSONReader, ClientProfile.Client) = (
                genesis.config, Self.client(for: genesis.config)
            )
            let chain: ChainConfiguration = try client.rules.configuration(of: genesis, version: nil)
            let coinbase: Address = try chain.block(of: genesis, stateRoot: .zero).header.beneficiary
            manifest.alloc = try accounts(as: client)
            guard manifest.alloc.count <= TestnetManifest.allocMax else {
                throw document.invalid("alloc", "expected at most \(TestnetManifest.allocMax.counted("account"))")
            }
            manifest.timestamp = try number("timestamp", of: document, in: 0...Override.timestampMax)
            manifest.chainID =
                try number("chainId", of: config, in: TestnetManifest.chainIDs) ?? manifest.chainID
            // As in anvil, a limit of 0 stands for the default.
            if try document.optional("gasLimit", .uint64) != 0 {
                manifest.gasLimit =
                    try number("gasLimit", of: document, in: TestnetManifest.gasLimits) ?? manifest.gasLimit
            }
            manifest.baseFeePerGas = try document.optional("baseFeePerGas", .uint256) ?? manifest.baseFeePerGas
            let rules: PermissionedRules? = chain.rules.permissioned?[0]
            if case .fixed(let fee) = rules?.baseFee { manifest.baseFeePerGas = fee }
            manifest.codeBytesMax = rules?.codeBytesMax.map {
                min(max($0, ChainRules.codeBytesUsual), ChainRules.codeBytesLimit)
            }
            return (
                try document.optional("number", .uint64), coinbase == .zero ? nil : coinbase,
                try document.optional("slotNumber", .uint64)
            )
        } catch {
            throw source.problem(error)
        }
    }

    /// Gives a development chain the hardfork of block 0, if London is active there. As in anvil, a file that lists
    /// only earlier hardforks, or none, leaves the default.
    package func applyHardfork(to manifest: inout TestnetManifest) throws(ImportProblem) {
        let start: GenesisStart
        do throws(JSONMismatch) {
            start = try GenesisStart(GenesisFields(document, defaultChainID: manifest.chainID))
        } catch {
            throw source.problem(error)
        }
        do throws(UnknownRules) {
            let phase: EthereumRules.Phase = try start.phase()
            guard start.hasLondon || phase.fork >= .amsterdam else { return }
            manifest.hardfork = try phase.hardfork()
            // A fork takes its blob schedule from the origin.
            if manifest.fork == nil, manifest.blobSchedule == nil, phase.blobs != BlobSchedule(manifest.hardfork) {
                manifest.blobSchedule = phase.blobs
            }
        } catch {
            throw .unsupportedGenesis(reason: "\(error): to run it under other rules, choose them with --hardfork")
        }
    }

    private func accounts(as client: ClientProfile.Client) throws(JSONMismatch) -> [GenesisAccount] {
        try document.object("alloc")?.accounts(padsAddresses: client.rules.padsAddresses) ?? []
    }

    /// The client that a configuration is written for.
    private static func client(for config: JSONReader) -> ClientProfile.Client {
        if Besu.hasOwnSections(config) { return .besu }
        if GoQuorum.hasOwnSections(config) || config.has("ibft") { return .goquorum }
        guard Geth.isNeutral(config) else { return .besu }
        return .geth
    }

    private func network(of genesis: GenesisFields, as profile: ClientProfile) throws(JSONMismatch) -> EthereumNetwork {
        let chain = try profile.client.rules.configuration(of: genesis, version: profile.version)
        let accounts = try accounts(as: profile.client)
        let block = try chain.block(of: genesis, stateRoot: GenesisState(holding: accounts).settlement.stateRoot)
        var network = EthereumNetwork(genesis: block, accounts: accounts, rules: chain.rules, seals: chain.seals)
        network.profile = profile.description
        network.caveats = try GenesisKeys.caveats(in: genesis.config) + chain.caveats
        let isMined = ["ethash", "terminalTotalDifficulty"].contains(where: genesis.config.has)
        if chain.seals == nil, !isMined,
            SealFormat.allCases.contains(where: {
                (try? SealedExtra(block.header.extraData, in: $0))?.validators.isEmpty == false
            })
        {
            let reason =
                "the extraData of the genesis lists validators, but no consensus protocol is configured for them"
            network.caveats.append(RuleCaveat(.everything, reason))
        }
        return network
    }

    /// The readings by each version of `clients` whose block 0 is `hash`. A client that cannot read the file has none.
    ///
    /// - Parameter network: Another reading, which has the same accounts.
    private func readings(
        of genesis: GenesisFields, by clients: [ClientProfile.Client], giving hash: Hash32,
        like network: EthereumNetwork
    ) -> [(profile: ClientProfile, chain: ChainConfiguration)] {
        let profiles = clients.flatMap { client in
            [ClientProfile(client)] + client.rules.olderVersions.map { ClientProfile(client, $0) }
        }
        return profiles.compactMap { profile in
            guard let chain = try? profile.client.rules.configuration(of: genesis, version: profile.version),
                (try? chain.block(of: genesis, stateRoot: network.genesis.header.stateRoot))?.hash == hash
            else { return nil }
            return (profile, chain)
        }
    }

    /// What shows that the network is Klaytn's or Kaia's; nil if it is not.
    package func kaiaEvidence(servedBy nodes: [RemoteIdentity]) -> String? {
        guard !namesCouncil, let config = document.section("config") else { return nil }
        for node in nodes {
            let client = node.clientVersion?.prefix { $0 != "/" }.lowercased()
            if let client, ["klaytn", "kaia"].contains(client) { return "\(node.name) runs \(client)" }
        }
        return ["unitPrice", "deriveShaImpl"].first(where: config.has).map {
            "the genesis has the key \(config.path(of: $0))"
        }
    }

    package func kaiaGenesis() throws(ImportProblem) -> KaiaGenesis {
        do { return try KaiaGenesis(GenesisFields(document)) } catch { throw source.problem(error) }
    }
}
