import Crypto
public import Primitives
import Synchronization
import Trie

/// A block as it is proposed, sealed and synced: what its hash commits to.
///
/// Immutable, so that whatever follows from it is worked out once, and that its encoding can go with it from the wire
/// to the disk. A class, so that messages and votes that carry one stay small.
public final class Block: Hashable, Sendable {
    public let header: Header
    public let transactions: [Transaction]
    public let `extension`: BlockExtension
    /// The header's hash.
    public let hash: Hash32
    /// As it came, or was made.
    public let encoding: Encoding
    private let root: Mutex<Hash32?> = Mutex(nil)

    /// The longest encoding of a valid block: 8 MiB (EIP-7934).
    public static let encodedBytesMax = 8 << 20
    /// More transactions than this do not fit: a signature alone takes 64 bytes.
    public static let transactionsMax = encodedBytesMax / 64

    public convenience init(header: Header, transactions: [Transaction], extension: BlockExtension) {
        var list = RLPEncoder(capacity: 16 + 128 * transactions.count)
        list.append(list: transactions)
        self.init(
            header, transactions, `extension`,
            Encoding(header: header.rlp, transactions: list.bytes, extension: `extension`.rlp))
    }

    /// - Parameter encoding: That of the other three, which have only one.
    private init(
        _ header: Header, _ transactions: [Transaction], _ extension: BlockExtension, _ encoding: Encoding
    ) {
        (self.header, self.transactions, self.extension) = (header, transactions, `extension`)
        (self.encoding, hash) = (encoding, keccak256(encoding.header))
    }

    public var number: Height { header.number }

    /// The root over the envelopes of `transactions` by position, as the header must name it. Worked out when it is
    /// first asked for.
    public var transactionsRoot: Hash32 {
        root.withLock { known in
            let root = known ?? Self.transactionsRoot(of: transactions)
            known = root
            return root
        }
    }

    public static func transactionsRoot(of transactions: [Transaction]) -> Hash32 {
        MerkleTrie.orderedRoot(count: transactions.count) { $1.appendRaw(transactions[$0].envelope) }
    }

    /// Equal headers make equal blocks only if the bodies are equal too: a body need not match its header.
    public static func == (left: Block, right: Block) -> Bool {
        left.hash == right.hash && left.extension == right.extension && left.transactions == right.transactions
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(hash)
    }
}

extension Block: RLPEncodable, RLPDecodable {
    /// [header, transactions, ommers, withdrawals, extension]: Ethereum's body with one element more.
    public func encode(into encoder: inout RLPEncoder) {
        encoder.append(encoding)
    }

    /// Refuses ommers and withdrawals; does not check that the parts fit together.
    public convenience init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        var start = list
        let header = try Header(from: &list)
        let encodedHeader = start.bytes(upTo: list)
        start = list
        let transactions = try list.array(of: Transaction.self, max: Block.transactionsMax)
        let encodedTransactions = start.bytes(upTo: list)
        try list.list().finish()
        try list.list().finish()
        start = list
        let `extension` = try BlockExtension(from: &list)
        let encodedExtension = start.bytes(upTo: list)
        try list.finish()
        self.init(
            header, transactions, `extension`,
            Encoding(header: encodedHeader, transactions: encodedTransactions, extension: encodedExtension))
    }

    /// Decodes a block whose parts lie apart, as on a disk.
    public convenience init(_ encoding: Encoding) throws(RLPError) {
        let header = try Header(rlp: encoding.header)
        var decoder = RLPDecoder(encoding.transactions)
        let transactions = try decoder.array(of: Transaction.self, max: Block.transactionsMax)
        try decoder.finish()
        self.init(header, transactions, try BlockExtension(rlp: encoding.extension), encoding)
    }

    /// The parts of a block, each encoded.
    public struct Encoding: RLPEncodable, Sendable {
        public let header: Bytes
        /// A list.
        public let transactions: Bytes
        public let `extension`: Bytes

        public init(header: Bytes, transactions: Bytes, extension: Bytes) {
            (self.header, self.transactions, self.extension) = (header, transactions, `extension`)
        }

        /// What the whole block takes, encoded.
        public var byteCount: Int {
            let payload = header.count + transactions.count + 2 + `extension`.count
            return payload + (payload < 56 ? 1 : 1 + (71 - UInt64(payload).leadingZeroBitCount) / 8)
        }

        public func encode(into encoder: inout RLPEncoder) {
            encoder.list { list in
                list.appendRaw(header)
                list.appendRaw(transactions)
                list.list { _ in }
                list.list { _ in }
                list.appendRaw(`extension`)
            }
        }
    }
}
