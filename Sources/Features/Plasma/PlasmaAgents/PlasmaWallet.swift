package import ChainAccess
package import Crypto
package import OffChain
package import Primitives

/// Holds the coins of one account. It verifies their histories, challenges false exits, and completes its own.
///
/// Its methods throw a `WalletRefusal` or a `ChainError`, after which it can continue, or a `RecordFailure`, after which
/// it must not.
package struct PlasmaWallet: Sendable {
    package private(set) var book: CoinBook
    /// The first block that the operator has not served, although it has responded.
    package private(set) var withheldBlock: UInt64?
    /// By coin: why the operator has not queued its transfer.
    package private(set) var responses: [CoinID: TransferResponse] = [:]
    /// The entries that it has fetched since it started.
    package private(set) var downloadedBytes = 0
    /// Whether its store was deleted once, and with it the histories of its coins.
    package private(set) var hasLostStore: Bool

    private var registration: WalletRegistration?
    private let key: AccountKey
    private var cursor: ChainCursor = .init()
    private var scheduler: CallScheduler<WalletPurpose>
    private var steps: UInt64 = 0
    /// Whether the next step should ask the operator for everything that is missing.
    private var isRetryDue = true
    /// By coin: the exit that was last reported as false.
    private var reported: [CoinID: CoinHolding] = [:]

    /// Gaps and transfers are sent to the operator again in every step whose number is a multiple of this.
    private static let retryPeriod: UInt64 = 4
    /// Entries of one coin that one step fetches, from its gap and from the new blocks.
    private static let blocksPerStepMax = 512
    private static let offersMax = 256

    package init(key: AccountKey, contract: PlasmaContract, records: any DurableRecords) throws(RecordFailure) {
        (self.key, book) = (key, try CoinBook(account: key.address, contract: contract, records: records))
        scheduler = CallScheduler(key: key, proxy: contract.proxy)
        hasLostStore = try records.value(at: plasmaLossRecord.key) ?? false
        registration = try WalletRegistration(of: key.address, contract, records: records)
    }

    /// It takes no coins meanwhile, because it would not notice their loss.
    package var awaitsRegistration: Bool { registration?.isOnChain == false }

    package var hasReadChain: Bool { book.ledger.head != nil }

    package var problems: [InclusionObstacle] { scheduler.problems }
    package var isSending: Bool { scheduler.isSending }

    /// Whether it waits for the operator or another wallet, of which no block tells.
    package var awaitsPeers: Bool {
        isRetryDue || book.coins.values.contains { [.unverified, .sending, .sent].contains(book.status(of: $0)) }
            || book.histories.values.contains { $0.gap != nil || $0.end < book.ledger.blockCount }
    }

    /// How many blocks may pass before its next step. Nil if none of its coins is in a challenge period.
    package var blocksAllowed: UInt64? {
        guard !isSending else { return 1 }
        let isOpen: Bool = book.ledger.states.values.contains {
            $0.exit.map { $0.deadline.block > book.ledger.now.block } == true
        }
        return isOpen ? max(1, book.contract.challengePeriod / Self.stepsPerPeriod) : nil
    }

    private static let stepsPerPeriod: UInt64 = 8

    package mutating func takeEvents() -> [WalletEvent] {
        defer { book.events = [] }
        return book.events
    }

    // MARK: Requests of the owner

    /// - Parameter salt: A number that no other deposit of the account has.
    /// - Returns: The new coins.
    package mutating func deposit(_ total: UInt256, coins count: Int, salt: UInt64, for request: WalletRequest? = nil)
        throws -> [CoinID]
    {
        guard hasReadChain else { throw WalletRefusal.chainUnavailable }
        guard count >= 1, !total.isZero, (total % UInt256(UInt64(count))).isZero else {
            throw WalletRefusal.invalidAmount
        }
        guard count <= PlasmaLimits.coinsMax - book.liveCount else { throw WalletRefusal.walletFull }
        guard !hasLostStore else { throw WalletRefusal.storeLost }
        guard !awaitsRegistration else { throw WalletRefusal.chainUnavailable }
        let available: UInt256 = book.ledger.balance - min(book.ledger.balance, book.pendingDeposits)
        // What is left must cover the gas, and the bond of an exit or a challenge.
        guard total < available, available - total >= 2 * PlasmaContract.bond else {
            throw WalletRefusal.insufficientFunds(available)
        }
        isRetryDue = true
        let size: Int =
            book.ledger.head?.capacity(gasEach: PlasmaLimits.coinGas, countMax: PlasmaLimits.coinsPerDepositMax) ?? 1
        return try book.store(
            stride(from: 0, to: count, by: size).map {
                WalletDeposit(
                    amount: total / UInt256(UInt64(count)), salt: salt &+ UInt64($0), start: book.ledger.blockCount,
                    count: UInt64(min(count - $0, size)))
            }, for: request)
    }

    /// Signs the transfers of all coins or of none. Repeating it for the same recipient changes nothing.
    package mutating func pay(_ coins: [CoinID], to recipient: Address, for request: WalletRequest? = nil) throws {
        guard recipient != .zero, recipient != book.account else { throw WalletRefusal.invalidRecipient }
        let (domain, key) = (book.contract.domain, key)
        try change(coins, for: request) { coin, status, history in
            guard coin.outgoing?.owner != recipient || coin.wantsExit else { return }
            guard status == .owned, let history else { throw WalletRefusal.wrongStatus(coin.id, status) }
            if let gap = history.gap { throw WalletRefusal.gap(coin.id, block: gap) }
            guard history.end - history.start < PlasmaLimits.entriesMax else {
                throw WalletRefusal.historyTooLong(coin.id)
            }
            coin.outgoing = CoinTransfer(coin.id, previous: coin.receivedAt, to: recipient, signedBy: key, in: domain)
        }
    }

    /// Chooses coins that add up to the amount, and signs their transfers.
    package mutating func pay(amount: UInt256, to recipient: Address, for request: WalletRequest? = nil) throws
        -> [CoinID]
    {
        let spendable: [WalletCoin] = book.sortedCoins.filter {
            book.status(of: $0) == .owned && book.ledger.states[$0.id]?.exit == nil
        }
        // Coins with a gap are tried last, so that the refusal names it.
        let complete: [WalletCoin] = spendable.filter { book.histories[$0.id]?.gap == nil }
        for coins in [complete, spendable] where !amount.isZero {
            guard let chosen = exactChange(amount, from: coins.map(\.amount))?.map({ coins[$0].id }) else { continue }
            try pay(chosen, to: recipient, for: request)
            return chosen
        }
        throw WalletRefusal.noChange(amount, spendable: spendable.reduce(0) { $0 + $1.amount })
    }

    /// - Parameter force: Whether to risk the bond on a coin that is unverified, or whose transfer is signed.
    package mutating func exit(_ coins: [CoinID], force: Bool) throws {
        let balance: UInt256 = book.ledger.balance
        try change(coins) { coin, status, _ in
            guard status != .exiting, status != .exited else { return }
            guard status != .sending || force else { throw WalletRefusal.transferSigned(coin.id) }
            guard status == .owned || (force && [.sending, .unverified].contains(status)) else {
                throw WalletRefusal.wrongStatus(coin.id, status)
            }
            guard balance > PlasmaContract.bond else { throw WalletRefusal.insufficientFunds(balance) }
            coin.wantsExit = true
        }
    }

    /// Has the checkpoints moved to the latest block.
    package mutating func truncate(_ coins: [CoinID]) throws {
        try change(coins) { coin, status, history in
            guard status == .owned, let history else { throw WalletRefusal.wrongStatus(coin.id, status) }
            if let gap = history.gap { throw WalletRefusal.gap(coin.id, block: gap) }
            coin.checkpointGoal = history.end
        }
    }

    private mutating func change(
        _ coins: [CoinID], for request: WalletRequest? = nil,
        _ body: (inout WalletCoin, CoinStatus, CoinHistory?) throws -> Void
    ) throws {
        guard hasReadChain else { throw WalletRefusal.chainUnavailable }
        let changed: [WalletCoin] = try coins.map { id in
            guard var coin = book.coins[id] else { throw WalletRefusal.unknownCoin(id) }
            try body(&coin, book.status(of: coin), book.histories[id])
            return coin
        }
        try book.store(changed, with: request.map { [$0.write(changed)] } ?? [])
        isRetryDue = true
    }

    // MARK: Other wallets

    /// - Parameter isReachable: Whether there is a wallet for an account.
    package func dueOffers(isReachable: (Address) -> Bool) throws(RecordFailure) -> [CoinOffer] {
        var offers: [CoinOffer] = []
        for coin in book.sortedCoins where offers.count < Self.offersMax && book.status(of: coin) == .sent {
            guard let next = book.histories[coin.id]?.holdings(after: coin.receivedAt).first, isReachable(next.owner),
                let offer = try book.offer(of: coin)
            else { continue }
            offers.append(offer)
        }
        return offers
    }

    /// The recipient has accepted the offer, and defends the coin from now on.
    package mutating func noteDelivery(of offer: CoinOffer) throws(RecordFailure) {
        guard let coin = book.coins[offer.coin], coin.receivedAt < offer.recipient.block else { return }
        try book.remove(coin)
        book.events.append(WalletEvent(kind: .delivered, coin: coin.id, peer: offer.recipient.owner))
    }

    /// - Returns: Nil if the wallet has accepted the coin, now or earlier.
    package mutating func receive(_ offer: CoinOffer, on chain: some ChainView) async throws -> OfferObjection? {
        // The old file may be put back, which would lose the coin.
        guard !hasLostStore else { return .storeLost }
        guard try !book.hasAccepted(offer) else { return nil }
        guard !awaitsRegistration, offer.recipient.block <= book.ledger.blockCount else { return .rootMissing }
        let objection = try book.receive(offer, await book.ledger.state(of: offer.coin, book.contract, on: chain))
        switch objection {
        case .otherOwner, .invalidProof:
            book.events.append(WalletEvent(kind: .offerRefused, coin: offer.coin, objection: objection))
        default: isRetryDue = true
        }
        return objection
    }

    // MARK: Steps

    /// - Returns: Why it cannot reach the operator, or why a transaction keeps failing.
    package mutating func step(on chain: some ChainView, operator link: some OperatorLink) async throws -> [String] {
        steps += 1
        try await scheduler.update(on: chain)
        let isNew: Bool = try await follow(chain)
        if try await registration?.detectLoss(on: chain, records: book.records) == true {
            (hasLostStore, registration) = (true, nil)
        }
        if let head = book.ledger.head { book.ledger.balance = try await scheduler.readBalance(after: head, on: chain) }
        let isRetry: Bool = isRetryDue || steps.isMultiple(of: Self.retryPeriod)
        guard isNew || isRetry else { return [] }
        var warnings: [String] = []
        isRetryDue = false
        do {
            try await fetchEntries(includingGaps: isRetry, from: link)
            try await submitTransfers(to: link)
        } catch let error as ChainError {
            warnings.append("cannot reach the operator: \(error)")
        }
        for coin in book.sortedCoins {
            try book.updateHistory(of: coin.id)
            try review(coin)
        }
        var calls = try book.dueCalls()
        if let registration, !registration.isOnChain, book.ledger.isDeployed {
            calls.append(ScheduledCall(purpose: .register, call: registration.call))
        }
        try book.records.commit([])
        return try await warnings + scheduler.submit(calls, asOf: book.ledger.now.block, on: chain).map(\.reason)
    }

    /// - Returns: Whether there was a new block.
    private mutating func follow(_ chain: some ChainView) async throws -> Bool {
        guard let update = try await cursor.next(on: chain) else { return false }
        let (watched, contract) = (Set(book.coins.keys).union(book.deposits.keys), book.contract)
        let logs = try await book.ledger.read(update, watching: watched, contract, on: chain)
        cursor.advance(by: update)
        if update.isFromStart {
            scheduler.noteRollback()
            registration?.noteRollback()
            book.forgetHistories()
            isRetryDue = true
        }
        for case .revealed(let coin, let block, let bytes) in logs where book.coins[coin] != nil {
            guard let write = verified(bytes, of: coin, in: block) else { continue }
            try book.store([], with: [write])
            try book.updateHistory(of: coin, afresh: true)
        }
        for log in logs where !update.isFromStart { try report(log) }
        for coin in book.sortedCoins where book.histories[coin.id] == nil { try book.updateHistory(of: coin.id) }
        return true
    }

    private mutating func report(_ log: PlasmaLog) throws(RecordFailure) {
        guard var coin = log.coin.flatMap({ book.coins[$0] }) else { return }
        let (kind, peer): (WalletEvent.Kind, Address?)
        switch log {
        case .refuted(_, book.account, let challenger):
            coin.wantsExit = false
            try book.store([coin])
            (kind, peer) = (.bondLost, challenger)
        case .refuted(_, let claimant, _): (kind, peer) = (.exitRefuted, claimant)
        case .dismissed(_, let challenger):
            (kind, peer) = (challenger == book.account ? .bondLost : .challengeAnswered, nil)
        case .paid(_, book.account, _): (kind, peer) = (.exitPaid, nil)
        case .paid(_, let claimant, _) where coin.isAccepted && coin.outgoing == nil:
            (kind, peer) = (.coinLost, claimant)
        default: return
        }
        if kind != .challengeAnswered { reported[coin.id] = nil }
        book.events.append(WalletEvent(kind: kind, coin: coin.id, peer: peer))
    }

    private mutating func review(_ coin: WalletCoin) throws(RecordFailure) {
        if let exit = book.ledger.states[coin.id]?.exit, reported[coin.id] != exit.claim,
            exit.claim.owner != book.account,
            let challenge = book.histories[coin.id]?.challenge(to: exit), coin.isAccepted, coin.outgoing == nil
        {
            reported[coin.id] = exit.claim
            book.events.append(
                WalletEvent(
                    kind: .falseExit, coin: coin.id, peer: exit.claim.owner, block: exit.claim.block,
                    challenge: challenge))
        }
        if !coin.isAccepted { try book.review(coin) }
        if book.isKnownToRecipient(coin) {
            try book.remove(coin)
            book.events.append(WalletEvent(kind: .delivered, coin: coin.id, peer: coin.outgoing?.owner))
        }
    }

    // MARK: The operator

    private mutating func verified(_ bytes: Bytes, of coin: CoinID, in block: UInt64) -> (key: Bytes, value: Bytes?)? {
        do throws(ProofDefect) { return try book.write(bytes, of: coin, in: block) } catch {
            guard withheldBlock != block else { return nil }
            book.events.append(
                WalletEvent(kind: .invalidEntry, coin: coin, objection: .invalidProof(block: block, error)))
            return nil
        }
    }

    private mutating func fetchEntries(includingGaps: Bool, from link: some OperatorLink) async throws {
        var wanted: [(coin: CoinID, block: UInt64)] = []
        for (coin, history) in book.histories.sorted(by: { $0.key < $1.key }) {
            if includingGaps, let gap = history.gap {
                let count: Int = gap == withheldBlock ? 1 : Self.blocksPerStepMax
                wanted += try (gap...history.end).prefix(count).filter { try book.entry(of: coin, in: $0) == nil }
                    .map { (coin, $0) }
            }
            wanted += stride(from: history.end + 1, through: book.ledger.blockCount, by: 1)
                .prefix(Self.blocksPerStepMax).map { (coin, $0) }
        }
        var refused: (coin: CoinID, block: UInt64)?
        for start in stride(from: 0, to: wanted.count, by: PlasmaLimits.entriesMax) {
            let part = Array(wanted[start...].prefix(PlasmaLimits.entriesMax))
            var (writes, filled): ([(key: Bytes, value: Bytes?)], Set<CoinID>) = ([], [])
            for ((coin, block), bytes) in zip(part, try await link.entries(part)) {
                downloadedBytes += bytes?.count ?? 0
                guard let write = bytes.flatMap({ verified($0, of: coin, in: block) }) else {
                    if block < refused?.block ?? .max { refused = (coin, block) }
                    continue
                }
                writes.append(write)
                if block <= book.histories[coin]?.end ?? 0 { filled.insert(coin) }
            }
            try book.store([], with: writes)
            for coin in filled.sorted() { try book.updateHistory(of: coin, afresh: true) }
            if !filled.isEmpty { isRetryDue = true }
        }
        if let refused, withheldBlock == nil {
            book.events.append(WalletEvent(kind: .blockWithheld, coin: refused.coin, block: refused.block))
        }
        withheldBlock = includingGaps ? refused?.block : withheldBlock ?? refused?.block
        for coin in book.sortedCoins { try book.updateHistory(of: coin.id) }
    }

    private mutating func submitTransfers(to link: some OperatorLink) async throws(ChainError) {
        let transfers: [CoinTransfer] = book.sortedCoins.filter { book.status(of: $0) == .sending }.compactMap(
            \.outgoing)
        responses = [:]
        guard !transfers.isEmpty else { return }
        for (transfer, response) in zip(transfers, try await link.submit(transfers))
        where response != .queued && response != .spent {
            responses[transfer.coin] = response
        }
    }
}
