public import Chain
public import Crypto
public import JSON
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
public struct NodeConfiguration: Hashable, Sendable {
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
    /// The file in the data directory that holds the pending overrides.
    public static let overridesFile = "overrides.log"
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
    /// Host names that a request of JSON-RPC may name, beyond localhost and IP addresses; "*" for any.
    public var rpcHostNames: [String] = []
    /// Web origins whose pages may call JSON-RPC, beyond those on loopback; "*" for any.
    public var rpcOrigins: [String] = []
    /// Nodes to connect to at start; others are learned from them.
    public var peers: [Endpoint]
    /// The least time between two blocks, in milliseconds; 0 is as fast as the council can agree.
    public var blockTimeMilliseconds: UInt64
    /// How long an empty transaction pool delays the next, then empty, block, in milliseconds.
    /// Never less than the block time.
    public var idlePeriodMilliseconds: UInt64
    public var logLevel: LogLevel
    /// Whether `testnet_*` exists and the node may be told to misbehave. Never true outside a test network.
    public var allowFaultInjection: Bool
    /// Whether transactions without replay protection (before EIP-155) are taken, from clients and peers. Those that
    /// deploy well-known contracts at the same address on every chain are such.
    public var allowUnprotected = false
    /// Accounts that JSON-RPC signs for; nil where it signs for nobody. Never set outside a test network.
    public var developmentAccounts: DevelopmentWallet?
    /// The change of the chain's rules that this validator agrees to; nil: none.
    public var rulesChange: RulesChange?
    /// The key by which this node may take its whole network back to a block of the past; nil where it may not. Only for
    /// test networks, whose nodes all have it.
    public var decisionKey: Hash32?
    /// Whose decisions about that this node follows besides; a quorum of the council always can.
    public var deciders: [NodePublicKey] = []
    /// Whether a node with a decision key goes on from the last good block by itself, once a bad one is sealed.
    public var recoverByItself = false
    /// The number of blocks before the head whose state is kept. Nil keeps all history.
    public var pruneHistory: UInt64?
    /// The secret of the account by which this node has a part in its chain's economy: a ranger's, or the one that is paid
    /// for a member's blocks; nil where somebody else takes care of that.
    public var account: Hash32?
    /// JSON-RPC of a node of the chain above: how that judges this one, so this node goes on. nil: nobody is asked.
    public var parentNode: String?
    /// The secret of the account by which this node carries letters and commitments between the two; nil: others do.
    public var relayKey: Hash32?
    /// When this node, if it is a ranger, challenges false claims in the court.
    public var rangersChallenge = ChallengePolicy.never
    /// Limits that differ from what is usual; a time in milliseconds.
    public var limits: [NodeLimit: UInt64]
    public var emulation = ToolEmulation()

    public init(
        name: String, role: NodeRole, keyPath: String, genesisPath: String, dataDirectory: String, listen: Endpoint,
        rpc: Endpoint, webSocket: Endpoint? = nil, peers: [Endpoint] = [], blockTimeMilliseconds: UInt64 = 1000,
        idlePeriodMilliseconds: UInt64 = 1000, logLevel: LogLevel = .info, allowFaultInjection: Bool = false,
        developmentAccounts: DevelopmentWallet? = nil, limits: [NodeLimit: UInt64] = [:]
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
        self.blockTimeMilliseconds = blockTimeMilliseconds
        self.idlePeriodMilliseconds = idlePeriodMilliseconds
        self.logLevel = logLevel
        self.allowFaultInjection = allowFaultInjection
        self.developmentAccounts = developmentAccounts
        self.limits = limits
        (rpcHostNames, rpcOrigins) = ([], [])
    }

    /// The longest endpoint that nodes tell each other, in bytes.
    public static let announceBytesMax = 64
    /// A node connects to at most so many endpoints at start.
    public static let peersMax = 256
    /// So many host names and so many origins are allowed beyond the usual.
    public static let rpcNamesMax = 64

    private static let keys = [
        "name", "role", "key", "genesis", "data", "listen", "announce", "rpc", "webSocket", "rpcHostNames",
        "rpcOrigins", "peers",
        "blockTime", "idlePeriod", "logLevel", "allowFaultInjection", "allowUnprotected",
        "developmentAccounts", "limits", "rulesChange", "decisionKey", "deciders", "recoverByItself",
        "account", "parentNode", "relayKey", "rangersChallenge", "otherRpc", "ipc", "clockOffset", "pruneHistory",
    ]
    /// So many deciders are followed.
    public static let decidersMax = 64

