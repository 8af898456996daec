public import Primitives

/// How the validators of a permissioned Ethereum network seal a block. Each format covers another part of the header by
/// the block's hash, and has another part signed.
public enum SealFormat: String, CaseIterable, Hashable, Sendable {
    /// Besu, and GoQuorum in its later versions.
    case qbft
    /// Besu.
    case ibft2
    /// GoQuorum.
    case istanbul
    /// geth, Besu and GoQuorum: one signer a block.
    case clique

    /// The name that the clients' manuals use.
    public var name: String {
        switch self {
        case .qbft: "QBFT"
        case .ibft2: "IBFT 2.0"
        case .istanbul: "Istanbul"
        case .clique: "Clique"
        }
    }

    /// What each header has in the place of a digest of work: "ctical byzantine fault tolerance". Zero in Clique.
    public var digest: Hash32 {
        self == .clique
            ? .zero : Hash32(0x6374_6963_616c_2062, 0x797a_616e_7469_6e65, 0x2066_6175_6c74_2074, 0x6f6c_6572_616e_6365)
    }
}

/// A wish of one validator, written into the header that it proposes.
public struct ValidatorVote: Hashable, Sendable {
    public let subject: Address
    /// Whether `subject` shall become a validator, or cease to be one.
    public let isForJoining: Bool

    public init(on subject: Address, isForJoining: Bool) {
        (self.subject, self.isForJoining) = (subject, isForJoining)
    }
}
