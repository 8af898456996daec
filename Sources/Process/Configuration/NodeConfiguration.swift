import Chain
public import Crypto
public import JSON
import LinkModel
public import Primitives

/// What a node does: seal blocks, or check them.
public enum NodeRole: String, Sendable, CaseIterable, Codable {
    /// A consensus node: its key sits in the council, it proposes, votes and seals.
    case council
    /// A ranger: follows every block, executes it again and proves faults.
    case ranger
}

/// How much a node writes to its log.
public enum LogLevel: String, Sendable, CaseIterable {
    case trace, debug, info, notice, warning, error, critical
}

/// Everything `node run --config FILE` needs to know.
///
/// The stored properties belong to one node. Each `NodeSetting` of the `SettingTable` is a property as well.
@dynamicMemberLookup
public struct NodeConfiguration: Hashable, Sendable {
    package var values: SettingValues = .nodeDefaults
    /// The name in logs and tables: "cn1", "rn2".
    public var name: String
    public var role: NodeRole
    /// Where the node's P-256 secret lies. See `NodeKeyFile`.
    public var keyPath: String
    public var genesisPath: String
    /// The folder of the database and the vote log; made if absent.
    public var dataDirectory: String
    /// An empty file with this name in the data folder says that the validator's key is as new as the folder: it need not
    /// ask anybody what it has signed. The node removes it at its first start.
    public static let neverVotedMark = "never-voted"
    /// An empty file with this name in the data folder says that the vote log lacks no vote, although it is a copy. The node
    /// removes it at its next start.
    public static let currentVotesMark: String = "votes-are-current"
    /// The file in the data directory that holds the pending overrides.
    public static let overridesFile = "overrides.log"
    /// The file in the data directory that records the node's part in each injection.
    public static let injectionRecordsFile: String = "injections.json"
    /// Where the node waits for other nodes.
    public var listen: Endpoint
    /// Where other nodes reach it, if that is not where it listens: a container or a pod listens on all its addresses
    /// and is found by name.
    public var announce: Endpoint?
    /// Where JSON-RPC over HTTP answers.
    public var rpc: Endpoint
    /// Where JSON-RPC over WebSocket answers; nil where there is none.
    public var webSocket: Endpoint?
    /// Further addresses of JSON-RPC, and its Unix socket.
    public var otherRPC: [Endpoint] = []
    public var ipcPath: String?
    /// Nodes to connect to at start; others are learned from them.
    public var peers: [Endpoint]
    /// Accounts that JSON-RPC signs for; nil where it signs for nobody. Never set outside a test network.
    public var developmentAccounts: DevelopmentWallet?
    /// The key by which this node may take its whole network back to a block of the past; nil where it may not. Only for
    /// test networks, whose nodes all have it.
    public var decisionKey: Secret<Hash32>?
    /// Whose decisions about that this node follows besides; a quorum of the council always can.
    public var deciders: [NodePublicKey] = []
    /// The secret of the account by which this node has a part in its chain's economy: a ranger's, or the one that is paid
    /// for a member's blocks; nil where somebody else takes care of that.
    public var account: Secret<Hash32>?
    /// The secret of the account by which this node carries letters and commitments between the two; nil: others do.
    public var relayKey: Secret<Hash32>?
    public var clockOffset: Int64 = 0

    package var servesCheatCodes: Bool { self.development ?? self.allowFaultInjection }

    public init(
        name: String, role: NodeRole, keyPath: String, genesisPath: String, dataDirectory: String, listen: Endpoint,
        rpc: Endpoint, webSocket: Endpoint? = nil, peers: [Endpoint] = []
    ) {
        self.name = name
        self.role = role
        self.keyPath = keyPath
        self.genesisPath = genesisPath
        self.dataDirectory = dataDirectory
        self.listen = listen
        self.rpc = rpc
        self.webSocket = webSocket
        self.peers = peers
    }

