package import OffChain
package import Primitives

/// The first byte of a record's key.
enum PlasmaTable: UInt8 {
    case lostStore = 1
    // The operator's.
    case blockCount, holding, root, treeNode
    // A wallet's.
    case coin, deposit, entry, delivered
    /// Marks the records of a node on a shard once `forgetVoidTransfers` has run.
    case hasNoVoidTransfers
    /// Only for a wallet with a `WalletRegistration`: whether the chain has shown that this is its first store.
    case isFirstStore
    /// A `WalletRequest`.
    case request

    func key(_ number: UInt64) -> Bytes { [rawValue] + number.keyBytes }
}

/// What a host writes if it finds that a node's store has been deleted.
package let plasmaLossRecord: (key: Bytes, value: Bytes?) = ([PlasmaTable.lostStore.rawValue], true.rlp)

extension DurableRecords {
    /// On a shard, earlier versions signed transfers for a chain id that the contract rejects, so every coin still
    /// belongs to its depositor. This makes a node's records say so, once.
    package func forgetVoidTransfers(of account: Address) throws(RecordFailure) {
        let marker: Bytes = [PlasmaTable.hasNoVoidTransfers.rawValue]
        guard record(marker) == nil else { return }
        var writes: [(key: Bytes, value: Bytes?)] = [(marker, true.rlp)]
        for stored: PlasmaOperator.StoredHolding in try values(startingWith: [PlasmaTable.holding.rawValue]) {
            writes.append((PlasmaTable.holding.key(stored.coin), nil))
        }
        let held: [WalletCoin] = try values(startingWith: [PlasmaTable.coin.rawValue])
        let deposits: [WalletDeposit] = try values(startingWith: [PlasmaTable.deposit.rawValue])
        let own: [WalletCoin] = deposits.flatMap { $0.coins(of: account) }
        let ownIDs: Set<CoinID> = Set(own.map(\.id))
        let unspent: Set<CoinID> = Set(held.filter { $0.receivedAt == 0 && $0.outgoing == nil }.map(\.id))
        for coin in held where !ownIDs.contains(coin.id) { writes.append((PlasmaTable.coin.key(coin.id), nil)) }
        for coin in own where !unspent.contains(coin.id) { writes.append((PlasmaTable.coin.key(coin.id), coin.rlp)) }
        try commit(writes)
    }

    func value<Value: RLPDecodable>(at key: Bytes) throws(RecordFailure) -> Value? {
        try record(key).map { record throws(RecordFailure) in try Self.decode(record) }
    }

    func values<Value: RLPDecodable>(startingWith prefix: Bytes) throws(RecordFailure) -> [Value] {
        try records(startingWith: prefix).map { record throws(RecordFailure) in try Self.decode(record) }
    }

    private static func decode<Value: RLPDecodable>(_ record: Bytes) throws(RecordFailure) -> Value {
        do throws(RLPError) { return try Value(rlp: record) } catch {
            throw RecordFailure("a record of type \(Value.self) cannot be read: \(error)")
        }
    }
}
