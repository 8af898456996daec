public import Chain
public import JSON
public import Primitives

/// What a test network shall look like: `configs/*.json`, given to `testnet up --manifest`.
///
/// Every key is optional; without a file the defaults below are the network.
public struct TestnetManifest: Hashable, Sendable {
    /// Consensus nodes, cn1….
    public var council = 4
    /// Rangers, rn1….
    public var rangers = 2
    /// The least time between two blocks; zero is as fast as the council can agree.
    public var blockTime = Duration.seconds(1)
    /// How long an empty pool delays the next block. nil: the block time, but at least a second.
    public var idlePeriod: Duration?
    /// JSON-RPC of the k-th node is at `basePort` + k − 1.
    public var basePort = 8545
    /// The JSON-RPC port of the first node, if it is not the base port. It does not come from the file.
    public var firstRPCPort: Int?
    /// Where the nodes run, if each has an address of its own; nil: all of them on this machine, on loopback.
    public var hosts: NodeHosts?
    /// Where JSON-RPC listens. Anything but loopback is open to whoever can reach it: for containers.
    public var rpcHost = "127.0.0.1"
    /// Host names by which clients reach the nodes, beyond localhost and IP addresses; "*" for any.
    public var rpcHostNames: [String] = []
    /// Web origins whose pages may call, beyond those on loopback; "*" for any.
    public var rpcOrigins: [String] = []
    /// 1337 is what wallets expect of "Localhost 8545".
    public var chainID: UInt64 = 1337
    public var gasLimit: Gas = 60_000_000
    public var hardfork: Hardfork = .osaka
    /// Of block 0, in Unix seconds. The chain's clock runs on from it. Nil for the present time.
    public var timestamp: UInt64?
    /// Whether a network like anvil keeps EIP-7825, and whether it lacks the CREATE2 deployer. The file has neither.
    public var limitsTransactionGas: Bool = false
    public var omitsCreate2Deployer: Bool = false
    /// In peb. nil: the chain's default.
    public var baseFeePerGas: UInt256?
    /// Words of the development accounts, as they were written; `Mnemonic` checks them.
    public var mnemonic = "test test test test test test test test test test test junk"
    /// So many accounts of the mnemonic are funded.
    public var accounts = 10
    /// Each with so much, in peb: 10,000 KLAY.
    public var accountBalance = UInt256(10_000) * UInt256(1_000_000_000_000_000_000)
    /// Whether nodes sign for the development accounts: eth_accounts, eth_sendTransaction.
    public var unlockAccounts = true
    /// Further accounts, sorted by address: balances, and contracts with code and storage.
    public var alloc: [GenesisAccount] = []
    /// Minted with each block, in peb. nil: the chain's default, 9.6 KLAY.
    public var blockReward: UInt256?
    public var rewardSplit = RewardSplit()
    /// A larger council draws a committee of this size for each height. nil: the chain's default.
    public var committeeSizeMax: Int?
    public var logLevel = LogLevel.info
    /// Whether `testnet inject` may make nodes misbehave.
    public var allowFaultInjection = true
    /// Whether time and state change as clients of JSON-RPC say. nil: where faults may be committed.
    public var development: Bool?
    /// The longest code of a contract, in bytes. nil: the chain's default.
    public var codeBytesMax: Int?
    /// Whether nodes take transactions without replay protection (before EIP-155), with which tools deploy the
    /// contracts that have the same address on every chain.
    public var allowUnprotected = true
    /// Whether nodes go on by themselves from the last good block after a bad sealed one, without those who signed it.
    public var recoverByItself = false
    /// The number of blocks before the head whose state is kept. Nil keeps all history.
    public var pruneHistory: UInt64?
    /// Limits of every node that differ from what is usual; a time in milliseconds.
    public var limits: [NodeLimit: UInt64] = [:]
    /// What members have at stake, and who is paid beside them; nil: nobody has anything to lose.
    public var economy: EconomyRules?
    /// Whether Klaytn's types of transactions count, and accounts can change their keys.
    public var klaytnTransactions: Bool = true
    /// Whether claims about computations can be made and judged.
    public var court: Bool = true
    /// When rangers challenge false claims. Nil for the default; see `effectiveRangersChallenge`.
    public var rangersChallenge: ChallengePolicy?
    /// Features beyond the built-in ones, sorted by name. With any, the chain has rules version 11.
    public var features: [FeatureEntry] = []
    /// Whether other chains can stand below this one.
    public var children = true
    /// The number of shards below this chain. Nil for none.
    public var shards: UInt8?
    /// So many of the validators, the last ones, have no seat at first. It does not come from the file.
    public var standbyValidators: Int = 0
    /// The chain that this one stands below; nil for most.
    public var parent: ParentTerms?
    /// What a new child needs to follow its root's rollbacks. It comes from the parent chain, not from the file.
    public var treeRoot: ChainTreeRules.Root?
    /// The entries of the parent chain's rules, for a new child. They do not come from the file either.
    public var parentFeatures: [FeatureEntry] = []
    /// JSON-RPC of a node there: nodes follow how it judges this chain.
    public var parentNode: String?
    /// A later version of the chain's rules, which the council takes up at a height; nil: none.
    public var rulesChange: RulesChange?
    public var emulation = ToolEmulation()
    /// Nil unless the chain is a fork.
    public var fork: ForkSettings?
    /// Nil until the origin of the fork was asked.
    public var pinned: PinnedFork?
    /// The keys that options have set.
    package var optionKeys: Set<String> = []
    /// The keys that its file names, as they stand there: what is asked of a network that exists already.
    public private(set) var document: [String: JSONValue] = [:]

