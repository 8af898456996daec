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

    public var chainID: UInt64 {
        switch self {
        case .ethereum(let network): network.rules.chainID
        case .council(let chain): chain.rules.chainID
        }
    }

    public var genesisHash: Hash32 {
        switch self {
        case .ethereum(let network): network.genesis.hash
        case .council(let chain): chain.genesis.hash
        }
    }

    /// The height that the first audited block follows: 0, or the last block of a state file.
    public var start: Height {
        if case .council(let chain) = self { chain.genesis.height } else { 0 }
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
        }
    }

    private var accounts: [GenesisAccount] {
        switch self {
        case .ethereum(let network): network.accounts
        case .council(let chain): chain.genesis.accounts
        }
    }

    private var firstBlock: ForeignBlock {
        get throws(StorageError) {
            switch self {
            case .council(let chain): return ForeignBlock(chain.genesis.block(), sealedBy: nil)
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
