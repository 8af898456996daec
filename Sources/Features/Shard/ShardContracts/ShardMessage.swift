import Chain
public import ChildChainContracts
public import Primitives

/// A message between two shards. It travels as a `Letter` on the mailbox's lane between them.
public struct ShardMessage: Hashable, Sendable {
    public enum Kind: UInt8, Sendable {
        /// Credits `to`, whose code does not run.
        case payment = 1
        /// The second half of a transaction.
        case transaction
        /// From `send`.
        case call
        /// The results of a call, with its output in `payload`.
        case success, failure
        /// News for the directory: a list of `ShardAccountRecord`.
        case placement
        /// Parts of the moving contract `to`: the next piece of its code, or pairs of slot and value.
        case code, storage
        /// Ends a move: a list of `ShardAccountRecord`, the owner first.
        case arrival
    }

    public var kind: Kind
    /// The transaction that has caused the message, however indirectly. Zero for the messages of a move.
    public var transaction: Hash32
    public var from: Address = .zero
    public var to: Address = .zero
    public var value: UInt256 = 0
    /// What it may cost where it arrives.
    public var gas: Gas = 0
    public var payload: Bytes = []
    /// Of a call, and of its result.
    var id: UInt256 = 0
    var answerGas: Gas = 0

    /// Leaves room in a letter for the other fields.
    public static let payloadMax: Int = 16_000

    /// What its delivery costs besides `gas` and its bytes.
    public static let frameGas: Gas = 10_000

    var letter: Letter {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.append(UInt64(kind.rawValue))
            list.append(transaction)
            list.append(id)
            list.append(answerGas)
            list.append(payload)
        }
        return Letter(from: from, to: to, value: value, gas: gas, data: encoder.bytes)
    }
}

extension ShardMessage {
    public init(_ letter: Letter) throws(RLPError) {
        var decoder = RLPDecoder(letter.data)
        var list = try decoder.list()
        guard let kind = UInt8(exactly: try list.uint64()).flatMap(Kind.init) else {
            throw .invalidValue(at: 0, "an unknown kind of message")
        }
        self.init(kind: kind, transaction: try list.hash(), from: letter.from, to: letter.to, value: letter.value)
        (gas, id, answerGas) = (letter.gas, try list.uint256(), try list.uint64())
        payload = try list.bytes(max: Self.payloadMax)
        try list.finish()
    }
}

/// An account's new directory entry. In an arrival it also has the account's nonce and balance.
struct ShardAccountRecord: RLPEncodable, RLPDecodable {
    let address: Address
    let entry: UInt256
    var nonce: UInt64 = 0
    var balance: UInt256 = 0

    /// So many fit into a message, and its gas covers them.
    static let countMax: Int = 128
    static let gas: Gas = 50_000

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(address)
            list.append(entry)
            list.append(nonce)
            list.append(balance)
        }
    }
}

extension ShardAccountRecord {
    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        self.init(
            address: try list.address(), entry: try list.uint256(), nonce: try list.uint64(),
            balance: try list.uint256())
        try list.finish()
    }
}

extension ShardMessage {
    init(_ kind: Kind, _ records: some Collection<ShardAccountRecord>, causedBy transaction: Hash32) {
        var encoder = RLPEncoder()
        encoder.append(list: Array(records))
        self.init(
            kind: kind, transaction: transaction, value: records.reduce(0) { $0 &+ $1.balance },
            gas: Gas(records.count) * ShardAccountRecord.gas, payload: encoder.bytes)
    }

    func records() throws(RLPError) -> [ShardAccountRecord] {
        var decoder = RLPDecoder(payload)
        return try decoder.array(of: ShardAccountRecord.self, max: ShardAccountRecord.countMax)
    }
}
