public import Chain
public import JSON
public import Primitives

/// What a test network shall look like: `configs/*.json`, given to `testnet up --manifest`.
///
/// Every key is optional; without a file the defaults are the network. `SettingTable` declares the keys.
@dynamicMemberLookup
public struct TestnetManifest: Hashable, Sendable {
    package var values: SettingValues = .manifestDefaults
    /// The `clockOffset` of the nodes. It does not come from the file.
    package var clockOffset: Int64 = 0
    /// The JSON-RPC port of the first node, if it is not the base port. It does not come from the file.
    public var firstRPCPort: Int?
    /// Whether a network like anvil keeps EIP-7825, and whether it lacks the CREATE2 deployer. The file has neither.
    public var limitsTransactionGas: Bool = false
    public var omitsCreate2Deployer: Bool = false
    /// Whether the keys of the nodes follow from the mnemonic, so that each start has the same block 0. Only the command
    /// `anvil` sets it: contracts refuse the run id that such a genesis needs, so it suits no economy and no child chain.
    package var derivesNodeKeys: Bool = false
    /// So many of the validators, the last ones, have no seat at first. It does not come from the file.
    public var standbyValidators: Int = 0
    /// What a new child needs to follow its root's rollbacks. It comes from the parent chain, not from the file.
    public var treeRoot: ChainTreeRules.Root?
    /// The entries of the parent chain's rules, for a new child. They do not come from the file either.
    public var parentFeatures: [FeatureEntry] = []
    /// Nil until the origin of the fork was asked.
    public var pinned: PinnedFork?
    package var continuation: ChainContinuation = .init()
    /// The keys that options have set.
    private var optionKeys: Set<String> = []
    /// The keys that its file names, as they stand there: what is asked of a network that exists already.
    public private(set) var document: [String: JSONValue] = [:]

    public init() {}

    public subscript<Scope, Value>(dynamicMember property: KeyPath<SettingTable, Setting<Scope, Value>>) -> Value {
        get { values[SettingTable.shared[keyPath: property]] }
        set { values[SettingTable.shared[keyPath: property]] = newValue }
    }

    /// The council's hard limit.
    public static let councilMax = NetworkSize.councilMax
    public static let rangersMax = NetworkSize.rangersMax
    public static let accountsMax = DevelopmentWallet.accountsMax
    public static let allocMax = 100_000
    public static let chainIDs: ClosedRange<UInt64> = 1...(1 << 53)
    public static let gasLimits: ClosedRange<Gas> = 5000...Gas.max
    /// The most gas that one transaction can have, whatever the block gas limit. The EVM counts gas in 63 bits.
    public static let transactionGasMax: Gas = 1 << 53
    /// Ports reach from the base port to 2,000 plus the number of nodes above it.
    public static let basePortMax = 65_535 - 2000 - councilMax - rangersMax
    /// In peb: one gwei, as Ethereum's London fork began.
    package static let defaultBaseFee: UInt256 = 1_000_000_000

    package static let keys: [String] = SettingTable.all.flatMap { $0.names }

    private static let format: JSONFormat<TestnetManifest> = .settings("Manifest", blank: .init()) { fields in
        for setting in SettingTable.all { setting.declare(inManifest: &fields) }
        fields.check { manifest, reader throws(JSONMismatch) in
            try manifest.keepDocument(of: reader)
            if let tool = manifest.tool { manifest.emulate(tool) }
            try manifest.checkCombinations(reader)
        }
    }

