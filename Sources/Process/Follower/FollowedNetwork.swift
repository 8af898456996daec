import Chain
import EthereumChain
public import Primitives
import Storage
public import Validation

/// What is known of a network before its first block is asked for.
public enum FollowedNetwork: Sendable {
    case ethereum(EthereumNetwork)
    /// One of this project's own, whose seals stand beside its blocks.
    case council(ChainSpec)
    case kaia(KaiaNetwork)

    /// Whether an audit executes the blocks.
    public var isExecuted: Bool { if case .kaia = self { false } else { true } }

    public var chainID: UInt64 {
        switch self {
        case .ethereum(let network): network.rules.chainID
        case .council(let chain): chain.rules.chainID
        case .kaia(let network): network.genesis.chainID
        }
    }

    public var genesisHash: Hash32 {
        switch self {
        case .ethereum(let network): network.genesis.hash
        case .council(let chain): chain.genesis.hash
        case .kaia(let network): network.start.parent.hash
        }
    }

    /// The height that the first audited block follows: 0, the last block of a state file, or a trusted block.
    public var start: Height {
        switch self {
        case .ethereum: 0
        case .council(let chain): chain.genesis.height
        case .kaia(let network): network.start.parent.number
        }
    }

    /// The chain at `path`; made where there is no file.
    func store(at path: String, progress: @escaping (String) -> Void = { _ in }) throws(StorageError) -> ForeignStore {
        try ForeignStore(
            path: path, chainID: chainID, genesis: try firstBlock, accounts: accounts, at: start, progress: progress)
    }

    /// Goes on where `store` stands.
    func audit(keeping store: ForeignStore) throws(StorageError) -> any ChainAudit {
        switch self {
        case .ethereum(let network): try EthereumAudit(network, store)
        case .council(let chain): try CouncilAudit(chain, store)
        case .kaia(let network): try KaiaAudit(network, store)
        }
    }

    private var accounts: [GenesisAccount] {
        switch self {
        case .ethereum(let network): network.accounts
        case .council(let chain): chain.genesis.accounts
        case .kaia: []
        }
    }

    private var firstBlock: ForeignBlock {
        get throws(StorageError) {
            switch self {
            case .council(let chain): return ForeignBlock(chain.genesis.block(), sealedBy: nil)
            case .kaia(let network): return ForeignBlock(network.start.parent, council: .list(of: []))
            case .ethereum(let network):
                do throws(RemoteFailure) {
                    return try PreparedBlock(network.genesis, in: network, named: nil).stored
                } catch {
                    throw .corrupted(
                        path: "genesis", what: "its seals", expected: "the network's format", found: error.reason)
                }
            }
        }
    }
}
