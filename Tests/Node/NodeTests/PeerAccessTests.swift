import Blobs
import Chain
import Crypto
import FaultProofs
import Primitives
import Ranger
import SampleChain
import Testing

@testable import Node

/// What a node with an `rpcToken` accepts from its peers.
@Suite struct PeerAccessTests {
    private static let token = "the-token-of-this-network"
    private let key = TokenKey(token: Secret(token), genesis: .zero)
    private let gift = Override(id: 5, .addedBalance(.zero, 1))
    private var gossip: PoolGossipTests
    private var node: Node<NodeLimitTests.AnySignature>

    /// Peer 1 is a validator, and peer 2 a stranger.
    init() throws {
        gossip = try PoolGossipTests()
        (gossip.rules.isForDevelopment, gossip.rules.features, gossip.tokenKey) = (true, [.overrides], key)
        node = try gossip.node()
        _ = node.handle(.started, at: .zero)
        _ = gossip.greet(&node, 1, gossip.council.members[1].publicKey)
        _ = gossip.greet(&node, 2, gossip.stranger)
    }

    private var mint: Message { .overrides(OverrideBatch(head: 0, serial: 1, informed: [], overrides: [gift])) }
    private var proof: Message { .tokenProof(key.proof(from: gossip.stranger.address, to: node.address)) }

    private func drop(id: UInt64, isLifted: Bool = false) -> Message {
        let entry = TransactionDrop(id: id, transaction: .zero, isLifted: isLifted)
        return .overrides(OverrideBatch(head: 0, serial: 1, informed: [], overrides: [], drops: [entry], marks: [id]))
    }

    private var protected: [Message] {
        [mint, drop(id: 1), .injectionRetry(id: 1, height: 2), .snapshotHold(height: 3, era: 4)]
    }

    private func rollback(signedBy seeds: [UInt8]) throws -> Decision {
        let record = node.eras.next(from: 0, .zero, gossip.council, decidedAt: 1, keepsTransactions: false)
        return Decision(record, of: node.eras.genesis, by: try seeds.map { try NodeKey(keccak256([$0])) })
    }

    private func table() throws -> [Message] {
        let vote = MessageTests.vote
        let fault = FaultProof(.pair(vote, vote))
        let attestation = BlobAttestation(
            BlobStatement(for: vote.vote, entries: []), validator: vote.validator, signature: vote.signature)
        let others: [Message] = [
            .fault(fault), .decisions([try rollback(signedBy: [99])], areAll: true), .getDecisions,
            .overridesReceived(serial: 1, height: 0), .tokenProof(.zero), .tokenRequired, .evidence(.offer([fault.id])),
            .evidence(.request(wanted: [], known: [])), .evidence(.proof(fault, CouncilHistory(steps: []))),
            .evidence(.unannouncedOverride(block: .zero)), .evidence(.attestation(attestation)),
            .sidecars(.request(transaction: .zero)), .sidecars(.response(transaction: .zero, .constant(1))),
            .sidecars(.absent(transaction: .zero, expiredThrough: 0)),
            .replay(.available(1)),
            .admission(.request(accounts: [vote.validator], unreached: [])),
            .admission(.report(AdmissionReport(by: vote.validator, height: 1, round: 0))),
            .position([1]), .getHeaders([1, 2]), .headers([]), .overridesRefused([1]),
        ]
        return MessageTests.messages + others + protected
    }

    /// Returns whether the node has confirmed a batch of overrides.
    @discardableResult
    private mutating func hear(_ message: Message, from number: PeerNumber = 2) -> Bool {
        node.handle(.received(message.encoded, from: number), at: .zero).contains {
            if case .sendOnceStored(.overridesReceived, number) = $0 { true } else { false }
        }
    }

    @Test func `the table has every kind, and each survives its encoding`() throws {
        var kinds = Set<UInt64>()
        for message in try table() {
            var decoder = RLPDecoder(message.encoded)
            var list = try decoder.list()
            kinds.insert(try list.uint64())
            #expect(try Message(decoding: message.encoded) == message)
        }
        for kind in UInt64(0)..<128 where !kinds.contains(kind) {
            #expect(throws: MessageError.unknownKind(kind)) { try Message(decoding: [0xc1, UInt8(kind)]) }
        }
    }

    @Test func `no message gives a stranger control`() throws {
        #expect(try table().filter { !node.permits($0, from: 2) } == protected)
        for message in try table() {
            var node = node
            _ = node.handle(.heard(message, from: 2), at: .zero)
            #expect(node.pendingOverrides.isEmpty && !node.isRollingBack && !node.trusts(2))
        }
    }

    @Test(arguments: ["validator", "roster", "proof", "no token"])
    mutating func `a trusted peer may send everything`(reason: String) throws {
        let peer: PeerNumber = reason == "validator" ? 1 : 2
        if reason == "roster" { _ = node.handle(.peerListed(peer), at: .zero) }
        if reason == "proof" { hear(proof) }
        if reason == "no token" {
            gossip.tokenKey = nil
            node = try gossip.node()
            _ = node.handle(.started, at: .zero)
            _ = gossip.greet(&node, peer, gossip.stranger)
        }
        #expect(try table().allSatisfy { node.permits($0, from: peer) })
        hear(mint, from: peer)
        #expect(node.pendingOverrides == [gift])
    }

    @Test mutating func `a proof counts only for its token, chain, sender and receiver`() {
        let (stranger, own, other) = (gossip.stranger.address, node.address, gossip.council.members[1].address)
        for wrong in [
            TokenKey(token: Secret(Self.token + "2"), genesis: .zero).proof(from: stranger, to: own),
            TokenKey(token: Secret(Self.token), genesis: keccak256([1])).proof(from: stranger, to: own),
            key.proof(from: own, to: stranger), key.proof(from: other, to: own), key.proof(from: stranger, to: other),
        ] {
            hear(.tokenProof(wrong))
            #expect(!node.trusts(2) && node.peers.count == 2)
        }
    }

    @Test mutating func `the greeting has the proof, and not the token`() {
        let peer = gossip.council.members[2]
        var frames: [Bytes] = []
        for case .send(let message, [3]) in node.handle(.peerUp(3, key: peer.publicKey, isInbound: true), at: .zero) {
            frames.append(message.encoded)
        }
        let proof = key.proof(from: node.address, to: peer.address)
        #expect(frames.dropFirst().first == Message.tokenProof(proof).encoded)
        #expect(frames.allSatisfy { $0.firstRange(of: Self.token.utf8) == nil })
    }

    @Test mutating func `a stranger gets a confirmation only for overrides that the node already has`() {
        let confirmations = [hear(mint), hear(mint, from: 1), hear(mint)]
        #expect(confirmations == [false, true, true])
    }

    @Test mutating func `a stranger can lift a drop, but cannot prevent a later one`() {
        hear(drop(id: 5), from: 1)
        hear(drop(id: 6, isLifted: true))
        #expect(node.overrides.drops.isDropped(.zero))
        hear(drop(id: 5, isLifted: true))
        #expect(!node.overrides.drops.isDropped(.zero))
    }

    @Test mutating func `a proof that arrives during a rollback counts afterwards`() throws {
        hear(.decisions([try rollback(signedBy: [0, 1, 2, 3])], areAll: false))
        try #require(node.isRollingBack)
        hear(proof)
        _ = node.handle(.rolledBack(node.tail, node.councils), at: .zero)
        #expect(node.trusts(2))
    }
}
