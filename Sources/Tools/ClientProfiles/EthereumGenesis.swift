public import Chain
import EVM
public import EthereumChain
import Follower
import JSON
import Primitives
public import Seals

/// The genesis of an Ethereum chain, as one client reads it.
public struct EthereumGenesis: Sendable {
    public let rules: EthereumRules
    /// Nil where the genesis names no way of sealing.
    public let seals: SealSettings?
    public let block: EthereumBlock
    public let accounts: [GenesisAccount]

    public init(rules: EthereumRules, seals: SealSettings?, block: EthereumBlock, accounts: [GenesisAccount]) {
        (self.rules, self.seals, self.block, self.accounts) = (rules, seals, block, accounts)
    }

    /// Reads a genesis for replaying a chain.
    ///
    /// - Parameter profile: Nil for the client that the file is written for.
    /// - Throws: Also if the rules of block 0 are unknown.
    public init(file: String, as profile: ClientProfile? = nil) throws(ImportProblem) {
        let network = try GenesisDocument(file: file).network(as: profile).network
        if let unknown = network.rules.unknownRules(of: network.genesis.header) {
            throw .unsupportedGenesis(reason: "\(unknown)")
        }
        self.init(rules: network.rules, seals: network.seals, block: network.genesis, accounts: network.accounts)
    }
}

extension ChainConfiguration {
    /// Block 0.
    func block(of genesis: GenesisFields, stateRoot: Hash32) throws(JSONMismatch) -> EthereumBlock {
        let document = genesis.document
        var header = EthereumHeader(
            parentHash: try document.optional("parentHash", .hexHash) ?? .zero, stateRoot: stateRoot, number: 0,
            gasLimit: try document.optional("gasLimit", .uint64) ?? 5_000, timestamp: genesis.timestamp,
            baseFeePerGas: baseFee,
            withdrawalsRoot: nil, blobGasUsed: nil, excessBlobGas: nil, parentBeaconBlockRoot: nil, requestsHash: nil)
        header.beneficiary = try document.optional("coinbase", .hexAddress) ?? .zero
        header.difficulty = try document.optional("difficulty", .uint256) ?? 0
        header.extraData = try document.optional("extraData", .hexData) ?? []
        header.nonce = try document.optional("nonce", .uint64) ?? 0
        header.prevRandao = try document.optional("mixHash", .hexHash) ?? .zero
        // A header's encoding ends at the first field that it lacks.
        let fork = baseFee == nil ? .berlin : rules.phase(of: header).fork
        if fork >= .shanghai { header.withdrawalsRoot = Header.emptyTrieRoot }
        if fork >= .cancun {
            header.blobGasUsed = try document.optional("blobGasUsed", .uint64) ?? 0
            header.excessBlobGas = try document.optional("excessBlobGas", .uint64) ?? 0
            header.parentBeaconBlockRoot = .zero
        }
        if fork >= .prague { header.requestsHash = Header.emptyRequestsHash }
        if fork >= .amsterdam {
            header.blockAccessListHash = BlockAccessList.empty.ethereumHash
            header.slotNumber = try document.optional("slotNumber", .uint64) ?? 0
        }
        return EthereumBlock(header: header, transactions: [], withdrawals: fork >= .shanghai ? [] : nil)
    }
}
