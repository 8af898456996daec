import ChainAccess
package import OffChain
package import Primitives

/// A user, hub or watchtower (channels.md), as a state machine without I/O.
///
/// Its host passes it messages, requests, the time and what a `ChannelChainAgent` has read. After any number of these,
/// the host performs `takeEffects`.
package struct ChannelNode: Sendable {
    package private(set) var book: ChannelBook
    private var payer: ChannelPayer
    private var watchtower: Watchtower
    private var watchtowerClient = WatchtowerClient()
    /// Whether the log was lost, and the chain has not been read since.
    private var mustFindLostChannels: Bool
    private var lastRetry: UInt64

    private static let lostLogKey = ChannelJournal.Table.lostLog.key([])

    /// What a host writes into a log that replaces a lost one.
    package static let lostLogRecord: (key: Bytes, value: Bytes?) = (lostLogKey, true.rlp)

    /// - Parameters:
    ///   - seed: The source of the node's secrets. It must be random, and different at each start.
    ///   - now: In milliseconds, from a clock that never goes back.
    package init(_ settings: ChannelSettings, store: any DurableRecords, seed: Hash32, now: UInt64) {
        var book = ChannelBook(settings, store: store)
        book.now = now
        (payer, watchtower) = (ChannelPayer(seed: seed, &book), Watchtower(&book))
        mustFindLostChannels = book.journal.read(Self.lostLogKey) ?? false
        (self.book, lastRetry) = (book, now)
    }

    package var pendingPaymentCount: Int { payer.pendingCount }
    package var watchCount: Int { watchtower.count }

    /// Whether the watchtower is online and has all that the node has received in the channel. Nil without a watchtower.
    package func isProtected(_ channel: PaymentChannel) -> Bool? {
        book.settings.watchtower.map { book.isLinked($0) && watchtowerClient.isProtected(channel) }
    }

    /// - Parameter includingDeferred: Whether to write also what nothing depends on. Hosts do so after each tick.
    package mutating func takeEffects(includingDeferred: Bool = false) -> ChannelEffects {
        payer.startQueued(&book)
        if book.journal.isUrgent { watchtowerClient.update(&book) }
        var effects: ChannelEffects = book.takeEffects(includingDeferred: includingDeferred)
        // A node that dies after it has confirmed or forwarded a payment must have told its watchtower.
        let tower: Address? = book.settings.watchtower
        effects.messages = effects.messages.filter { $0.peer == tower } + effects.messages.filter { $0.peer != tower }
        return effects
    }

    // MARK: Time and the chain

    package mutating func advanceClock(to now: UInt64) { book.now = max(book.now, now) }

    /// Hosts call this about ten times a second.
    package mutating func tick() {
        if book.now - lastRetry >= ChannelLimits.retryInterval {
            lastRetry = book.now
            for index in book.channels.indices where book.onChain(index)?.isFinished != true {
                book.retryDelivery(in: index)
                book.retryLocks(in: index)
                book.retryAgreements(in: index)
            }
            payer.retry(&book)
            if !book.facts.canPayGas { watchtower.revokeConfirmations(&book) }
        }
        review()
        watchtowerClient.update(&book)
    }

    /// Stops payments until the next `observe`.
    package mutating func noteChainFault() { book.areFactsSuspect = true }

    package mutating func observe(_ facts: ChainFacts) {
        let old = book.facts
        book.observe(facts, hasLostLog: mustFindLostChannels)
        if mustFindLostChannels { book.journal.delete(Self.lostLogKey) }
        mustFindLostChannels = false
        if facts.channels != old.channels {
            payer.channelsChanged(facts)
            watchtower.reportAnswers(since: old, &book)
        }
        review()
    }

    /// The order matters: a lock is removed only after the payments that depend on it are decided.
    private mutating func review() {
        guard book.isCurrent else { return }
        payer.review(&book)
        for index in book.channels.indices { book.reviewReceivedLocks(in: index) }
        for index in book.channels.indices {
            book.reviewSentLocks(in: index)
            book.advanceClosing(of: index)
        }
    }

    /// The locks whose secrets the next reading of the chain must look up.
    package var heldLocks: [HashLock] { book.heldLocks + payer.locks + watchtower.locks(book) }

    /// The most urgent come first. The host must perform the pending effects before it submits them.
    package mutating func dueCalls() -> [DueCall] {
        guard book.hasReadChain else { return [] }
        let (contracts, facts) = (book.settings.contracts, book.facts)
        var calls: [DueCall] = watchtower.dueCalls(book) + book.dueCalls()
        let secrets = Array(
            (book.secretsToRegister + watchtower.secretsToRegister(book)).prefix(facts.secretsPerCall))
        if !secrets.isEmpty {
            let call = ContractCall(ChannelABI.registerSecrets, secrets, to: contracts.registry)
            calls.insert(DueCall(purpose: .register, call: call), at: 0)
        }
        if !facts.wrapped.isZero {
            calls.append(
                DueCall(purpose: .unwrap, call: ContractCall(ChannelABI.unwrap, facts.wrapped, to: contracts.token)))
        }
        // A rollback may have removed the contracts.
        guard !calls.isEmpty, let code = contracts.creationCodes.dropFirst(facts.deployedCount).first else {
            return calls
        }
        return [DueCall(purpose: .deploy(facts.deployedCount), call: contracts.proxy.call(deploying: code))]
    }

    // MARK: Peers

    /// - Parameter fee: Nil unless the peer is a hub.
    package mutating func connected(to peer: Address, fee: ForwardingFee?) {
        if book.isLinked(peer) { disconnected(from: peer) }
        book.links[peer] = ChannelBook.Link(fee: fee)
        for index in book.channels.indices where book.channels[index].partner == peer { book.retryDelivery(in: index) }
    }

    package mutating func disconnected(from peer: Address) {
        book.links[peer] = nil
        for index in book.channels.indices where book.channels[index].partner == peer {
            book.channels[index].session.isSynced = false
        }
        if peer == book.settings.watchtower { watchtowerClient.reset() }
        payer.noteLinkLoss(of: peer, &book)
    }

    package mutating func receive(frame: Bytes, from peer: Address) {
        do throws(RLPError) {
            for message in try ChannelMessage.messages(in: frame) { receive(message, from: peer) }
        } catch {
            book.journal.report(ChannelEvent(kind: .messageRejected, peer: peer, rejection: .malformed))
        }
    }

    package mutating func receive(_ message: ChannelMessage, from peer: Address) {
        do throws(MessageRejection) {
            try handle(message, from: peer)
        } catch {
            book.journal.report(ChannelEvent(kind: .messageRejected, peer: peer, rejection: error))
        }
    }

    private mutating func handle(_ message: ChannelMessage, from peer: Address) throws(MessageRejection) {
        switch message {
        case .sync(let id, let sync):
            // The partner may have seen the opening first. It gets this node's view once that is known here too.
            guard book.index(of: id) != nil else { return }
            try book.receive(sync, in: try book.index(of: id, from: peer))
        case .update(let id, let update): try book.receive(update, in: try book.index(of: id, from: peer))
        case .acknowledgement(let id, let nonce):
            book.noteAcknowledgement(of: nonce, in: try book.index(of: id, from: peer))
            payer.reviewDirectPayments(&book)
        case .probe(let probe): book.answer(probe, from: peer)
        case .probeAccepted(let id, let round):
            payer.receiveAnswer(to: id, round: round, refusal: nil, from: peer, &book)
        case .probeRefused(let id, let round, let reason):
            payer.receiveAnswer(to: id, round: round, refusal: reason, from: peer, &book)
        case .lockRefused(let secrethash, let reason):
            if payer.noteRefusal(of: secrethash, reason, from: peer, &book) {
                book.noteRefusal(of: secrethash, from: peer)
            }
        case .secretRequest(let id, let lock): payer.receiveSecretRequest(for: id, lock, from: peer, &book)
        case .secretReveal(let id, let secret): try book.receive(secret: secret, of: id, from: peer)
        case .secretConfirmation(let id, let secrethash):
            payer.receiveConfirmation(of: id, secrethash, from: peer, &book)
        case .withdrawal(let id, let participant, let withdrawal):
            try book.receive(withdrawal, for: participant, in: try book.index(of: id, from: peer))
        case .settlement(let id, let partners, let own):
            try book.receiveSettlement(own: own, partners: partners, in: try book.index(of: id, from: peer))
        case .closeRequest(let id):
            let index = try book.index(of: id, from: peer)
            // Only a node without its log asks, and it repeats this request. The sync that said so may have been lost.
            book.channels[index].session.partnerHasLostLog = true
            if book.channels[index].acceptsUpdates { book.setClosure(.final, of: index) }
        case .watch(let id, let request): try watchtower.receive(request, for: id, from: peer, &book)
        case .watchConfirmation(let id, let nonce, let count):
            guard peer == book.settings.watchtower else { throw .unexpected }
            watchtowerClient.noteConfirmation(of: id, version: (nonce, count))
        }
    }
}