    /// Reads `file` over the defaults.
    public init(file: String) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { (document) throws(ConfigurationError) in
            try Self(document: document, file: file)
        }
    }

    /// Reads a parsed document; `file` names it in errors.
    public init(document: JSONValue, file: String) throws(ConfigurationError) {
        self = try Self.format.load(document, file: file)
        self.fork?.resolvePaths(besides: file)
    }

    private mutating func keepDocument(of reader: JSONReader) throws(JSONMismatch) {
        document = reader.fields.dictionary
        for setting in SettingTable.all {
            guard let alias = setting.alias, let value = document.removeValue(forKey: alias) else { continue }
            guard document.updateValue(value, forKey: setting.key) == nil else {
                throw reader.mismatch(alias, expected: "either \"\(alias)\" or \"\(setting.key)\"")
            }
        }
        // Networks keep the document, also in their snapshots, and the URL may hold a key.
        document[SettingTable.key(\.fork)] = nil
    }

    private func checkCombinations(_ reader: JSONReader) throws(JSONMismatch) {
        let table: SettingTable = .shared
        try values.checkEmptyBlockPeriod(reader)
        for name in (0..<self.council + self.rangers).map(nodeName) {
            guard let hosts = self.hosts else { break }
            guard let host = hosts.host(of: name) else {
                throw reader.mismatch(table.hosts.key, expected: "a host for every node, including \(name)")
            }
            guard host.utf8.count <= NodeHosts.bytesMax else {
                throw reader.mismatch(
                    table.hosts.key, expected: "a host of at most \(NodeHosts.bytesMax) characters for \(name)")
            }
        }
        guard self.court || effectiveRangersChallenge == .never else {
            throw reader.mismatch(table.rangersChallenge.key, expected: "false unless \"court\" is enabled")
        }
        for account in self.alloc where account.code.count > Genesis.encodedCodeBytesMax {
            throw reader.mismatch(
                table.alloc.key,
                expected: "code of at most \(Genesis.encodedCodeBytesMax.grouped) bytes (EIP-170) at \(account.address)"
            )
        }
    }

    /// Overrides the settings that `options` has.
    package mutating func apply(_ options: SettingValues) {
        values.copy(from: options)
        optionKeys.formUnion(options.keys)
    }

    /// Overrides one setting as an option does.
    package mutating func choose<Scope, Value>(_ property: KeyPath<SettingTable, Setting<Scope, Value>>, _ value: Value)
    {
        self[dynamicMember: property] = value
        optionKeys.insert(SettingTable.key(property))
    }

    /// Whether the file or an option has set this setting.
    package func isChosen<Scope, Value>(_ property: KeyPath<SettingTable, Setting<Scope, Value>>) -> Bool {
        let key: String = SettingTable.key(property)
        return document[key] != nil || optionKeys.contains(key)
    }

    /// The time of block 0, if it is set. On a fork the pinned second is over, so that the next block is later.
    package var startMilliseconds: UInt64? {
        self.timestamp.map { $0 * 1_000 + ($0 == pinned?.origin.timestamp && pinned?.prefix == nil ? 999 : 0) }
    }

    /// The name of the k-th node, from 0, the council first.
    public func nodeName(_ k: Int) -> String { k < self.council ? "cn\(k + 1)" : "rn\(k - self.council + 1)" }

    /// Whether a new chain is one for development.
    public var isForDevelopment: Bool { self.development ?? self.allowFaultInjection }

    /// The policy that nodes get. The default is off on a child chain, whose genesis has no KLAY for the challengers.
    public var effectiveRangersChallenge: ChallengePolicy {
        self.rangersChallenge ?? (self.court && self.parent == nil ? .fallback : .never)
    }
}

extension SettingValues {
    static let emptyBlockPeriodWithoutBlockTime: Duration = .seconds(1)

    private var blockTime: Duration { self[SettingTable.shared.blockTime] }

    /// The longest time between two blocks.
    var blockIntervalMax: Duration {
        self[SettingTable.shared.emptyBlockPeriod] ?? max(blockTime, Self.emptyBlockPeriodWithoutBlockTime)
    }

    func checkEmptyBlockPeriod(_ reader: JSONReader) throws(JSONMismatch) {
        guard blockIntervalMax < blockTime || blockIntervalMax == .zero else { return }
        throw reader.mismatch(
            SettingTable.key(\.emptyBlockPeriod),
            expected: "a duration above 0 and no shorter than the block time (\(blockTime.text))")
    }
}
