public import Chain
public import Consensus
public import FaultProofs
public import Primitives

/// Everything nodes say to each other; one message a frame, RLP, its kind first.
public indirect enum Message: Sendable, Hashable {
    case hello(Hello)
    /// Transactions in their EIP-2718 envelopes, undecoded: recovery costs more than the rest together.
    ///
    /// An empty first envelope marks the others as copies: the council has them already, so they are not relayed.
    case transactions([Bytes])
    case proposal(Proposal)
    case vote(SignedVote)
    case roundChange(RoundChange)
    /// "This block is sealed; ask me for it."
    case sealed(CommitCertificate)
    /// The same without the seals.
    case announced(BlockAnnouncement)
    /// Answered by `sealed`, if the block is one of the receiver's latest.
    case getCertificate(Height)
    case getBlocks(from: Height, count: UInt64)
    case blocks([CertifiedBlock])
    /// Finds where two branches part. Answered by `headers`.
    case getHeaders([Height])
    /// Of the blocks at those heights, up to the first that the sender lacks. A run of blocks has one header.
    case headers([CertifiedHeader])
    case fault(FaultProof)
    case getPeers
    /// Where other nodes listen, as host:port.
    case peers([String])
    /// Genuine votes that others may not have heard: for archives, not for the vote itself.
    case votes([SignedVote])
    /// "What did the transactions of this sealed block touch?"
    case getAccessList(height: Height, block: Hash32)
    /// A `BlockAccessList`, encoded; empty where it is not here. Undecoded: only who asked for it looks inside.
    case accessList(block: Hash32, list: Bytes)
    /// "This chain goes on by these decisions." The last of them holds; the others are told where somebody asks for all.
    /// What is said on this connection from here on belongs to that era.
    case decisions([Decision], areAll: Bool)
    case getDecisions
    /// Only on development chains.
    case overrides(OverrideBatch)
    /// Confirms the batch with this serial. The height is that of the latest block that was sealed or under way then.
    case overridesReceived(serial: UInt64, height: Height)
    /// Answers a batch of a peer that has not proven the token, with the ids that the sender of this message lacks.
    case overridesRefused([UInt64])
    case evidence(EvidenceMessage)
    /// Only on chains with blobs.
    case sidecars(SidecarMessage)
    /// Follows the greeting of a node that has an `rpcToken`: see `TokenKey`.
    case tokenProof(Hash32)
    /// Answers the hello of a peer that the sender's roster lacks, if the sender has an `rpcToken`.
    case tokenRequired
    case admission(AdmissionMessage)
    case replay(ReplayMessage)
    /// A position request or its response, as JSON. The host handles it.
    case position(Bytes)
    /// The block of the oldest valid `evm_snapshot`, whose state pruning must keep. The host handles it.
    case snapshotHold(height: Height, era: UInt64)
    /// An injection that missed its turn is tried again at this height. `ByzantineNode` handles it.
    case injectionRetry(id: UInt64, height: Height)

    public static let transactionsMax = 4_096
    public static let blocksMax = 64
    public static let headersMax: Int = 32
    public static let peersMax = 64
    public static let endpointBytesMax = 64
    /// The justification of one proposal is two votes a member of the council.
    public static let votesMax = 2 * Council.memberMax
    /// A list that is longer is not sent, and a longer one is refused.
    public static let accessListBytesMax = 8 << 20
    public static let positionBytesMax: Int = 64 << 10
}

/// The first thing a node says on a connection.
public struct Hello: Sendable, Hashable {
    public static let nameBytesMax = 64

    public let name: String
    public let isRanger: Bool
    public let head: Height
    public let headHash: Hash32
    /// Where others can reach it, as host:port.
    public let listen: String

    public init(name: String, isRanger: Bool, head: Height, headHash: Hash32, listen: String) {
        self.name = name
        self.isRanger = isRanger
        self.head = head
        self.headHash = headHash
        self.listen = listen
    }
}

/// Why a frame is not a message.
public enum MessageError: Error, Equatable, Sendable, CustomStringConvertible {
    case malformed(RLPError)
    case unknownKind(UInt64)
    case badText

    public var description: String {
        switch self {
        case .malformed(let error): "malformed message: \(error)"
        case .unknownKind(let kind): "unknown message type \(kind)"
        case .badText: "a message contains invalid text"
        }
    }
}