// The requests of the node's owner.
extension ChannelNode {
    private func check(_ partner: Address, amount: UInt256?) throws(ChannelRefusal) {
        guard book.settings.role != .watchtower else { throw .wrongRole }
        guard partner != book.account, partner != .zero else { throw .invalidPartner }
        if let amount, amount.isZero || amount > ChannelLimits.amountMax { throw .invalidAmount }
    }

    private func channel(with partner: Address, amount: UInt256?) throws(ChannelRefusal) -> Int {
        try check(partner, amount: amount)
        guard book.isCurrent else { throw .chainUnavailable }
        guard let index = book.index(with: partner) else { throw .noChannel }
        return index
    }

    /// Deposits that the chain does not show yet are already spoken for.
    private func requireFunds(_ amount: UInt256) throws(ChannelRefusal) {
        let promised: UInt256 = book.channels.indices.reduce(0) { sum, index in
            sum + book.channels[index].dueDeposit.reduced(by: book.onChain(index)?[book.account].deposit ?? 0)
        }
        let available = book.facts.balance.reduced(by: promised + Self.gasReserve)
        guard amount <= available else { throw .insufficientFunds(available: available) }
    }

    /// 1 KLAY stays in the account, because a node that cannot pay for gas cannot defend its channels.
    private static let gasReserve: UInt256 = 1_000_000_000_000_000_000

