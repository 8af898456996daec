public import Chain
public import Crypto
import EVM
public import EthereumChain
public import Primitives
public import Seals
import Validation

/// A chain in the format of Besu's QBFT or another one, made here and sealed by keys that are known.
public struct SealedChain: Sendable {
    public let format: SealFormat
    public let settings: SealSettings
    /// Ascending by address: the first of them are the first validators.
    public let keys: [AccountKey]
    public let rules: EthereumRules
    public let accounts: [GenesisAccount]
    public let genesis: EthereumBlock
    /// The last block.
    public private(set) var head: EthereumBlock
    public private(set) var watch: SealWatch
    private var ledger: MemoryLedger
    /// Those that code can ask for.
    private var hashes: [Height: Hash32] = [:]

    public static let chainID: UInt64 = 1_337
    static let gasLimit: Gas = 30_000_000

    /// - Parameter contract: The one that names the first validators for ever; nil where votes change them.
    public init(
        _ format: SealFormat, validators: Int = 4, of count: Int = 7, by contract: Address? = nil,
        under permissioned: PermissionedRules = PermissionedRules(), holding accounts: [GenesisAccount]
    ) throws {
        self.format = format
        var settings = SealSettings(format)
        settings.contract = Schedule(contract)
        self.settings = settings
        self.accounts = accounts
        keys = try (1...count).map { try AccountKey(Hash32(0, 0, 0, UInt64($0))) }.sorted { $0.address < $1.address }
        var rules = EthereumRules(
            chainID: Self.chainID, phases: [.init(activation: .max, fork: .shanghai, blobs: .none)],
            earlyForks: [.init(activation: 0, fork: .berlin)])
        rules.permissioned = Schedule(permissioned)
        self.rules = rules
        var header = EthereumHeader(
            parentHash: .zero, stateRoot: GenesisState(holding: accounts).settlement.stateRoot, number: 0,
            gasLimit: Self.gasLimit, timestamp: 0, baseFeePerGas: nil, withdrawalsRoot: nil,
            blobGasUsed: nil, excessBlobGas: nil, parentBeaconBlockRoot: nil, requestsHash: nil)
        header.difficulty = 1
        header.extraData = SealMaker.extra(
            format, validators: keys[..<validators].map(\.address), vote: nil, round: 0, seals: [])
        genesis = EthereumBlock(header: header, transactions: [], withdrawals: nil)
        head = genesis
        hashes[0] = genesis.hash
        watch = SealWatch(settings, genesis: try ForeignHeader(header, in: format))
        ledger = MemoryLedger(holding: accounts)
    }

    /// Seals the next block: by the validator whose turn it is, and all others.
    ///
    /// - Parameters:
    ///   - senders: Who signed the transactions, where it is known: else it is recovered.
    ///   - vote: What its proposer wishes of the validators.
    ///   - alter: Changes the header before it is sealed.
    /// - Returns: The block; one whose header was altered is not part of the chain.
    @discardableResult
    public mutating func seal(
        _ transactions: [Transaction], from senders: [Address] = [], vote: ValidatorVote? = nil, sealers: Int? = nil,
        altering alter: ((inout EthereumHeader) -> Void)? = nil
    ) throws -> EthereumBlock {
        let parent = head
        let validators = keys.filter { watch.validators.contains($0.address) }
        let proposer = validators[turn(among: validators)]
        var header = EthereumHeader(
            parentHash: parent.hash, stateRoot: .zero, number: parent.header.number + 1, gasLimit: Self.gasLimit,
            timestamp: parent.header.timestamp + 1, baseFeePerGas: nil, withdrawalsRoot: nil,
            blobGasUsed: nil, excessBlobGas: nil, parentBeaconBlockRoot: nil, requestsHash: nil)
        header.difficulty = format == .clique ? 2 : 1
        (header.beneficiary, header.prevRandao) = (format == .clique ? .zero : proposer.address, format.digest)
        let draft = EthereumBlock(header: header, transactions: transactions, withdrawals: nil)
        let state = HashedLedger(ledger) { [hashes] height throws(StateGap) in hashes[height] ?? .zero }
        let result = try execute(draft, by: proposer.address, from: senders, reading: state, under: rules)
        header.stateRoot = result.settlement.stateRoot
        header.transactionsRoot = Block.transactionsRoot(of: transactions)
        header.receiptsRoot = Receipt.root(of: result.receipts)
        header.logsBloom = Receipt.bloom(of: result.receipts)
        header.gasUsed = result.gasUsed
        alter?(&header)
        let named = settings.contract[header.number] == nil ? nil : watch.validators
        let signing = format == .clique ? [proposer] : Array(validators.prefix(sealers ?? validators.count))
        let listed = named == nil && format != .clique ? watch.validators : []
        header = try SealMaker.sealed(
            header, format, validators: listed, vote: vote, round: 0, proposer: proposer, sealers: signing)
        let sealed = try ForeignHeader(header, in: format)
        let block = EthereumBlock(header: header, transactions: transactions, withdrawals: nil).named(sealed.hash)
        guard alter == nil, sealers == nil else { return block }
        _ = try watch.follow(SignedHeader(sealed, by: proposer.address, signers: signing.map(\.address)), named: named)
        ledger.apply(result.changes, result.settlement)
        head = block
        hashes[block.header.number] = block.hash
        if block.header.number >= 256 { hashes[block.header.number - 256] = nil }
        return block
    }

    private func turn(among validators: [AccountKey]) -> Int {
        guard format != .clique else { return Int(head.header.number + 1) % validators.count }
        return validators.firstIndex { $0.address > head.header.beneficiary } ?? 0
    }

    /// All accounts after the last block.
    public var snapshot: [GenesisAccount] {
        ledger.allAccounts.map { address, account in
            GenesisAccount(
                address: address, nonce: account.nonce, balance: account.balance,
                code: (try? ledger.code(account.codeHash)) ?? [],
                storage: ledger.allWords(of: address).map { GenesisAccount.StorageSlot(slot: $0.slot, value: $0.word) })
        }
    }
}
