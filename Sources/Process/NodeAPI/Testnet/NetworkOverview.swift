import JSON
public import Primitives

/// A test network as its launcher knows it.
package struct NetworkOverview: Sendable {
    package var nodes: [NetworkNode] = []
    package var links: [NetworkLink] = []
    package var canCommand: Bool = false
    package var commands: [String] = []

    package init() {}

    static let format: JSONFormat<Self> = .object("NetworkOverview", blank: Self()) { fields in
        fields.defaulted("nodes", \.nodes, .array(NetworkNode.format))
        fields.defaulted("links", \.links, .array(NetworkLink.format))
        fields.defaulted("canCommand", \.canCommand, .bool)
        fields.defaulted("commands", \.commands, .array(.string))
    }
}

/// A node of the test network, as its launcher knows it.
public struct NetworkNode: Sendable {
    public var name: String
    /// "council" or "ranger".
    public var role: String
    public var address: Address
    /// The one that is paid for what the node does; nil where there is none.
    public var account: Address?
    /// Where JSON-RPC answers.
    public var url: String
    /// "running", "paused" or "stopped"; nil if it does not respond, and no launcher knows why.
    public var process: String?

    public init(
        name: String, role: String, address: Address, account: Address? = nil, url: String, process: String?
    ) {
        (self.name, self.role, self.address, self.account) = (name, role, address, account)
        (self.url, self.process) = (url, process)
    }

    static let format: JSONFormat<Self> = .object(
        "NetworkNode", blank: Self(name: "", role: "", address: .zero, url: "", process: nil)
    ) { fields in
        fields.required("name", \.name, .string)
        fields.required("role", \.role, .string)
        fields.required("address", \.address, .address)
        fields.nullable("account", \.account, .address)
        fields.required("url", \.url, .string)
        fields.nullable("process", \.process, .string)
    }
}

/// A link between two nodes that is disturbed on purpose.
public struct NetworkLink: Sendable {
    /// The names of the two nodes.
    public var ends: [String]
    public var isCut: Bool
    public var delayMilliseconds: UInt64
    public var lossPercent: UInt64

    public init(one: String, other: String, isCut: Bool, delayMilliseconds: UInt64, lossPercent: UInt64) {
        (ends, self.isCut) = ([one, other], isCut)
        (self.delayMilliseconds, self.lossPercent) = (delayMilliseconds, lossPercent)
    }

    static let format: JSONFormat<Self> = .object(
        "NetworkLink", blank: Self(one: "", other: "", isCut: false, delayMilliseconds: 0, lossPercent: 0)
    ) { fields in
        fields.required("between", \.ends, .array(.string))
        fields.required("cut", \.isCut, .bool)
        fields.required("delay", \.delayMilliseconds, .quantity, "In milliseconds.")
        fields.required("loss", \.lossPercent, .quantity, "In percent.")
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

    static let format: JSONFormat<Self> = .output("CommandOutcome") { fields in
        fields.derived("exitCode", .nullable(.quantity)) { $0.exitCode.map { UInt64(UInt32(bitPattern: $0)) } }
        fields.derived("text", .string) { $0.text }
    }
}