    /// A request with the id of an accepted one changes nothing.
    package mutating func perform(_ request: ChannelRequest, id: UInt64?) throws(ChannelRefusal) {
        if let id, try book.isRepetition(request, id: id) { return }
        switch request.kind {
        case .open: try open(with: request.partner, deposit: request.amount)
        case .deposit: try deposit(request.amount, with: request.partner)
        case .withdraw: try withdraw(request.amount, from: request.partner)
        case .close, .forcedClose: try close(with: request.partner, force: request.kind == .forcedClose)
        }
        book.noteAccepted(request, id: id)
    }

    package mutating func hasAccepted(_ id: UInt64) -> Bool { book.hasAccepted(id) }

    package mutating func withdrawal(_ id: UInt64) -> WithdrawalStatus? { book.withdrawal(id) }

    package mutating func open(with partner: Address, deposit: UInt256) throws(ChannelRefusal) {
        try check(partner, amount: deposit.isZero ? nil : deposit)
        guard book.isCurrent else { throw .chainUnavailable }
        let previous = book.index(with: partner)
        if let previous, book.onChain(previous)?.state != .settled { throw .channelExists }
        guard book.channels.count < ChannelLimits.channelsMax else { throw .limitReached(ChannelLimits.channelsMax) }
        try requireFunds(deposit)
        let sequence: UInt64 = (previous.map { book.channels[$0].id.sequence } ?? 0) + 1
        var channel = PaymentChannel(
            id: ChannelID(between: book.account, and: partner, sequence: sequence), partner: partner)
        channel.wantedDeposit = deposit
        book.store(book.add(channel))
    }

    package mutating func deposit(_ amount: UInt256, with partner: Address) throws(ChannelRefusal) {
        let index = try channel(with: partner, amount: amount)
        guard !book.channels[index].hasLostLog else { throw .logLost }
        guard book.channels[index].closure == .none else { throw .channelNotOpen }
        let total = book.channels[index].dueDeposit + amount
        guard total <= ChannelLimits.amountMax else { throw .invalidAmount }
        try requireFunds(amount)
        book.channels[index].wantedDeposit = total
        book.store(index)
    }

    package mutating func withdraw(_ amount: UInt256, from partner: Address) throws(ChannelRefusal) {
        try book.requestWithdrawal(of: amount, from: try channel(with: partner, amount: amount))
    }

    /// - Parameter force: Whether to close on chain at once, even if the partner is offline.
    package mutating func close(with partner: Address, force: Bool) throws(ChannelRefusal) {
        _ = try channel(with: partner, amount: nil)
        // After a rollback, an earlier channel of the pair may be the one that is open.
        let indices = book.channels.indices.filter { book.channels[$0].partner == partner }
        guard let index = indices.first(where: book.isOpenOnChain) ?? book.index(with: partner) else { return }
        try book.requestClosing(index, force: force)
    }

    /// The result is reported as an event, unless the returned payment has already succeeded.
    package mutating func pay(
        _ target: Address, amount: UInt256, id: UInt64, isForInvoice: Bool = false, via hub: Address? = nil
    )
        throws(ChannelRefusal) -> ChannelPayment
    {
        try check(target, amount: amount)
        return try payer.pay(
            ChannelPayment(id: id, target: target, amount: amount, isForInvoice: isForInvoice, preferredHop: hub), &book
        )
    }

    package mutating func payment(_ id: UInt64) -> ChannelPayment? { payer.payment(id, &book) }

    package mutating func createInvoice(_ id: UInt64, amount: UInt256, memo: String) throws(ChannelRefusal)
        -> ChannelInvoice
    {
        guard book.settings.role != .watchtower else { throw .wrongRole }
        guard !amount.isZero, amount <= ChannelLimits.amountMax else { throw .invalidAmount }
        guard memo.utf8.count <= ChannelLimits.memoBytesMax else { throw .limitReached(ChannelLimits.memoBytesMax) }
        guard invoice(id) == nil else { throw .conflictingPayment }
        let invoice = ChannelInvoice(id: id, amount: amount, memo: memo)
        book.journal.write(invoice, at: ChannelJournal.Table.invoice.key(id))
        return invoice
    }

    package mutating func invoice(_ id: UInt64) -> ChannelInvoice? {
        book.journal.read(ChannelJournal.Table.invoice.key(id))
    }

    // MARK: Injected faults

    /// It lasts until the node restarts.
    package mutating func misbehave(_ misbehavior: ChannelMisbehavior?) { book.misbehavior = misbehavior }

    /// Fills the channel with a hub with locks that will never be paid, and returns their number.
    package mutating func jam(_ hub: Address, toward target: Address) -> Int { payer.jam(hub, toward: target, &book) }
}
