package import OffChain
package import Primitives

/// A wallet's coins and their histories. Every change is stored before a method returns.
package struct CoinBook: Sendable {
    package let account: Address
    package let contract: PlasmaContract
    package internal(set) var ledger = WalletLedger()
    package private(set) var coins: [CoinID: WalletCoin] = [:]
    /// Of the coins that the contract holds.
    package private(set) var histories: [CoinID: CoinHistory] = [:]
    /// By their first coin.
    private(set) var deposits: [CoinID: WalletDeposit] = [:]
    var events: [WalletEvent] = []

    let records: any DurableRecords

    init(account: Address, contract: PlasmaContract, records: any DurableRecords) throws(RecordFailure) {
        (self.account, self.contract, self.records) = (account, contract, records)
        for coin: WalletCoin in try records.values(startingWith: [PlasmaTable.coin.rawValue]) { coins[coin.id] = coin }
        for deposit: WalletDeposit in try records.values(startingWith: [PlasmaTable.deposit.rawValue]) {
            deposits[deposit.coin(0, of: account)] = deposit
        }
    }

    package var sortedCoins: [WalletCoin] { coins.values.sorted { $0.id < $1.id } }
    /// The KLAY of the deposits that the chain does not have.
    package var pendingDeposits: UInt256 {
        deposits.filter { ledger.states[$0.key] == nil }.values.reduce(0) { $0 + $1.amount * UInt256($1.count) }
    }
    var liveCount: Int { coins.keys.count { ledger.states[$0]?.isPaidOut != true } }

    package func status(of coin: WalletCoin) -> CoinStatus {
        if ledger.states[coin.id]?.isPaidOut == true { return ledger.payees[coin.id] == account ? .exited : .gone }
        guard let history = histories[coin.id] else { return .pending }
        let exit = ledger.states[coin.id]?.exit
        if exit?.claim == CoinHolding(account, since: coin.receivedAt) { return .exiting }
        if history.latest.block > coin.receivedAt, coin.isAccepted { return .sent }
        guard history.latest == CoinHolding(account, since: coin.receivedAt) else { return .pending }
        if coin.wantsExit { return .exiting }
        return !coin.isAccepted ? .unverified : coin.outgoing == nil ? .owned : .sending
    }

    /// If the wallet has passed the coin on: the last block in which it had received it.
    package func delivery(of coin: CoinID) throws(RecordFailure) -> UInt64? {
        try records.value(at: PlasmaTable.delivered.key(coin))
    }

    /// Nil if the wallet lacks it, or if the chain no longer has the root against which it was verified.
    package func entry(of coin: CoinID, in block: UInt64) throws(RecordFailure) -> CoinEntry? {
        guard let stored: StoredEntry = try records.value(at: StoredEntry.key(coin, block)),
            stored.root == ledger.root(of: block)
        else { return nil }
        return CoinEntry(trusting: stored.bytes, of: coin)
    }

    // MARK: Changes

    mutating func store(_ changed: [WalletCoin], with writes: [(key: Bytes, value: Bytes?)] = []) throws(RecordFailure)
    {
        try records.commit(changed.map { (PlasmaTable.coin.key($0.id), $0.rlp) } + writes)
        for coin in changed { coins[coin.id] = coin }
    }

    /// - Returns: The new coins.
    mutating func store(_ made: [WalletDeposit], for request: WalletRequest?) throws(RecordFailure) -> [CoinID] {
        let new: [WalletCoin] = made.flatMap { $0.coins(of: account) }
        var writes: [(key: Bytes, value: Bytes?)] = made.map {
            (PlasmaTable.deposit.key($0.coin(0, of: account)), $0.rlp)
        }
        if let request { writes.append(request.write(new)) }
        try store(new, with: writes)
        for deposit in made { deposits[deposit.coin(0, of: account)] = deposit }
        return new.map(\.id)
    }

    /// Deletes a coin and its entries. For an accepted one a marker stays, so that its old offer is not accepted again.
    mutating func remove(_ coin: WalletCoin) throws(RecordFailure) {
        let entries: [StoredEntry] = try records.values(startingWith: PlasmaTable.entry.key(coin.id))
        var writes: [(key: Bytes, value: Bytes?)] = entries.map { (StoredEntry.key(coin.id, $0.block), nil) }
        if coin.isAccepted { writes.append((PlasmaTable.delivered.key(coin.id), coin.receivedAt.rlp)) }
        try records.commit(writes + [(PlasmaTable.coin.key(coin.id), nil)])
        (coins[coin.id], histories[coin.id]) = (nil, nil)
        if deposits[coin.id] == nil { ledger.setState(of: coin.id, nil) }
    }

    /// Verifies an entry.
    ///
    /// - Precondition: The block's root is on chain.
    func write(_ bytes: Bytes, of coin: CoinID, in block: UInt64) throws(ProofDefect) -> (key: Bytes, value: Bytes?) {
        let root: Hash32 = ledger.roots[Int(block) - 1]
        _ = try CoinEntry(verifying: bytes, of: coin, root: root)
        return (StoredEntry.key(coin, block), StoredEntry(block: block, root: root, bytes: bytes).rlp)
    }

    /// Brings a coin's history up to the latest block, with the entries that are stored.
    ///
    /// - Parameter afresh: Whether entries of blocks that it already has may have changed.
    mutating func updateHistory(of coin: CoinID, afresh: Bool = false) throws(RecordFailure) {
        guard let state = ledger.states[coin], state.isLive else { return histories[coin] = nil }
        var history = histories.removeValue(forKey: coin) ?? CoinHistory(state)
        if afresh || history.start != state.through { history = CoinHistory(state) }
        while history.end < ledger.blockCount {
            history.append(try entry(of: coin, in: history.end + 1), in: contract.domain)
        }
        histories[coin] = history
    }

    mutating func forgetHistories() { histories = [:] }
}
