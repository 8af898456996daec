import ChannelAgents
import Network
import Primitives

/// The TLS links of a channel node, and the accounts that speak over them. Used on the network's event loop.
struct ChannelLinks {
    private struct Peer {
        let key: Address
        let dialed: Endpoint?
        /// Nil until its greeting has come.
        var account: Address?
    }

    /// A full frame of the largest message, a watch request with all its secrets, fits.
    static let frameBytesMax = 4 << 20

    private let network: PeerNetwork
    private let format: RaidenFormat
    private let own: Address
    private let greeting: Bytes
    private var peers: [PeerID: Peer] = [:]
    private var byAccount: [Address: PeerID] = [:]
    /// Those that are being connected to, or are connected.
    private var dialed: Set<Endpoint> = []

    init(_ network: PeerNetwork, _ settings: ChannelSettings, key: Address) {
        (self.network, format, own) = (network, settings.format, settings.account)
        greeting = LinkGreeting(settings, linkKey: key).rlp
    }

    mutating func connect(to endpoint: Endpoint) {
        if dialed.insert(endpoint).inserted { network.connect(to: endpoint) }
    }

    mutating func noteFailure(of endpoint: Endpoint) { dialed.remove(endpoint) }

    mutating func greet(_ peer: PeerID, key: Address, dialed: Endpoint?) {
        peers[peer] = Peer(key: key, dialed: dialed)
        network.send(greeting, to: peer)
    }

    mutating func receive(_ frame: Bytes, from id: PeerID, _ node: inout ChannelNode) {
        guard let peer = peers[id] else { return }
        if let account = peer.account { return node.receive(frame: frame, from: account) }
        guard let greeting = try? LinkGreeting(rlp: frame), let account = greeting.account(linkKey: peer.key, format),
            account != own
        else { return network.disconnect(id, because: .penalised("its greeting is invalid")) }
        if let earlier = byAccount.updateValue(id, forKey: account) {
            network.disconnect(earlier, because: .duplicate(of: id))
        }
        peers[id]?.account = account
        node.connected(to: account, fee: greeting.fee)
    }

    mutating func remove(_ id: PeerID, _ node: inout ChannelNode) {
        guard let peer = peers.removeValue(forKey: id) else { return }
        if let endpoint = peer.dialed { dialed.remove(endpoint) }
        guard let account = peer.account, byAccount[account] == id else { return }
        byAccount[account] = nil
        node.disconnected(from: account)
    }

    /// The messages for one peer share frames.
    func send(_ messages: [(peer: Address, message: ChannelMessage)]) {
        var served: [Address] = []
        for (account, _) in messages where !served.contains(account) {
            served.append(account)
            guard let peer = byAccount[account] else { continue }
            let own: [ChannelMessage] = messages.filter { $0.peer == account }.map(\.message)
            for start in stride(from: 0, to: own.count, by: ChannelMessage.perFrameMax) {
                network.send(ChannelMessage.frame(own[start...].prefix(ChannelMessage.perFrameMax)), to: peer)
            }
        }
    }
}