extension Message {
    /// Whether it changes how later messages on its connection are treated, so that no injected fault may lose it.
    public var isVital: Bool {
        switch self {
        case .decisions, .tokenProof, .tokenRequired: true
        default: false
        }
    }

    private var kind: UInt64 {
        switch self {
        case .hello: 0
        case .transactions: 1
        case .proposal: 2
        case .vote: 3
        case .roundChange: 4
        case .sealed: 5
        case .getBlocks: 6
        case .blocks: 7
        case .fault: 8
        case .getPeers: 9
        case .peers: 10
        case .votes: 11
        case .getAccessList: 12
        case .accessList: 13
        case .decisions: 14
        case .getDecisions: 15
        case .overrides: 16
        case .overridesReceived: 17
        case .evidence: 18
        case .announced: 19
        case .getCertificate: 20
        case .sidecars: 21
        case .tokenProof: 22
        case .tokenRequired: 23
        case .admission: 24
        case .position: 25
        case .snapshotHold: 26
        case .injectionRetry: 27
        case .getHeaders: 28
        case .headers: 29
        case .replay: 30
        case .overridesRefused: 31
        }
    }

    public var encoded: Bytes {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.append(kind)
            encodeContent(into: &list)
        }
        return encoder.bytes
    }

    private func encodeContent(into list: inout RLPEncoder) {
        switch self {
        case .hello(let hello): list.append(hello)
        case .transactions(let envelopes):
            list.list { inner in for envelope in envelopes { inner.append(envelope) } }
        case .proposal(let proposal): list.append(proposal)
        case .vote(let vote): list.append(vote)
        case .roundChange(let change): list.append(change)
        case .sealed(let certificate): list.append(certificate)
        case .getBlocks(let from, let count):
            list.append(from)
            list.append(count)
        case .blocks(let blocks): list.append(list: blocks)
        case .getHeaders(let heights): list.list { inner in for height in heights { inner.append(height) } }
        case .headers(let headers): list.append(list: headers)
        case .fault(let proof): list.append(proof)
        case .getPeers, .getDecisions, .tokenRequired: break
        case .peers(let endpoints):
            list.list { inner in for endpoint in endpoints { inner.append(Bytes(endpoint.utf8)) } }
        case .votes(let votes): list.append(list: votes)
        case .getAccessList(let height, let block):
            list.append(height)
            list.append(block)
        case .accessList(let block, let encoded):
            list.append(block)
            list.append(encoded)
        case .decisions(let decisions, let areAll):
            list.append(list: decisions)
            list.append(areAll)
        case .evidence(let message): list.append(message)
        case .sidecars(let message): list.append(message)
        case .admission(let message): list.append(message)
        case .replay(let message): list.append(message)
        case .announced(let announcement): list.append(announcement)
        case .getCertificate(let height): list.append(height)
        case .tokenProof(let proof): list.append(proof)
        case .position(let json): list.append(json)
        case .overrides(let batch): list.append(batch)
        case .overridesRefused(let ids): list.append(list: ids)
        case .overridesReceived(let first, let second), .snapshotHold(let first, let second),
            .injectionRetry(let first, let second):
            list.append(first)
            list.append(second)
        }
    }

    /// `.blocks` from blocks that are encoded already, as a disk has them.
    public static func encodedBlocks(_ blocks: [Bytes]) -> Bytes {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.append(UInt64(7))
            list.list { inner in for block in blocks { inner.appendRaw(block) } }
        }
        return encoder.bytes
    }

    /// Whether `frame` begins as `.blocks` does.
    public static func holdsBlocks(_ frame: Bytes) -> Bool {
        var decoder = RLPDecoder(frame)
        guard var list = try? decoder.list() else { return false }
        return (try? list.uint64()) == Message.blocks([]).kind
    }

    public init(decoding frame: Bytes) throws(MessageError) {
        do {
            var decoder = RLPDecoder(frame)
            var list = try decoder.list()
            let kind = try list.uint64()
            guard let message = try Self.content(of: kind, from: &list) else { throw MessageError.unknownKind(kind) }
            try list.finish()
            try decoder.finish()
            self = message
        } catch let error as RLPError {
            throw .malformed(error)
        } catch let error as MessageError {
            throw error
        } catch {
            throw .badText
        }
    }

    private static func content(of kind: UInt64, from list: inout RLPDecoder) throws -> Message? {
        switch kind {
        case 0: .hello(try Hello(from: &list))
        case 1: .transactions(try envelopes(from: &list))
        case 2: .proposal(try Proposal(from: &list))
        case 3: .vote(try SignedVote(from: &list))
        case 4: .roundChange(try RoundChange(from: &list))
        case 5: .sealed(try CommitCertificate(from: &list))
        case 6: .getBlocks(from: try list.uint64(), count: try list.uint64())
        case 7: .blocks(try list.array(of: CertifiedBlock.self, max: blocksMax))
        case 8: .fault(try FaultProof(from: &list))
        case 9: .getPeers
        case 10: .peers(try endpoints(from: &list))
        case 11: .votes(try list.array(of: SignedVote.self, max: votesMax))
        case 12: .getAccessList(height: try list.uint64(), block: try list.hash())
        case 13: .accessList(block: try list.hash(), list: try list.bytes(max: accessListBytesMax))
        case 14: .decisions(try list.array(of: Decision.self, max: Eras.countMax), areAll: try list.bool())
        case 15: .getDecisions
        case 16: .overrides(try OverrideBatch(from: &list))
        case 17: .overridesReceived(serial: try list.uint64(), height: try list.uint64())
        case 18: .evidence(try EvidenceMessage(from: &list))
        case 19: .announced(try BlockAnnouncement(from: &list))
        case 20: .getCertificate(try list.uint64())
        case 21: .sidecars(try SidecarMessage(from: &list))
        case 22: .tokenProof(try list.hash())
        case 23: .tokenRequired
        case 24: .admission(try AdmissionMessage(from: &list))
        case 25: .position(try list.bytes(max: positionBytesMax))
        case 26: .snapshotHold(height: try list.uint64(), era: try list.uint64())
        case 27: .injectionRetry(id: try list.uint64(), height: try list.uint64())
        case 28: .getHeaders(try heights(from: &list))
        case 29: .headers(try list.array(of: CertifiedHeader.self, max: headersMax))
        case 30: .replay(try ReplayMessage(from: &list))
        case 31: .overridesRefused(try list.array(of: UInt64.self, max: BlockCheats.overridesMax))
        default: nil
        }
    }

    private static func heights(from list: inout RLPDecoder) throws -> [Height] {
        var (inner, heights): (RLPDecoder, [Height]) = (try list.list(), [])
        while !inner.isAtEnd, heights.count < headersMax { heights.append(try inner.uint64()) }
        try inner.finish()
        return heights
    }

    private static func envelopes(from list: inout RLPDecoder) throws -> [Bytes] {
        var inner = try list.list()
        var envelopes: [Bytes] = []
        while !inner.isAtEnd, envelopes.count < transactionsMax {
            // A peer's pool may have a higher limit than this node's, so only the chain's limit makes it malformed.
            envelopes.append(try inner.bytes(max: Transaction.envelopeBytesMax))
        }
        try inner.finish()
        return envelopes
    }

    private static func endpoints(from list: inout RLPDecoder) throws -> [String] {
        var inner = try list.list()
        var endpoints: [String] = []
        while !inner.isAtEnd, endpoints.count < peersMax {
            endpoints.append(try Hello.text(from: &inner, max: endpointBytesMax))
        }
        try inner.finish()
        return endpoints
    }
}

extension Hello: RLPEncodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(Bytes(name.utf8))
            list.append(isRanger)
            list.append(head)
            list.append(headHash)
            list.append(Bytes(listen.utf8))
        }
    }

    init(from decoder: inout RLPDecoder) throws {
        var list = try decoder.list()
        name = try Self.text(from: &list, max: Self.nameBytesMax)
        isRanger = try list.bool()
        head = try list.uint64()
        headHash = try list.hash()
        listen = try Self.text(from: &list, max: Message.endpointBytesMax)
        try list.finish()
    }

    /// Printable ASCII only: names and endpoints end up in logs and terminals.
    static func text(from list: inout RLPDecoder, max: Int) throws -> String {
        let bytes = try list.bytes(max: max)
        guard bytes.allSatisfy({ $0 >= 0x21 && $0 < 0x7f }) else { throw MessageError.badText }
        return String(decoding: bytes, as: UTF8.self)
    }
}
