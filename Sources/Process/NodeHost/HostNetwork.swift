import Crypto
import Logging
import Network
import Node
import Primitives
import Synchronization

/// Hands what happens on the network to the host, on whose loop it happens.
final class HostNetwork: NetworkEvents {
    private let host: Host
    /// Its roster lists the peers that need no proof of the token. Nil if the node has no roster.
    private let members: (any LaunchedNetwork)?
    /// A peer of another release dials again every second, so only the first refusal is a warning.
    private let hasRefusedRelease: Atomic<Bool> = .init(false)

    init(host: Host, members: (any LaunchedNetwork)?) {
        (self.host, self.members) = (host, members)
    }

    func peerConnected(_ peer: PeerID, key: NodePublicKey, remote: Endpoint, isInbound: Bool) {
        host.assumeIsolated { host in
            host.handle(.peerUp(peer.value, key: key, isInbound: isInbound))
            if members?.lists(key.address) == true { host.handle(.peerListed(peer.value)) }
            guard !isInbound else { return }
            _ = host.peerRefusals.note(nil, at: remote)
            host.handle(.reached(endpoint: remote.description, peer.value))
        }
    }

    func received(_ frame: Bytes, from peer: PeerID) {
        host.assumeIsolated { $0.receive(frame, from: peer.value) }
    }

    func peerDisconnected(_ peer: PeerID, reason: DisconnectReason) {
        host.assumeIsolated { host in
            host.log.debug("connection \(peer.value) ended: \(reason)")
            if reason == .deadLink, let hello = host.node.peers.first(where: { $0.number == peer.value })?.hello {
                host.log.notice("lost the connection to \(hello.name): \(reason)")
            }
            host.handle(.peerDown(peer.value))
        }
    }

    func connectFailed(to endpoint: Endpoint, reason: DisconnectReason) {
        host.assumeIsolated { host in
            let isNewRefusal: Bool = host.peerRefusals.note(reason, at: endpoint)
            host.log.log(level: isNewRefusal ? .warning : .debug, "cannot connect to \(endpoint): \(reason)")
            if case .selfConnection = reason {
                host.noteClash(of: host.publicKey, at: endpoint)
            }
            host.handle(.connectFailed(endpoint: endpoint.description))
            if case .duplicate(let peer?) = reason { host.handle(.reached(endpoint: endpoint.description, peer.value)) }
        }
    }

    func inboundRefused(from remote: Endpoint, key: NodePublicKey?, reason: DisconnectReason) {
        var level: Logger.Level = .debug
        if case .otherVersion = reason, !hasRefusedRelease.exchange(true, ordering: .relaxed) { level = .warning }
        host.assumeIsolated { [level] host in
            host.log.log(level: level, "refused a connection from \(remote): \(reason)")
            guard let key else { return }
            switch reason {
            case .duplicate, .selfConnection: host.noteClash(of: key, at: remote)
            default: break
            }
        }
    }
}
