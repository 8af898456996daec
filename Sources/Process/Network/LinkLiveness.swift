import NIOCore
import Platform
import Primitives

/// Decides whether a connection still carries packets.
///
/// It counts checks instead of measuring time, so the time that this process was paused or busy counts only once.
///
/// A check passes if any bytes have arrived, so a large frame on a slow link keeps its connection. On a direct
/// connection, TCP keepalive is the heartbeat. Through a proxy, both nodes send empty frames, to which injected delay
/// and loss do not apply.
///
/// Each node's first frame has the dialer's and the listener's port as that node sees them, two bytes each. The
/// connection is direct if both frames are equal. A node whose system does not report acknowledgments, such as macOS,
/// sends an empty frame instead, and both nodes then use heartbeats. A proxy that discards data goes unnoticed if it
/// preserves both ports.
///
/// If the reset that closes a dead connection is lost, the peer still holds that connection. It accepts a new one once
/// the old one has failed its latest check (two through a proxy), or has been silent for 10 s. Until then, the new one
/// looks like a second process with the same key.
struct LinkLiveness {
    enum Mode {
        /// The peer's first frame has not arrived yet.
        case negotiating
        /// TCP acknowledgments come from the peer's own machine, even while the peer is paused.
        case direct
        /// A proxy may acknowledge data that it never delivers, so both nodes send heartbeats.
        case proxied
    }

    /// After this many failed checks in a row the connection is closed.
    static let missesMax: Int = 4
    /// A heartbeat can arrive just after a check, so this many missing ones mean nothing.
    static let lateHeartbeatsMax: Int = 1

    var mode: Mode = .negotiating
    /// Whether bytes have arrived since the last check.
    var hasRead: Bool = true
    private var misses: Int = 0

    private var expectsData: Bool { mode != .direct }

    /// Whether the peer may have closed its end, so that a new connection from it replaces this one.
    var isSuspect: Bool { !hasRead && misses > (expectsData ? Self.lateHeartbeatsMax : 0) }
    var isDead: Bool { misses >= Self.missesMax }

    mutating func check(isUnacknowledged: @autoclosure () -> Bool) {
        misses = !hasRead && (expectsData || isUnacknowledged()) ? misses + 1 : 0
        hasRead = false
    }
}

extension Channel {
    private static var keepaliveSeconds: Int32 { 1 }
    /// More than `LinkLiveness.missesMax`, so that the node ends a dead connection before the kernel does.
    private static var keepaliveProbesMax: Int32 { 11 }

    /// Has the kernel probe the connection while it is idle, which wakes neither process.
    func enableKeepalive() throws(DisconnectReason) {
        let options: [(ChannelOptions.Types.SocketOption, Int32)] = [
            (.tcpOption(.init(rawValue: TCPState.keepaliveIdleOption)), Self.keepaliveSeconds),
            (.tcpOption(.init(rawValue: TCP_KEEPINTVL)), Self.keepaliveSeconds),
            (.tcpOption(.init(rawValue: TCP_KEEPCNT)), Self.keepaliveProbesMax),
            (.socketOption(.so_keepalive), 1),
        ]
        do {
            for (option, value) in options { try syncOptions?.setOption(option, value: SocketOptionValue(value)) }
        } catch {
            throw .io(describe(error))
        }
    }

    /// Makes closing send a reset. Otherwise the kernel keeps retransmitting, and the peer takes that for a live link.
    func resetOnClose() {
        // This fails only if the socket is already closed.
        _ = (self as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
    }

    /// Nil if the system does not report it. Call it on the event loop, where the option is read at once.
    func isUnacknowledged(for duration: Duration) -> Bool? {
        let state: EventLoopFuture<TCPState>? = (self as? any SocketOptionProvider)?
            .unsafeGetSocketOption(level: .tcp, name: .init(rawValue: TCPState.option))
        var result: Bool?
        state?.assumeIsolated().whenSuccess { result = $0.isUnacknowledged(for: duration) }
        return result
    }

    /// The dialer's and the listener's port. Both ends of a direct connection see the same ones.
    /// Nil if this end cannot observe acknowledgments, and so needs heartbeats anyway.
    func observedPorts(isInbound: Bool) -> Bytes? {
        guard let local = localAddress?.port, let remote = remoteAddress?.port, isUnacknowledged(for: .zero) != nil
        else { return nil }
        return (isInbound ? [remote, local] : [local, remote]).flatMap { [UInt8($0 >> 8), UInt8($0 & 0xff)] }
    }
}
