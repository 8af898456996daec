import ClientProfiles
import Configuration
import Crypto
import EthereumChain
import Follower
import NativeCalls
import Primitives
import SystemContracts

/// The network to audit, as its genesis and its nodes describe it.
struct AuditSubject {
    private(set) var network: FollowedNetwork
    /// The client profile and why it was chosen; nil for one of Firetower's own networks.
    let profile: String?
    /// Identifies the genesis file and the profile. Nil for a Firetower network, whose genesis hash covers its rules.
    private(set) var rulesDigest: Hash32?

    /// - Throws: A `Doubt` if the nodes do not belong to the network of this genesis.
    init(genesis file: String, as requested: ClientProfile?, servedBy nodes: [RemoteIdentity]) throws {
        try self.init(GenesisDocument(file: file), file: file, as: requested, servedBy: nodes)
    }

    /// Asks the nodes about themselves, and switches them to Kaia's methods if the network needs those.
    ///
    /// - Parameter folder: The value of `--dir`. `--from latest` resumes an audit that is stored there.
    init(
        genesis file: String, as requested: ClientProfile?, after start: TrustedBlock?, in folder: String?,
        asking nodes: inout [RemoteNode],
        patience: Duration
    ) async throws {
        var identities: [RemoteIdentity] = []
        for node in nodes { identities.append(await RemoteIdentity(of: node)) }
        let document: GenesisDocument = try .init(file: file)
        guard let evidence = document.kaiaEvidence(servedBy: identities) else {
            guard start == nil else {
                throw ImportProblem.malformed(file: file, reason: "--from applies only to Klaytn and Kaia; see --state")
            }
            try self.init(document, file: file, as: requested, servedBy: identities)
            if case .ethereum(let found) = network { rulesDigest = Self.digest(of: document, under: found.profile) }
            return
        }
        guard requested == nil else { throw ImportProblem.klaytn(evidence: evidence) }
        for index in nodes.indices {
            nodes[index] = await nodes[index].speakingKaia()
            if identities[index].chainID == nil { identities[index].chainID = await nodes[index].kaiaChainID() }
            // `KaiaNetwork` compares the starting block, which need not be block 0.
            identities[index].genesisHash = nil
        }
        let genesis: KaiaGenesis = try document.kaiaGenesis()
        var height: Height = start?.height ?? 0
        if let start, start.height == nil {
            if let stored = try FollowedFolder(folder, ofChain: genesis.chainID).record().start {
                height = stored
            } else {
                height = try await RemoteNode.kaiaHead(of: nodes, patience: patience)
            }
        }
        let kaia: KaiaNetwork = try await .init(
            genesis, after: height, hash: start?.hash, from: nodes, patience: patience)
        self.init(network: .kaia(kaia), profile: "Klaytn or Kaia (\(evidence))")
        rulesDigest = Self.digest(of: document, under: nil)
        try network.confirm(with: identities)
    }

    private static func digest(of document: GenesisDocument, under profile: String?) -> Hash32 {
        keccak256(document.text + Bytes((profile ?? "").utf8))
    }

    private init(network: FollowedNetwork, profile: String) { (self.network, self.profile) = (network, profile) }

    private init(
        _ document: GenesisDocument, file: String, as requested: ClientProfile?, servedBy nodes: [RemoteIdentity]
    ) throws {
        if document.namesCouncil {
            guard requested == nil else {
                throw ImportProblem.malformed(file: file, reason: "--client does not apply to a Firetower network")
            }
            (network, profile) = (
                .council(try GenesisFile(file: file).genesis.spec(features: InstalledFeatures.all)), nil
            )
        } else {
            let (found, source) = try document.network(as: requested, servedBy: nodes)
            let origin =
                switch source {
                case .request: "set by --client"
                case .node: "reported by the node"
                case .genesis: "inferred from the genesis"
                }
            (network, profile) = (.ethereum(found), found.profile.map { "\($0) (\(origin))" })
        }
        try network.confirm(with: nodes)
    }

    /// Lets blocks be executed from a later one on.
    ///
    /// - Parameter file: All accounts after that block, as for `node import --state`.
    mutating func start(fromStateIn file: String) throws(ImportProblem) {
        guard case .ethereum(var ethereum) = network else {
            throw .malformed(file: file, reason: "--state does not apply to a Firetower, Klaytn or Kaia network")
        }
        ethereum.accounts = try StateDump.accounts(in: file)
        network = .ethereum(ethereum)
    }

    /// What makes a mismatch unverifiable, in sentences.
    var caveats: [String] {
        if case .kaia(let network) = network { return network.genesis.schedule.unknownHardforks.map(\.description) }
        guard case .ethereum(let network) = network else { return [] }
        return network.rules.unknownHardforks.map(\.description) + network.caveats.map(\.reason)
    }

    /// What the network's own nodes check, or could, and this audit does not.
    var unchecked: [String] {
        guard !network.isExecuted else { return [] }
        return [
            "state roots, balances and rewards, and whether the sealed receipts are the true results",
            "whether transactions are valid: their account keys, nonces and fees",
            "stakes, the choice of the committee, the proposer's turn and the block period",
            "rounds before the Permissionless hardfork; after it, the report on candidates in vrank",
            "whether announced parameters match the votes; the BLS signature of RANDAO; blobs and blob gas",
            "size, totalBlockScore, effectiveGasPrice, inputJSON, and the gasPrice of a transaction with a fee cap",
            "the contractAddress of a failed deployment, and the sender of a transaction without a chain id",
            "whether a node omits or adds a field that no hash covers",
        ]
    }

    /// What nobody can check who has only the genesis and the blocks, in sentences.
    var trusted: [String] {
        if case .kaia(let network) = network { return network.trusted }
        guard case .ethereum(let network) = network else {
            return network.start == 0
                ? [] : ["the blocks up to \(network.start) and their state: they precede the genesis"]
        }
        var trusted: [String] = []
        if network.seals == nil { trusted.append("who produced the blocks: the genesis names no validators") }
        if network.rules.permissioned?.values.contains(where: { $0.baseFee == .chosen }) == true {
            trusted.append("the base fee: it is a setting of each node")
        }
        if network.rules.permissioned?.values.contains(where: \.hasPrivateTransactions) == true {
            trusted.append("the effects of private transactions: only their parties know them")
        }
        return trusted
    }
}