    public init() {}

    /// The council's hard limit.
    public static let councilMax = 100
    public static let rangersMax = 100
    public static let accountsMax = DevelopmentWallet.accountsMax
    public static let allocMax = 100_000
    public static let chainIDs: ClosedRange<UInt64> = 1...(1 << 53)
    public static let gasLimits: ClosedRange<Gas> = 5000...(1 << 53)
    /// Ports reach from the base port to 2,000 plus the number of nodes above it.
    public static let basePortMax = 65_535 - 2000 - councilMax - rangersMax

    package static let keys: [String] =
        [
            "council", "rangers", "blockTime", "idlePeriod", "basePort", "chainId", "gasLimit", "baseFeePerGas",
            "mnemonic", "accounts", "accountBalance", "alloc", "blockReward", "rewardSplit", "committeeSizeMax",
            "logLevel", "allowFaultInjection", "limits", "rpcHost", "rpcHostNames", "rpcOrigins", "unlockAccounts",
            "allowUnprotected", "recoverByItself", "rulesChange", "hosts", "development", "codeBytesMax",
            "economy", "children", "parent", "parentNode", "klaytnTransactions", "court", "rangersChallenge",
            "features",
            "shards", "validators", "hardfork", "timestamp", "fork", "pruneHistory",
        ] + ToolEmulation.keys

