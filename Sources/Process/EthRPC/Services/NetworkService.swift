public import NodeAPI

/// A chain below that of the test network, as the launcher knows it.
public struct NetworkChild: Sendable {
    public let name: String
    public let chainID: UInt64
    /// Where JSON-RPC answers.
    public let url: String

    public init(name: String, chainID: UInt64, url: String) {
        (self.name, self.chainID, self.url) = (name, chainID, url)
    }
}

/// The test network that a node belongs to.
public protocol NetworkService: Sendable {
    /// The council first.
    func nodes() async -> [NetworkNode]

    /// The links that are disturbed now.
    func links() async -> [NetworkLink]

    /// The networks that were launched below this one.
    func children() async -> [NetworkChild]

    /// Whether `run` can work.
    func canRun() async -> Bool

    /// False for a command that needs the launcher, if another supervisor runs the nodes.
    func supports(command: String) -> Bool

    /// Why clients should use another node, judged by what the others report. Nil if there is no reason.
    func servingObjection(isStalled: Bool) async -> String?

    /// Whether another node has halted at a proven fault in this node's chain. Its signers do not halt.
    func othersHaveProvenFault() async -> Bool

    /// The commands that features add to `testnet_command`, such as "channel inject FAULT". A word in capitals is any name.
    var featureCommands: [String] { get }

    /// Runs a command of `testnet`, such as ["pause", "cn2"], and waits a while for its end.
    func run(_ words: [String]) async -> Result<NetworkOutcome, FaultRefusal>
}

extension NetworkService {
    public func supports(command: String) -> Bool { true }
    public func othersHaveProvenFault() async -> Bool { false }
    public func servingObjection(isStalled: Bool) async -> String? { nil }
}
