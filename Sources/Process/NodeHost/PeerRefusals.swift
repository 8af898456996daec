import Incidents
import Network
import NodeAPI
import Primitives

/// Why each endpoint has last refused this node, as far as connecting again does not help.
struct PeerRefusals {
    private(set) var all: [PeerRefusal] = []

    private static let countMax: Int = 256

    /// Returns whether that is news. A reason of another kind, such as a peer that is down, ends the entry.
    mutating func note(_ reason: DisconnectReason?, at endpoint: Endpoint) -> Bool {
        let refusal: PeerRefusal? = reason.flatMap {
            $0.isRefusal ? PeerRefusal(peer: "\(endpoint)", reason: "\($0)") : nil
        }
        if let refusal, all.contains(refusal) { return false }
        all.removeAll { $0.peer == "\(endpoint)" }
        guard let refusal, all.count < Self.countMax else { return false }
        all.append(refusal)
        return true
    }
}

extension DisconnectReason {
    fileprivate var isRefusal: Bool {
        switch self {
        case .wrongChain, .otherVersion, .handshakeFailed, .tooManyPeers, .tooManyFromAddress: true
        default: false
        }
    }
}
