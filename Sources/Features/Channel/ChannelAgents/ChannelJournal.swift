import OffChain
package import Primitives

/// What a host must do for a node: first store the writes in one durable transaction, and then the rest.
package struct ChannelEffects: Sendable {
    /// A nil value deletes the record.
    package var writes: [(key: Bytes, value: Bytes?)] = []
    package var messages: [(peer: Address, message: ChannelMessage)] = []
    package var events: [ChannelEvent] = []
    /// If set, a stored record is damaged. The host must stop the node and do nothing else.
    package var damage: String?

    package var isEmpty: Bool { writes.isEmpty && messages.isEmpty && events.isEmpty && damage == nil }
}

/// Collects a node's effects, and reads records with the writes that the host does not have yet.
struct ChannelJournal: Sendable {
    /// The first byte of a record's key.
    enum Table: UInt8 {
        case channel = 1
        case pendingPayment, watch, lostLog
        // These grow with use, and are read only on demand.
        case finishedPayment, invoice, history, request, latestWithdrawal

        func key(_ rest: Bytes) -> Bytes { [rawValue] + rest }
        func key(_ number: UInt64) -> Bytes { key(number.keyBytes) }
    }

    private let store: any DurableRecords
    private var unwritten: [Bytes: Bytes?] = [:]
    private var effects = ChannelEffects()
    /// Whether a pending message or event depends on a write.
    var isUrgent = false

    init(_ store: any DurableRecords) { self.store = store }

    /// - Parameter isUrgent: False if a crash may lose the write, because the node would arrive at it again.
    mutating func write(_ value: (some RLPEncodable)?, at key: Bytes, isUrgent: Bool = true) {
        unwritten[key] = .some(value?.rlp)
        self.isUrgent = self.isUrgent || isUrgent
    }

    mutating func delete(_ key: Bytes, isUrgent: Bool = true) { write(Bool?.none, at: key, isUrgent: isUrgent) }

    mutating func read<Value: RLPDecodable>(_ key: Bytes, as type: Value.Type = Value.self) -> Value? {
        (unwritten[key] ?? store.record(key)).flatMap { decode($0) }
    }

    /// Only for the start of a node, when nothing is unwritten.
    mutating func readAll<Value: RLPDecodable>(_ table: Table) -> [Value] {
        store.records(startingWith: [table.rawValue]).compactMap { decode($0) }
    }

    private mutating func decode<Value: RLPDecodable>(_ record: Bytes) -> Value? {
        do throws(RLPError) {
            return try Value(rlp: record)
        } catch {
            effects.damage = "a record of type \(Value.self) cannot be read: \(error)"
            return nil
        }
    }

    mutating func send(_ message: ChannelMessage, to peer: Address) { effects.messages.append((peer, message)) }

    mutating func report(_ event: ChannelEvent) { effects.events.append(event) }

    mutating func takeEffects() -> ChannelEffects {
        var taken = effects
        if isUrgent {
            taken.writes = unwritten.map { ($0.key, $0.value) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
            unwritten.removeAll(keepingCapacity: true)
        }
        (effects, isUrgent) = (ChannelEffects(damage: effects.damage), false)
        return taken
    }
}

/// One step in the history of a channel's side.
///
/// Either participant can put an old balance proof on chain, and settling then needs its amounts and locks.
struct ProofHistoryEntry: Sendable {
    let transferred: UInt256
    /// The nonce from which the entries must be replayed to get the open locks.
    let since: UInt64
    let added: HashLock?
    /// The nonce of the lock that was removed, or 0.
    let removed: UInt64

    static func key(_ channel: ChannelID, isSent: Bool, nonce: UInt64) -> Bytes {
        // Half of the identifier keeps the records small, and still differs between the channels of one node.
        ChannelJournal.Table.history.key(
            channel.hash.bytes.suffix(16) + [isSent ? 1 : 0] + nonce.keyBytes)
    }
}

extension ProofHistoryEntry: RLPCodable {
    func encode(into encoder: inout RLPEncoder) { encoder.fields(transferred, since, CodedList(added), removed) }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        let locks: CodedList<HashLock>
        (transferred, since, locks, removed) = try decoder.fields()
        added = locks.elements.first
    }
}

extension ChannelJournal {
    /// The contents of an earlier balance proof. Nil if the node has lost that part of its log.
    mutating func history(
        of channel: ChannelID, isSent: Bool, at nonce: UInt64
    ) -> (transferred: UInt256, locks: [HashLock])? {
        guard nonce > 0 else { return (0, []) }
        guard let last: ProofHistoryEntry = read(ProofHistoryEntry.key(channel, isSent: isSent, nonce: nonce)) else {
            return nil
        }
        var open: [(nonce: UInt64, lock: HashLock)] = []
        for step in min(last.since, nonce)...nonce {
            guard let entry: ProofHistoryEntry = read(ProofHistoryEntry.key(channel, isSent: isSent, nonce: step))
            else {
                return nil
            }
            open.removeAll { $0.nonce == entry.removed }
            if let lock = entry.added { open.append((step, lock)) }
        }
        return (last.transferred, open.map(\.lock))
    }
}
