import ClientProfiles
import Configuration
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

    /// - Throws: A `Doubt` if the nodes do not belong to the network of this genesis.
    init(genesis file: String, as requested: ClientProfile?, servedBy nodes: [RemoteIdentity]) throws {
        let document = try GenesisDocument(file: file)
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
            throw .malformed(file: file, reason: "--state does not apply to a Firetower network")
        }
        ethereum.accounts = try StateDump.accounts(in: file)
        network = .ethereum(ethereum)
    }

    /// What makes a mismatch unverifiable, in sentences.
    var caveats: [String] {
        guard case .ethereum(let network) = network else { return [] }
        return network.caveats.map(\.reason)
    }

    /// What nobody can check who has only the genesis and the blocks, in sentences.
    var trusted: [String] {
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