    /// Reads `file`; paths in it are relative to its folder and come out resolved.
    ///
    /// Optional keys: announce (where it listens), webSocket, rpcHostNames, rpcOrigins, peers (none), blockTime ("1s"), idlePeriod ("1s"),
    /// logLevel ("info"), allowFaultInjection (false), allowUnprotected (false), developmentAccounts (none),
    /// limits (none), rulesChange (none), decisionKey (none), deciders (none), pruneHistory (none),
    /// recoverByItself (false), account (none), parentNode (none), relayKey (none), rangersChallenge (false).
    public init(file: String) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { (document) throws(ConfigurationError) in
            try Self(document: document, file: file)
        }
    }

    private init(document: JSONValue, file: String) throws(ConfigurationError) {
        let root = JSONField(document, file: file)
        try root.object(Self.keys + ToolEmulation.keys)
        func path(_ key: String) throws(ConfigurationError) -> String {
            SettingsPath.resolve(try root[key].string(), besides: file)
        }
        let blockTime = try root["blockTime"].present?.duration() ?? .seconds(1)
        let idlePeriod = try root["idlePeriod"].present?.duration() ?? max(blockTime, .seconds(1))
        guard idlePeriod >= blockTime, idlePeriod > .zero else {
            throw root["idlePeriod"].fault("a duration above 0 and no shorter than the block time (\(blockTime.text))")
        }
        self.init(
            name: try root["name"].nodeName(),
            role: try root["role"].choice(NodeRole.self),
            keyPath: try path("key"),
            genesisPath: try path("genesis"),
            dataDirectory: try path("data"),
            listen: try root["listen"].endpoint(),
            rpc: try root["rpc"].endpoint(),
            webSocket: try root["webSocket"].present?.endpoint(),
            peers: try root["peers"].present?.endpoints(max: Self.peersMax) ?? [],
            blockTimeMilliseconds: blockTime.wholeMilliseconds,
            idlePeriodMilliseconds: idlePeriod.wholeMilliseconds,
            logLevel: try root["logLevel"].present?.choice(LogLevel.self) ?? .info,
            allowFaultInjection: try root["allowFaultInjection"].present?.bool() ?? false,
            developmentAccounts: try root["developmentAccounts"].present?.developmentWallet(),
            limits: try root["limits"].present?.nodeLimits() ?? [:])
        emulation = try ToolEmulation(root)
        otherRPC = try root["otherRpc"].present?.endpoints(max: Self.rpcNamesMax) ?? []
        if root["ipc"].present != nil { ipcPath = try path("ipc") }
        announce = try root["announce"].present?.endpoint()
        if let announced, announced.description.utf8.count > Self.announceBytesMax {
            throw root[announce == nil ? "listen" : "announce"].fault("at most \(Self.announceBytesMax) bytes")
        }
        rpcHostNames = try root["rpcHostNames"].present?.accessNames() ?? []
        rpcOrigins = try root["rpcOrigins"].present?.accessNames() ?? []
        allowUnprotected = try root["allowUnprotected"].present?.bool() ?? false
        rulesChange = try root["rulesChange"].present?.rulesChange()
        decisionKey = try root["decisionKey"].present?.secret("a P-256 private key") { (try? NodeKey($0)) != nil }
        account = try root["account"].present?.secret("a secp256k1 private key") { (try? AccountKey($0)) != nil }
        recoverByItself = try root["recoverByItself"].present?.bool() ?? false
        pruneHistory = try root["pruneHistory"].present?.unsigned(HistoryLimit.range)
        rangersChallenge = try root["rangersChallenge"].present?.challengePolicy() ?? .never
        parentNode = try root["parentNode"].present?.string()
        relayKey = try root["relayKey"].present?.secret("a secp256k1 private key") { (try? AccountKey($0)) != nil }
        guard relayKey == nil || parentNode != nil else {
            throw root["relayKey"].fault("no relayer key unless \"parentNode\" names a node of the parent chain")
        }
        for field in try root["deciders"].present?.array(max: Self.decidersMax) ?? [] {
            deciders.append(try field.nodePublicKey())
        }
    }

    /// Where others are told to connect; nil where they would find nobody, as at 0.0.0.0.
    public var announced: Endpoint? {
        announce ?? (["0.0.0.0", "::"].contains(listen.host) ? nil : listen)
    }

    /// The document that `init(file:)` reads. Paths are written as they stand.
    public var json: JSONValue {
        var members: [String: JSONValue] = [
            "name": .string(name),
            "role": .string(role.rawValue),
            "key": .string(keyPath),
            "genesis": .string(genesisPath),
            "data": .string(dataDirectory),
            "listen": .string(listen.description),
            "rpc": .string(rpc.description),
            "peers": .array(peers.map { .string($0.description) }),
            "blockTime": .string(Duration.milliseconds(blockTimeMilliseconds).text),
            "idlePeriod": .string(Duration.milliseconds(idlePeriodMilliseconds).text),
            "logLevel": .string(logLevel.rawValue),
            "allowFaultInjection": .bool(allowFaultInjection),
            "allowUnprotected": .bool(allowUnprotected),
        ]
        if let rulesChange { members["rulesChange"] = rulesChange.json }
        if let decisionKey { members["decisionKey"] = .string(decisionKey.hex) }
        if let account { members["account"] = .string(account.hex) }
        if let pruneHistory { members["pruneHistory"] = .integer(Int64(clamping: pruneHistory)) }
        if recoverByItself { members["recoverByItself"] = true }
        if rangersChallenge != .never { members["rangersChallenge"] = rangersChallenge.json }
        if let parentNode { members["parentNode"] = .string(parentNode) }
        if let relayKey { members["relayKey"] = .string(relayKey.hex) }
        if !deciders.isEmpty { members["deciders"] = .array(deciders.map { .string($0.bytes.hex) }) }
        if !rpcHostNames.isEmpty { members["rpcHostNames"] = .array(rpcHostNames.map { .string($0) }) }
        if !rpcOrigins.isEmpty { members["rpcOrigins"] = .array(rpcOrigins.map { .string($0) }) }
        if !otherRPC.isEmpty { members["otherRpc"] = .array(otherRPC.map { .string($0.description) }) }
        if let ipcPath { members["ipc"] = .string(ipcPath) }
        if let announce { members["announce"] = .string(announce.description) }
        if let webSocket { members["webSocket"] = .string(webSocket.description) }
        if let developmentAccounts { members["developmentAccounts"] = developmentAccounts.json }
        if !limits.isEmpty { members["limits"] = limits.json }
        return .object(members.merging(emulation.fields) { $1 })
    }

    /// The file is for its owner alone: the words of development accounts are the keys to them.
    public func write(to file: String) throws(ConfigurationError) {
        try SettingsFile.write(json.json(pretty: true), to: file, mode: 0o600)
    }
}

