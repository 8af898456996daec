import Primitives

/// Why reading a chain or sending a transaction failed.
public enum ChainError: Error, Hashable, Sendable, CustomStringConvertible {
    /// No node responded. The same request may succeed later.
    case unavailable(reason: String)
    /// A node responded with an error.
    case rejected(NodeRejection)
    /// A node's response does not have the expected form.
    case malformed(String)
    /// An operation that consists of several requests failed.
    case failed(String, reason: String)
    /// The sender's balance is too low for a transaction.
    case unaffordable(String, reason: String)
    /// The task was cancelled while it waited. A transaction that was sent may still be included.
    case cancelled

    public var description: String {
        switch self {
        case .unavailable(let reason): "a node is not responding: \(reason)"
        case .rejected(let rejection): rejection.description.escapingControls()
        case .malformed(let reason): "a node returned an invalid response: \(reason)"
        case .failed(let what, let reason), .unaffordable(let what, let reason): "\(what): \(reason)"
        case .cancelled: "interrupted: the network is still running, and the request may still take effect"
        }
    }

    public var isUnavailable: Bool { if case .unavailable = self { true } else { false } }

    /// The class of the node's error. Nil if the node did not respond with one.
    public var rejection: NodeRejection.Kind? {
        if case .rejected(let rejection) = self { rejection.kind } else { nil }
    }
}

/// A node's error response. This is the only place where its code and text are interpreted.
public struct NodeRejection: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Hashable, Sendable {
        case reverted
        case unknownMethod
        /// The pool already has this very transaction.
        case alreadyKnown
        /// A block includes a transaction with this nonce.
        case nonceTooLow
        /// The pool has another transaction with this nonce, and this one does not pay enough to replace it.
        case nonceTaken
        case insufficientFunds
        /// The pool has no room now, and may accept the same transaction later.
        case poolFull
        /// The node is still syncing. Another node may accept the request.
        case syncing
        /// The node has stopped because its chain has a proven fault.
        case stopped
        /// The sender lives on another shard, or is moving.
        case otherShard
        case aboveBlockGasLimit
        /// The node no longer has the state of that block.
        case pruned
        case other
    }

    /// The node's endpoint or name.
    public let node: String
    public let method: String
    public let code: Int64
    public let message: String
    /// The revert data of a call, in hex.
    public let data: String?
    public let kind: Kind

    public init(node: String, method: String, code: Int64, message: String, data: String? = nil) {
        (self.node, self.method, self.code, self.message, self.data) = (node, method, code, message, data)
        kind = Kind(code: code, message: message)
    }

    /// Whether the node has refused the request without acting on it. Other errors include a wait for a block that ran out.
    package var precedesAnyEffect: Bool {
        [.unknownMethod, .stopped, .syncing].contains(kind) || Self.refusalCodes.contains(code)
    }

    /// Invalid parameters, and a missing token.
    private static let refusalCodes: [Int64] = [-32602, 4100]

    public var description: String { "\(node) rejected \(method): \(message) (code \(code))" }
}

extension NodeRejection.Kind {
    /// The texts are geth's, which Firetower's nodes use too.
    public init(code: Int64, message: String) {
        // A revert reason is a contract's text, and may contain any of the others.
        if code == 3 || message.hasPrefix("execution reverted") {
            self = .reverted
        } else if code == -32601 {
            self = .unknownMethod
        } else if Self.fullPoolTexts.contains(message) {
            self = .poolFull
        } else {
            self = Self.phrases.first { message.utf8.contains(phrase: $0.text) }?.kind ?? .other
        }
    }

    /// Whole messages: "transaction underpriced" followed by details means a tip below the node's minimum.
    private static let fullPoolTexts = ["transaction underpriced", "future transaction tries to replace pending"]
    private static let phrases: [(text: String, kind: Self)] = [
        ("already known", .alreadyKnown), ("nonce too low", .nonceTooLow),
        ("replacement transaction underpriced", .nonceTaken), ("node has stopped", .stopped), ("catching up", .syncing),
        ("insufficient funds", .insufficientFunds), ("txpool is full", .poolFull),
        ("account limit exceeded", .poolFull),
        ("sender is not on this shard", .otherShard), ("exceeds block gas limit", .aboveBlockGasLimit),
        ("in-flight transaction limit", .poolFull), ("nonce too high", .poolFull), ("try again", .poolFull),
        ("was pruned", .pruned),
    ]
}

extension String.UTF8View {
    fileprivate func contains(phrase: String) -> Bool { indices.contains { self[$0...].starts(with: phrase.utf8) } }
}