    public subscript<Value>(dynamicMember property: KeyPath<SettingTable, NodeSetting<Value>>) -> Value {
        get { values[SettingTable.shared[keyPath: property]] }
        set { values[SettingTable.shared[keyPath: property]] = newValue }
    }

    public var blockTimeMilliseconds: UInt64 { self.blockTime.wholeMilliseconds }
    public var idlePeriodMilliseconds: UInt64 { values.blockIntervalMax.wholeMilliseconds }
    /// Whether that period applies, so that a block may take longer than the block time.
    public var skipsEmptyBlocks: Bool { self.blockTime == .zero || self.emptyBlockPeriod != nil }

    /// The longest endpoint that nodes tell each other, in bytes.
    public static let announceBytesMax = 64
    /// A node connects to at most so many endpoints at start.
    public static let peersMax = NetworkSize.peersMax
    /// So many host names and so many origins are allowed beyond the usual.
    public static let rpcNamesMax = 64
    /// So many deciders are followed.
    public static let decidersMax = 64

    /// Reads `file`; paths in it are relative to its folder and come out resolved.
    public init(file: String) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { document throws(ConfigurationError) in
            try Self.format.load(Release.acceptsAny ? RemovedSettings.migrating(document) : document, file: file)
        }
        func resolve(_ path: String) -> String { SettingsPath.resolve(path, besides: file) }
        (keyPath, genesisPath) = (resolve(keyPath), resolve(genesisPath))
        (dataDirectory, ipcPath) = (resolve(dataDirectory), ipcPath.map(resolve))
    }

    /// Where others are told to connect; nil where they would find nobody, as at 0.0.0.0.
    public var announced: Endpoint? {
        announce ?? (["0.0.0.0", "::"].contains(listen.host) ? nil : listen)
    }

    /// The document that `init(file:)` reads. Paths are written as they stand.
    public var json: JSONValue { Self.format.write(self) }

    /// The file is for its owner alone: the words of development accounts are the keys to them.
    public func write(to file: String) throws(ConfigurationError) {
        try SettingsFile.write(json.json(pretty: true), to: file, mode: 0o600)
    }

    /// Changes some settings in `file`. The others stay as the user wrote them.
    package static func edit(file: String, _ change: (inout NodeConfiguration) -> Void) throws(ConfigurationError) {
        let old: NodeConfiguration = try format.load(file: file)
        var new: NodeConfiguration = old
        change(&new)
        try new.write(changesSince: old, to: file)
    }

    /// Replaces in `file` only the keys whose values differ from those of `old`.
    package func write(changesSince old: NodeConfiguration, to file: String) throws(ConfigurationError) {
        guard var fields = try JSONValue(file: file).object else {
            throw .senseless(file: file, reason: "expected an object")
        }
        let (before, after): (JSONValue, JSONValue) = (old.json, json)
        for key in JSONSchema.properties(of: Self.format.schema).map(\.name) where before[key] != after[key] {
            fields[key] = after[key]
        }
        try SettingsFile.write(JSONValue.object(fields).json(pretty: true), to: file, mode: 0o600)
    }
}

extension NodeConfiguration {
    private static let blank: NodeConfiguration = .init(
        name: "", role: .ranger, keyPath: "", genesisPath: "", dataDirectory: "", listen: .placeholder,
        rpc: .placeholder)

