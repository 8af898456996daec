public import Chain
public import Primitives
public import Replays

/// How a batch reaches the validators that never had its block (Sources/Node/Replays/README.md).
public enum ReplayMessage: Sendable, Hashable {
    /// The sender has a batch for the block after this height.
    case available(Height)
    case request
    /// The answer to `request`. Nil if the sender has no batch any more.
    case offer(ReplayOffer?)
}

/// A batch on its way to a validator.
public struct ReplayOffer: Sendable, Hashable {
    /// Its transactions could run after this block.
    public let height: Height
    public let envelopes: [Bytes]
    /// See `ReplayBatch.contracts`.
    public let contracts: [Address]
}

public enum ReplayAction: Sendable {
    /// Run the step after the blocks that were appended so far, and store its changes; answer with `.stepped`.
    case step(ReplayStep)
    /// Decode the transactions and recover their senders; answer with `.offered`.
    case decode(ReplayOffer, from: PeerNumber)
    /// Delete these transactions from the queue, because a client has dropped them.
    case forget([Hash32])
}

public enum ReplayEvent: Sendable {
    /// The entries are those of `ReplayProgress.envelopes`.
    case stepped(ReplayProgress, [OfferedTransaction?])
    case offered(ReplayOffer, [SentTransaction], from: PeerNumber)
    /// The next block has these transactions in this order, whatever the pool has.
    case fixedBlock([SentTransaction])
}

extension ReplayMessage: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            switch self {
            case .available(let height):
                list.append(UInt64(0))
                list.append(height)
            case .request: list.append(UInt64(1))
            case .offer(nil): list.append(UInt64(2))
            case .offer(let offer?):
                list.append(UInt64(3))
                list.append(offer.height)
                list.append(list: offer.envelopes)
                list.append(list: offer.contracts)
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        switch try list.uint64() {
        case 0: self = .available(try list.uint64())
        case 1: self = .request
        case 2: self = .offer(nil)
        case 3:
            self = try .offer(
                ReplayOffer(
                    height: list.uint64(), envelopes: list.array(of: Bytes.self, max: ReplayBatch.countMax),
                    contracts: list.array(of: Address.self, max: ReplayBatch.countMax)))
        default: throw .invalidValue(at: list.position, "a replay message of an unknown kind")
        }
        try list.finish()
    }
}
