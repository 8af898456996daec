import ABI
public import Chain
public import Crypto
public import Primitives

/// What a ranger calls its contract with.
public enum RangerCall {
    public static let bond: Bytes = RangersABI.bond.data()
    public static let register: Bytes = RangersABI.register.data()

    public static func commit(_ hash: Hash32) -> Bytes { RangersABI.commit.data(hash) }

    /// Asks for the block in which a ranger has committed to a hash; 0: in none.
    public static func commitment(of ranger: Address, to hash: Hash32) -> Bytes {
        RangersABI.commitment.data((ranger, hash))
    }

    /// - Parameters:
    ///   - proof: A fault proof as it travels between nodes.
    ///   - council: The RLP of the one that sealed, or was to seal, the height of the fault.
    public static func claim(_ proof: Bytes, council: Bytes) -> Bytes {
        RangersABI.claim.data((proof, council))
    }

    public static func question(for ranger: Address) -> Bytes { RangersABI.question.data(ranger) }

    /// - Parameter nodes: Of the trie of the block's access list: those that show the entry, and where the list ends.
    public static func watch(
        _ header: Header, _ blockExtension: BlockExtension, entries: UInt64, nodes: [Bytes]
    ) -> Bytes {
        RangersABI.watch.data((header.rlp, blockExtension.rlp, entries, nodes))
    }

    /// - Parameter signature: Of `Drill.digest`, by the key of the member's node.
    public static func announceDrill(by node: Address, _ commitment: Hash32, _ signature: NodeSignature) -> Bytes {
        RangersABI.announceDrill.data((node, commitment, signature.rlp))
    }

    public static func openDrill(by node: Address, _ header: Header, secret: Hash32) -> Bytes {
        RangersABI.openDrill.data((node, secret, header.rlp))
    }
}

extension WatchQuestion {
    /// Reads the answer to `RangerCall.question`; nil where it is none.
    public init?(answer: Bytes) {
        guard let (epoch, height, draw) = try? RangersABI.question.decode(answer)
        else { return nil }
        self.init(epoch: epoch, height: height, draw: draw)
    }
}

/// What people call the staking contract with.
public enum StakingCall {
    /// In peb.
    public static let minimum: Bytes = StakingABI.minimumStake.data()

    /// Asks for what can still be lost for an offence, in peb.
    public static func seizable(from node: Address, _ owner: Address, forOffenceAt height: Height) -> Bytes {
        StakingABI.seizable.data((node, owner, height))
    }
}

/// How services are registered.
public enum ServiceCall {
    /// The input of a call that asks for all of them; the answer is read by `services(in:)`.
    public static let question: Bytes = ContributionsABI.services.data()

    public static func services(in answer: Bytes) -> [Address]? {
        try? ContributionsABI.services.decode(answer)
    }

    /// Asks who is paid for a service: the first word of the answer.
    public static func payeeQuestion(_ service: Address) -> Bytes {
        ContributionsABI.service.data(service)
    }
}

/// How seals are shown that were called up.
public struct RollCallAnswer: Sendable {
    /// Of the height among those that are called up.
    public let place: UInt64
    public let sealed: CertifiedHeader
    /// The one that the height fell to.
    public let council: Council

    public init(_ place: UInt64, _ sealed: CertifiedHeader, _ council: Council) {
        (self.place, self.sealed, self.council) = (place, sealed, council)
    }

    /// The input of a transaction that shows them.
    public var call: Bytes {
        ContributionsABI.answerRollCall.data((place, sealed.rlp, council.rlp))
    }

    /// Reads the input of such a transaction; nil where it is none.
    public init?(call: Bytes) {
        guard let (place, header, members) = ContributionsABI.answerRollCall.arguments(ofCall: call),
            let sealed = try? CertifiedHeader(rlp: header),
            let council = try? Council(rlp: members)
        else { return nil }
        self.init(place, sealed, council)
    }

    /// The input of a call that asks which heights are called up.
    public static let question: Bytes = ContributionsABI.calledUp.data()

    /// Reads the answer to `question`; nil where it is none.
    public static func heights(in answer: Bytes) -> [Height]? {
        try? ContributionsABI.calledUp.decode(answer).1
    }
}