    static let format: JSONFormat<NodeConfiguration> = .settings("NodeConfiguration", blank: blank) { fields in
        let accountKey: JSONFormat<Secret<Hash32>> = privateKey("secp256k1") { (try? AccountKey($0)) != nil }
        fields.required("name", \.name, nodeName, "The node's name")
        fields.required(
            "role", \.role, .keyword, #"`"council"` runs the node as a validator, and `"ranger"` as a ranger"#)
        fields.required("key", \.keyPath, .string, "Path of the node's key, as written by `prepare`")
        fields.required("genesis", \.genesisPath, .string, "Path of the genesis file")
        fields.required("data", \.dataDirectory, .string, "Path of the data directory")
        fields.required(
            "listen", \.listen, .endpoint, #"Address for incoming peer connections, such as `"0.0.0.0:10545"`"#)
        fields.optional(
            "announce", \.announce, .endpoint,
            "Host name or IP address, with port, at which peers reach the node, if it differs from `listen`")
        fields.defaulted(
            "peers", \.peers, .array(.endpoint, max: peersMax),
            "Initial peers; the node discovers the others through them")
        fields.required(
            "rpc", \.rpc, .endpoint, "JSON-RPC address. Keep it on loopback unless clients run on other machines")
        fields.optional("webSocket", \.webSocket, .endpoint, "The same for JSON-RPC over WebSocket")
        fields.sparse("otherRpc", \.otherRPC, .array(.endpoint, max: rpcNamesMax), "Further JSON-RPC addresses")
        fields.optional("ipc", \.ipcPath, .string, "Path of a Unix socket for JSON-RPC")
        fields.sparse(
            "clockOffset", \.clockOffset, offset,
            "Milliseconds by which the chain's clock starts ahead of the machine's")
        fields.optional(
            "developmentAccounts", \.developmentAccounts, DevelopmentWallet.format,
            "The `mnemonic` and the number of `accounts` for which the node signs. Off unless set")
        fields.optional(
            "account", \.account, accountKey,
            "Private key of the account with which the node takes part in the [economy](../features/economy.md)")
        fields.optional(
            "relayKey", \.relayKey, accountKey,
            "Private key of the account with which this node relays cross-chain messages")
        fields.optional(
            "decisionKey", \.decisionKey, privateKey("P-256") { (try? NodeKey($0)) != nil },
            """
            Private key with which the node signs [recovery records](../guides/rollback.md#how-rollback-works) for \
            `evm_revert`, `rollback` and `recover`. `up` gives all nodes of a network the same one. Ignored if \
            `allowFaultInjection` is `false`
            """)
        fields.sparse(
            "deciders", \.deciders, .array(.nodePublicKey, max: decidersMax),
            "Other public keys whose recovery records the node accepts")
        for setting in SettingTable.all where setting.isForNodes { setting.declare(inNode: &fields) }
        fields.check { node, reader throws(JSONMismatch) in
            guard reader.fields[SettingTable.key(\.rpcToken)] != true else {
                throw reader.mismatch(
                    SettingTable.key(\.rpcToken), expected: "a token; only a manifest can generate one")
            }
            try node.values.checkEmptyBlockPeriod(reader)
            if let problem = node.geography.problem { throw JSONMismatch(problem) }
            if let announced = node.announced, announced.description.utf8.count > announceBytesMax {
                throw reader.mismatch(
                    node.announce == nil ? "listen" : "announce", expected: "at most \(announceBytesMax) bytes")
            }
            guard node.relayKey == nil || node.parentNode != nil else {
                let expected: String = "no relayer key unless \"parentNode\" names a node of the parent chain"
                throw JSONMismatch(.wrong(expected: expected, found: "a private key (not shown)"), at: "relayKey")
            }
        }
    }

    /// A node's name also names its directory.
    private static let nodeName: JSONFormat<String> = .string.requiring(
        "a name of 1 to 32 characters from A-Z, a-z, 0-9, - and _"
    ) { name in
        (1...32).contains(name.count)
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) }
    }

    private static let offset: JSONFormat<Int64> = .scalar("a number of milliseconds", schema: ["type": "integer"]) {
        json in
        json.int64.flatMap { Override.Change.clockOffset(milliseconds: $0).problem == nil ? $0 : nil }
    } write: {
        .integer($0)
    }

    private static func privateKey(_ curve: String, isValid: @escaping @Sendable (Hash32) -> Bool) -> JSONFormat<
        Secret<Hash32>
    > {
        JSONFormat<Hash32>.hash.requiring("0x and 64 hex digits, a \(curve) private key", isValid).secret
    }
}

extension Endpoint {
    /// For the blank value of a field table.
    package static let placeholder: Endpoint = .init(host: "127.0.0.1", port: 1)
}
