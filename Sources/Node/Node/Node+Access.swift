import Chain
import Crypto
package import Primitives

// With an `rpcToken`, only trusted peers may control the network (docs/guides/access.md).
extension Node {
    /// Empty if this node has no token.
    package var tokenFingerprint: Bytes { settings.tokenKey?.fingerprint ?? [] }

    /// A validator needs no proof, because it can put cheat codes into its own blocks anyway.
    package func trusts(_ number: PeerNumber) -> Bool {
        settings.tokenKey == nil || table[number].map { $0.isAuthorized || $0.isCouncil } == true
    }

    /// Why the network would ignore this node's cheat codes. A peer in its roster is taken to list this node too.
    package var tokenObjection: String? {
        func ignoresUs(_ peer: Peer) -> Bool { peer.requiresToken && !peer.isAuthorized }
        guard isRanger, table.peers.contains(where: ignoresUs), table.peers.filter(\.isCouncil).allSatisfy(ignoresUs)
        else { return nil }
        return "the network accepts cheat codes only from nodes with its rpcToken: add that to this node's config.json"
    }

    package func permits(_ message: Message, from number: PeerNumber) -> Bool { trusts(number) || isOpen(message) }

    /// Whether any peer may send this. The switches have no default, so that each new message must be classified.
    private func isOpen(_ message: Message) -> Bool {
        switch message {
        // Requests to read.
        case .getCertificate, .getBlocks, .getHeaders, .getPeers, .getAccessList, .getDecisions, .evidence(.request),
            .sidecars(.request), .admission(.request):
            true
        // What the sender says about itself.
        case .hello, .tokenProof, .tokenRequired, .peers, .announced, .overridesReceived, .evidence(.offer),
            .sidecars(.absent):
            true
        // Signatures or hashes authenticate the content. A rollback needs those of a decider or a quorum.
        case .sealed, .blocks, .headers, .votes, .fault, .decisions, .evidence(.proof), .sidecars(.response): true
        // Their handlers accept them only from validators, with or without a token.
        case .proposal, .vote, .roundChange, .evidence(.attestation), .evidence(.unannouncedOverride),
            .evidence(.unrequestedOverride),
            .admission(.report), .overridesRefused:
            true
        // The host removes those with a `TransactionPrivilege` when it has recovered their signers.
        case .transactions: true
        // Every node repeats its log until its peers confirm it. Known ids have no effect, except to lift a drop.
        case .overrides(let batch): overrides.unknownIDs(in: batch).isEmpty
        // An access list must match its block. Over a link, a position request pauses nothing.
        case .accessList, .position: true
        // Their handler asks only trusted peers for a batch, and takes none unasked.
        case .replay: true
        case .injectionRetry, .snapshotHold: false
        }
    }

    mutating func sendTokenProof(to peer: Peer) {
        guard let key = settings.tokenKey else { return }
        send(.tokenProof(key.proof(from: address, to: peer.address)), to: [peer.number])
    }

    /// Only this node knows whether its roster lists the peer.
    mutating func requireToken(of peer: Peer) {
        if settings.tokenKey != nil, !peer.isAuthorized { send(.tokenRequired, to: [peer.number]) }
    }

    /// A wrong proof is not penalized, because nodes get a new token one after the other.
    mutating func receive(tokenProof proof: Hash32, from peer: Peer) {
        if settings.tokenKey?.accepts(proof, from: peer.address, to: address) == true { authorize(peer.number) }
    }

    mutating func authorize(_ number: PeerNumber) { table.update(number) { $0.isAuthorized = true } }

    /// The peer stays connected, because it is usually an honest ranger whose own client has used a cheat code.
    mutating func refuse(_ message: Message, of peer: Peer) {
        if case .overrides(let batch) = message {
            let ids: [UInt64] = Array(overrides.unknownIDs(in: batch).prefix(BlockCheats.overridesMax))
            send(.overridesRefused(ids), to: [peer.number])
        }
        guard !peer.wasRefused else { return }
        table.update(peer.number) { $0.wasRefused = true }
        note(.remark("ignoring the cheat codes of \(peer.name) (\(peer.address)), which has not proven the rpcToken"))
    }
}
