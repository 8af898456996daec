public import Primitives

/// A node of the test network, as its launcher knows it.
public struct NetworkNode: Sendable {
    public let name: String
    /// "council" or "ranger".
    public let role: String
    public let address: Address
    /// The one that is paid for what the node does; nil where there is none.
    public let account: Address?
    /// Where JSON-RPC answers.
    public let url: String
    /// "running", "paused" or "stopped"; nil where that cannot be seen from here, as between containers.
    public let process: String?

    public init(
        name: String, role: String, address: Address, account: Address? = nil, url: String, process: String?
    ) {
        (self.name, self.role, self.address, self.account) = (name, role, address, account)
        (self.url, self.process) = (url, process)
    }
}

/// A link between two nodes that is disturbed on purpose.
public struct NetworkLink: Sendable {
    public let one, other: String
    public let isCut: Bool
    public let delayMilliseconds: UInt64
    public let lossPercent: UInt64

    public init(one: String, other: String, isCut: Bool, delayMilliseconds: UInt64, lossPercent: UInt64) {
        (self.one, self.other, self.isCut) = (one, other, isCut)
        (self.delayMilliseconds, self.lossPercent) = (delayMilliseconds, lossPercent)
    }
}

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

/// What became of a command.
public struct NetworkOutcome: Sendable {
    /// nil while it has not ended.
    public let exitCode: Int32?
    /// What it said.
    public let text: String

    public init(exitCode: Int32?, text: String) {
        (self.exitCode, self.text) = (exitCode, text)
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

    /// Whether `run` can work: the nodes are processes of this machine.
    func canRun() async -> Bool

    /// The commands that features add to `testnet_command`, such as "channel inject FAULT". A word in capitals is any name.
    var featureCommands: [String] { get }

    /// Runs a command of `testnet`, such as ["pause", "cn2"], and waits a while for its end.
    func run(_ words: [String]) async -> Result<NetworkOutcome, FaultRefusal>
}
