public import Primitives

/// Why a connection ended, or never came to be.
public enum DisconnectReason: Error, Hashable, Sendable {
    case closedByPeer
    /// A frame announced more bytes than allowed; nothing was allocated for it.
    case frameTooLarge(limit: Int, found: Int)
    /// A frame was begun and not finished in time.
    case frameTimedOut
    /// TLS, certificate or key were not what this network speaks.
    case handshakeFailed(String)
    case handshakeTimedOut
    /// The peer follows another genesis. `found` is what it offered, where it told.
    case wrongChain(expected: Hash32, found: String?)
    /// The peer has another `ChainProtocol.version`.
    case otherVersion(ours: UInt64, theirs: UInt64)
    /// The key is already connected, as `of` where we are the ones who know.
    case duplicate(of: PeerID?)
    /// The peer holds our own key: it is this node, or a second process with the same key.
    case selfConnection
    case tooManyPeers
    case tooManyFromAddress(limit: Int)
    /// The peer did not read: more than `limit` bytes were waiting for it.
    case slowReader(limit: Int)
    /// Heartbeats or TCP acknowledgments have stopped arriving.
    case deadLink
    /// The node above judged the peer's messages.
    case penalised(String)
    /// The node above has no more use for this peer, without blame.
    case dismissed(String)
    case shuttingDown
    /// A `LinkRule` cuts the link.
    case cutOnPurpose
    case io(String)
}

extension DisconnectReason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .closedByPeer: "closed by the peer"
        case .frameTooLarge(let limit, let found):
            "frame too large: limit \(limit.grouped) bytes, announced \(found.grouped)"
        case .frameTimedOut: "timed out in the middle of a frame"
        case .handshakeFailed(let why): "handshake failed: \(why)"
        case .handshakeTimedOut: "the handshake timed out"
        case .wrongChain(let expected, let found?): "wrong chain: ours has genesis \(expected), the peer is on \(found)"
        case .wrongChain(let expected, nil):
            "wrong chain: the peer does not follow our genesis \(expected), or runs a later release"
        case .otherVersion(let ours, let theirs):
            "the peer runs another release: it uses protocol version \(theirs), and this node version \(ours). "
                + "Stop all nodes, and start them with the same release"
        case .duplicate(let peer?): "duplicate: this key is already connected as \(peer)"
        case .duplicate(nil): "duplicate: this key is already connected"
        case .selfConnection: "the peer has this node's key: it is this node or another process with the same key"
        case .tooManyPeers: "too many peers"
        case .tooManyFromAddress(let limit): "too many connections from one address: limit \(limit)"
        case .slowReader(let limit): "slow reader: more than \(limit.counted("byte")) queued for the peer"
        case .deadLink: "the link no longer carries packets"
        case .penalised(let why): "penalised: \(why)"
        case .dismissed(let why): "dismissed: \(why)"
        case .shuttingDown: "shutting down"
        case .cutOnPurpose: "the link is cut by an injected fault"
        case .io(let what): what
        }
    }
}

extension DisconnectReason {
    /// Whether the peer may still read what is on its way, and a goodbye.
    var leavesSocketUsable: Bool {
        switch self {
        case .penalised, .dismissed, .shuttingDown, .duplicate: true
        default: false
        }
    }
}
