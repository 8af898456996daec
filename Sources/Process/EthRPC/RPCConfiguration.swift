public import Calls
public import Chain
public import Crypto
package import Health
package import NodeAPI
public import Primitives
public import RPCServer
public import Validation

/// Where the server listens and what it tells of itself.
public struct RPCConfiguration: Sendable {
    /// The address to listen on. Without a token in `policy`, only loopback is safe.
    public var host = "127.0.0.1"
    /// 0 takes any free port.
    public var port: Int
    /// Another port for the same, 0 for any free one; nil for none. WebSocket answers at every port, and this is the
    /// one that users know for it.
    public var webSocketHost = "127.0.0.1"
    public var webSocketPort: Int?
    /// Further addresses, and a Unix socket.
    package var otherEndpoints: [Endpoint] = []
    package var ipcPath: String?
    /// The answer of web3_clientVersion, such as "Firetower/1.0.0/linux/swift6.3".
    public var clientVersion: String
    /// What blocks of the served chain mean.
    public var profile: ChainProfile
    /// Who the node is among the others; nil where it only serves a chain.
    public var identity: NodeIdentity?
    /// The test network that the node belongs to; nil where there is none, or none that it knows.
    public var network: (any NetworkService)?
    /// What takes the network back to a block of its past; nil where nobody may ask for that here.
    package var eras: (any RollbackService)?
    /// Whether the node checks the blocks of a network that others run, so that it has verdicts about them.
    public var checksOthers = false
    /// When the next block must come; nil where none must, since the chain is not made here.
    public var rhythm: BlockRhythm?
    /// Accounts of a test network that whoever reaches the server may sign with. Never anybody's money.
    public var developmentAccounts: [AccountKey] = []
    /// The key of an account that is paid for blocks, where the node has it: it votes for the node's member.
    public var rewardKey: @Sendable (Address) -> AccountKey? = { _ in nil }
    /// The key of a channel or Plasma node. The node signs for those, but does not list them.
    public var serviceKey: @Sendable (Address) -> AccountKey? = { _ in nil }
    /// Host names that a request may name beyond localhost and IP addresses; "*" for any.
    public var hostNames: [String] = []
    /// Web origins that may call beyond those on loopback; "*" for any.
    public var origins: [String] = []
    package var policy: AccessPolicy = .init()
    public var limits = RPCLimits()
    public var cheatCodes = CheatCodeSettings()
    /// Who has signed what the node has seen lately, from wherever it came.
    public var signers: SignerMemo = SignerMemo()
    /// Each returns the methods of one feature, or none if the served chain lacks that feature.
    package var featureMethods: [@Sendable (RPCContext) -> [RPCMethod]] = []
    /// Each may replace rows of the whole table.
    package var methodAdapters: [@Sendable ([RPCMethod], RPCContext) -> [RPCMethod]] = []
    /// Nil unless the chain is a fork.
    package var origin: (any OriginService)?
    /// Those of a server that has served another chain before.
    package var subscriptions: Subscriptions<Topic>?
    /// Receives each eth_call and its gas limit after it has run or failed, before the response is sent.
    package var callObserver: (@Sendable (CallRun, Gas) -> Void)?
    /// Each runs the health checks of one feature.
    package var featureHealthChecks: [@Sendable (RPCContext) async -> [HealthCheck]] = []
    /// Checks all nodes of a launched network. It returns nil if this node cannot query them.
    package var networkHealth: (@Sendable (VerdictAge) async -> NetworkVerdict?)?

    public init(port: Int, clientVersion: String, chain: ChainSpec) {
        self.init(port: port, clientVersion: clientVersion, profile: ChainProfile(chain))
    }

    public init(port: Int, clientVersion: String, profile: ChainProfile) {
        (self.port, self.clientVersion, self.profile) = (port, clientVersion, profile)
    }
}

/// What a node tells of itself as one of many.
public struct NodeIdentity: Hashable, Sendable {
    /// The address of its node key: how a council knows its members.
    public let address: Address
    /// The version of the protocol that it talks with others.
    public let protocolVersion: UInt64

    public init(address: Address, protocolVersion: UInt64) {
        (self.address, self.protocolVersion) = (address, protocolVersion)
    }
}
