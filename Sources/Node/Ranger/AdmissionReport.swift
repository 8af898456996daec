public import Primitives

/// What a validator had in its pool, of the accounts that a ranger watches, when it built a block.
public struct AdmissionReport: Sendable, Hashable {
    public static let reasonBytesMax: Int = 200

    public struct Refusal: Sendable, Hashable {
        public let transaction: Hash32
        public let reason: String

        /// The reason ends up in terminals, so it is shortened to printable ASCII.
        public init(of transaction: Hash32, because reason: some Sequence<UInt8>) {
            let printable: Bytes = reason.prefix(AdmissionReport.reasonBytesMax).map {
                (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: "?")
            }
            (self.transaction, self.reason) = (transaction, String(decoding: printable, as: UTF8.self))
        }
    }

    public let validator: Address
    public let height: Height
    public let round: UInt64
    public var block: Hash32 = .zero
    /// The next transaction of each account.
    public var admitted: [Hash32] = []
    /// Those of them that the block lacks, although it has room.
    public var omitted: [Hash32] = []
    /// The latest one of each account that the pool has refused.
    public var refusals: [Refusal] = []

    public init(by validator: Address, height: Height, round: UInt64) {
        (self.validator, self.height, self.round) = (validator, height, round)
    }
}

extension AdmissionReport: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(validator)
            for number in [height, round] { list.append(number) }
            list.append(block)
            list.append(list: admitted)
            list.append(list: omitted)
            list.list { items in
                for refusal in refusals {
                    items.append(refusal.transaction)
                    items.append(Bytes(refusal.reason.utf8))
                }
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        try self.init(by: list.address(), height: list.uint64(), round: list.uint64())
        (block, admitted) = try (list.hash(), list.array(of: Hash32.self, max: CensorshipWatch.accountsMax))
        omitted = try list.array(of: Hash32.self, max: CensorshipWatch.accountsMax)
        var items: RLPDecoder = try list.list()
        while !items.isAtEnd, refusals.count < CensorshipWatch.accountsMax {
            refusals.append(try Refusal(of: items.hash(), because: items.bytes(max: Self.reasonBytesMax)))
        }
        try items.finish()
        try list.finish()
    }
}