    /// Reads `file` over the defaults.
    public init(file: String) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { (document) throws(ConfigurationError) in
            try Self(document: document, file: file)
        }
    }

    /// Reads a parsed document; `file` names it in errors.
    public init(document: JSONValue, file: String) throws(ConfigurationError) {
        self.init()
        let root = JSONField(document, file: file)
        try root.object(Self.keys)
        if case .object(let members) = document { self.document = members.dictionary }
        emulation = try ToolEmulation(root)
        if let tool = emulation.tool { emulate(tool) }
        council = try root["council"].present?.integer(1...Self.councilMax) ?? council
        if let validators = root["validators"].present {
            guard root["council"].present == nil else { throw validators.fault("either \"validators\" or \"council\"") }
            council = try validators.integer(1...Self.councilMax)
            self.document["council"] = self.document.removeValue(forKey: "validators")
        }
        rangers = try root["rangers"].present?.integer(0...Self.rangersMax) ?? rangers
        blockTime = try root["blockTime"].present?.duration() ?? blockTime
        idlePeriod = try root["idlePeriod"].present?.duration()
        if let idlePeriod, idlePeriod < blockTime || idlePeriod == .zero {
            throw root["idlePeriod"].fault("a duration above 0 and no shorter than the block time (\(blockTime.text))")
        }
        basePort = try root["basePort"].present?.integer(1024...Self.basePortMax) ?? basePort
        hosts = try root["hosts"].present?.nodeHosts()
        for name in (0..<council + rangers).map(nodeName) {
            guard let hosts else { break }
            guard let host = hosts.host(of: name) else {
                throw root["hosts"].fault("a host for every node, including \(name)")
            }
            guard host.utf8.count <= NodeHosts.bytesMax else {
                throw root["hosts"].fault("a host of at most \(NodeHosts.bytesMax) characters for \(name)")
            }
        }
        rpcHost = try root["rpcHost"].present?.string() ?? rpcHost
        rpcHostNames = try root["rpcHostNames"].present?.accessNames() ?? []
        rpcOrigins = try root["rpcOrigins"].present?.accessNames() ?? []
        chainID = try root["chainId"].present?.unsigned(Self.chainIDs) ?? chainID
        hardfork = try root["hardfork"].present?.choice(Hardfork.self) ?? hardfork
        timestamp = try root["timestamp"].present?.unsigned(0...Override.timestampMax)
        fork = try root["fork"].present.map(ForkSettings.init)
        // Networks keep the document, also in their snapshots, and the URL may hold a key.
        self.document["fork"] = nil
        try readEconomy(root)
        logLevel = try root["logLevel"].present?.choice(LogLevel.self) ?? logLevel
        allowFaultInjection = try root["allowFaultInjection"].present?.bool() ?? allowFaultInjection
        development = try root["development"].present?.bool()
        codeBytesMax = try root["codeBytesMax"].present?.codeBytes()
        allowUnprotected = try root["allowUnprotected"].present?.bool() ?? allowUnprotected
        recoverByItself = try root["recoverByItself"].present?.bool() ?? recoverByItself
        pruneHistory = try root["pruneHistory"].present?.unsigned(HistoryLimit.range)
        limits = try root["limits"].present?.nodeLimits() ?? [:]
        features = try root["features"].present?.installedFeatures() ?? []
        rulesChange = try root["rulesChange"].present?.rulesChange()
    }

    private mutating func readEconomy(_ root: JSONField) throws(ConfigurationError) {
        gasLimit = try root["gasLimit"].present?.unsigned(Self.gasLimits) ?? gasLimit
        baseFeePerGas = try root["baseFeePerGas"].present?.amount() ?? baseFeePerGas
        mnemonic = try root["mnemonic"].present?.string() ?? mnemonic
        accounts = try root["accounts"].present?.integer(1...Self.accountsMax) ?? accounts
        unlockAccounts = try root["unlockAccounts"].present?.bool() ?? unlockAccounts
        accountBalance = try root["accountBalance"].present?.amount() ?? accountBalance
        blockReward = try root["blockReward"].present?.amount()
        rewardSplit = try root["rewardSplit"].present?.rewardSplit() ?? rewardSplit
        economy = try root["economy"].present?.economy()
        klaytnTransactions = try root["klaytnTransactions"].present?.bool() ?? klaytnTransactions
        court = try root["court"].present?.bool() ?? court
        rangersChallenge = try root["rangersChallenge"].present?.challengePolicy()
        guard court || effectiveRangersChallenge == .never else {
            throw root["rangersChallenge"].fault("false unless \"court\" is enabled")
        }
        children = try root["children"].present?.bool() ?? children
        let counts: ClosedRange<Int> = Int(ShardRules.counts.lowerBound)...Int(ShardRules.counts.upperBound)
        shards = try root["shards"].present.map { (field) throws(ConfigurationError) in UInt8(try field.integer(counts))
        }
        parent = try root["parent"].present?.parentTerms()
        parentNode = try root["parentNode"].present?.string()
        committeeSizeMax = try root["committeeSizeMax"].present?.integer(1...Self.councilMax)
        alloc = try root["alloc"].present?.allocation(max: Self.allocMax) ?? []
        for account in alloc where account.code.count > Genesis.encodedCodeBytesMax {
            throw root["alloc"].fault(
                "code of at most \(Genesis.encodedCodeBytesMax.grouped) bytes (EIP-170) at \(account.address)")
        }
    }

    /// Whether the file or an option has set this key.
    package func isChosen(_ key: String) -> Bool { document[key] != nil || optionKeys.contains(key) }

    /// The time of block 0, if it is set. On a fork the pinned second is over, so that the next block is later.
    package var startMilliseconds: UInt64? { timestamp.map { $0 * 1_000 + ($0 == pinned?.origin.timestamp ? 999 : 0) } }

    /// The name of the k-th node, from 0, the council first.
    public func nodeName(_ k: Int) -> String { k < council ? "cn\(k + 1)" : "rn\(k - council + 1)" }

    /// Whether a new chain is one for development.
    public var isForDevelopment: Bool { development ?? allowFaultInjection }

    /// The policy that nodes get. The default is off on a child chain, whose genesis has no KLAY for the challengers.
    public var effectiveRangersChallenge: ChallengePolicy {
        rangersChallenge ?? (court && parent == nil ? .fallback : .never)
    }

    /// The idle period that nodes get.
    public var effectiveIdlePeriod: Duration { idlePeriod ?? max(blockTime, .seconds(1)) }
}

extension JSONField {
    func rewardSplit() throws(ConfigurationError) -> RewardSplit {
        try object(["proposer", "pocFund", "kirFund"])
        let split = RewardSplit(
            proposer: try self["proposer"].unsigned(0...100), poc: try self["pocFund"].unsigned(0...100),
            kir: try self["kirFund"].unsigned(0...100))
        guard split.isWhole else {
            throw .wrong(
                file: file, keyPath: keyPath, expected: "shares that add up to 100",
                found: "\(split.proposer) + \(split.poc) + \(split.kir)")
        }
        return split
    }
}
