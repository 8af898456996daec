import Chain
import Crypto
import EVM
public import Primitives

/// A call that one chain sends to another.
public struct Letter: Hashable, Sendable {
    public var from: Address
    public var to: Address
    /// In peb of the chain at the top.
    public var value: UInt256
    /// What the call may spend where it arrives.
    public var gas: Gas
    public var data: Bytes
    /// The letter of the other side that failed, which this one brings back with the reason in `data`; 0 for every other.
    public var answers: UInt64

    public init(
        from: Address, to: Address, value: UInt256 = 0, gas: Gas = 0, data: Bytes = [], answers: UInt64 = 0
    ) {
        (self.from, self.to, self.value, self.gas, self.data) = (from, to, value, gas, data)
        self.answers = answers
    }

    /// Longer data belongs into several letters.
    public static let dataMax = 16_384
    /// A block must have room for a letter beside its delivery.
    public static let gasMax: Gas = 8_000_000
    /// Of the reason why one failed, as much comes back.
    static let reasonMax = 256

    /// The gas that a block with this limit sets aside for the call.
    public func gas(inBlocksOf limit: Gas) -> Gas { min(gas, limit / 2) }

    /// Who gets the value if the message is never delivered: its sender, or the account that a refund was going to.
    public var refundee: Address { answers == 0 ? from : to }

    /// Whether `refundee` is an account of the parent chain.
    public func isRefundeeOnParent(toParent: Bool) -> Bool { (answers == 0) != toParent }

    /// What all letters of a lane up to this one hash to.
    public func hash(after previous: Hash32) -> Hash32 { keccak256(previous.bytes + rlp) }
}

extension Letter: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(from)
            list.append(to)
            list.append(value)
            list.append(gas)
            list.append(data)
            list.append(answers)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start = decoder.position
        var list = try decoder.list()
        self.init(
            from: try list.address(), to: try list.address(), value: try list.uint256(), gas: try list.uint64(),
            data: try list.bytes(max: Self.dataMax), answers: try list.uint64())
        try list.finish()
        // What a child says of its own letters may be a lie.
        guard gas <= Self.gasMax else { throw .invalidValue(at: start, "a letter with \(gas) gas") }
    }
}

/// What a mailbox keeps of the letters to one neighbour and from it.
public struct Lane {
    /// The neighbour's chain id.
    public let chain: UInt64
    private let base: UInt256

    public init(to chain: UInt64) {
        self.chain = chain
        base = UInt256(keccak256(Bytes("lane".utf8) + UInt256(chain).hash.bytes))
    }

    enum Field: UInt64 {
        /// How many letters have left, and how many have come.
        case sent, received
        /// What those that have come hash to.
        case receivedHash
        /// Peb that belong to people of the neighbour, where that stands below.
        case held
        /// The last letter that was given back, since the neighbour is frozen.
        case takenBack
    }

    func slot(_ field: Field) -> UInt256 { base &+ UInt256(field.rawValue) }

    /// Where it stands how many letters have come.
    public var receivedSlot: UInt256 { slot(.received) }
    public var receivedHashSlot: UInt256 { slot(.receivedHash) }
    public var heldSlot: UInt256 { slot(.held) }
    /// Where it stands which letter was given back last, since the neighbour is frozen.
    public var takenBackSlot: UInt256 { slot(.takenBack) }

    /// Where it stands what all letters up to this one hash to. The first has number 1.
    public func slot(ofLetter number: UInt64) -> UInt256 { base &+ UInt256(1) << 64 &+ UInt256(number) }

    /// Nonzero if `takeBack` has left this message to `refundContract`.
    public func slot(ofSkipped number: UInt64) -> UInt256 { base &+ UInt256(2) << 64 &+ UInt256(number) }
}