extension JSONField {
    /// A secret of a key. What was found is not shown: it may be one that is only slightly wrong.
    fileprivate func secret(_ kind: String, _ isSecret: (Hash32) -> Bool) throws(ConfigurationError) -> Hash32 {
        guard case .string(let text) = value, let secret = try? Hash32(hex: text), isSecret(secret) else {
            throw .wrong(
                file: file, keyPath: keyPath, expected: "0x and 64 hex digits, \(kind)",
                found: "an invalid value (not shown)")
        }
        return secret
    }

    /// A value of an enumeration, by its name in the file.
    package func choice<Choice: RawRepresentable & CaseIterable>(
        _: Choice.Type
    ) throws(ConfigurationError) -> Choice where Choice.RawValue == String {
        try choice(among: Choice.allCases, by: \.rawValue)
    }

    /// One of these, by its name in whichever letter case.
    package func choice<Choice>(
        among known: some Collection<Choice>, by name: (Choice) -> String
    ) throws(ConfigurationError) -> Choice {
        guard let word, let choice = known.first(where: { name($0).lowercased() == word.lowercased() }) else {
            throw fault("one of \(known.map(name).joined(separator: ", "))")
        }
        return choice
    }

    func endpoints(max: Int) throws(ConfigurationError) -> [Endpoint] {
        var endpoints: [Endpoint] = []
        for field in try array(max: max) { endpoints.append(try field.endpoint()) }
        return endpoints
    }

    /// Host names or origins.
    func accessNames() throws(ConfigurationError) -> [String] {
        var names: [String] = []
        for field in try array(max: NodeConfiguration.rpcNamesMax) {
            guard let name = field.word else { throw field.fault("a string") }
            names.append(name)
        }
        return names
    }

    /// A node's name also names its folder: letters, digits, "-" and "_", at most 32.
    func nodeName() throws(ConfigurationError) -> String {
        let allowed = { (character: Character) in
            character.isASCII && (character.isLetter || character.isNumber || character == "-" || character == "_")
        }
        guard case .string(let text) = value, (1...32).contains(text.count), text.allSatisfy(allowed) else {
            throw fault("a name of 1 to 32 characters from A-Z, a-z, 0-9, - and _")
        }
        return text
    }
}

extension NodeConfiguration {
    /// Starts the reason that a node reports for a halt which ends by itself. The launcher then suggests no restart.
    public static let waitingPrefix = "waiting: "
}
