import OffChain
package import Primitives

/// A node's channels, with what it knows of the chain and of its peers. Channels are named by their index, which is stable.
package struct ChannelBook: Sendable {
    /// A peer that is connected.
    struct Link: Sendable {
        /// Nil unless it is a hub.
        let fee: ForwardingFee?
    }

    package let settings: ChannelSettings
    package internal(set) var channels: [PaymentChannel] = []
    package private(set) var facts = ChainFacts()
    package internal(set) var misbehavior: ChannelMisbehavior?
    /// Whether an injected fault has ended the node. Its host then stores the writes, sends nothing, and exits.
    package internal(set) var hasDisappeared = false
    /// The locks that the contract holds for settled channels. They may be from old balance proofs.
    var escrowedLocks: [HashLock] = []
    /// In milliseconds, from any start.
    var now: UInt64 = 0
    var journal: ChannelJournal
    var links: [Address: Link] = [:]

    private var indices: [ChannelID: Int] = [:]
    /// By partner, the channel with the highest sequence number.
    private var latest: [Address: Int] = [:]
    private var changed: Set<Int> = []
    /// When the chain was last read. Nil before the first time.
    private var factsTime: UInt64?
    /// Whether the chain has had a proven fault since it was read.
    var areFactsSuspect: Bool = false

    init(_ settings: ChannelSettings, store: any DurableRecords) {
        (self.settings, journal) = (settings, ChannelJournal(store))
        for channel: PaymentChannel in journal.readAll(.channel) { add(channel) }
        changed = []
    }

    var account: Address { settings.account }
    var margin: UInt64 { settings.contracts.margin }

    /// Whether the chain was read recently enough that no deadline can have passed unnoticed.
    package var isCurrent: Bool { !areFactsSuspect && factsTime.map { now - $0 <= 1_000 * margin } ?? false }
    package var hasReadChain: Bool { factsTime != nil }

    package func isLinked(_ peer: Address) -> Bool { links[peer] != nil }
    func index(of id: ChannelID) -> Int? { indices[id] }
    package func index(with partner: Address) -> Int? { latest[partner] }

    /// - Throws: Unless the peer is the channel's partner.
    func index(of id: ChannelID, from peer: Address) throws(MessageRejection) -> Int {
        guard let index = indices[id], channels[index].partner == peer else { throw .unknownChannel }
        return index
    }

    @discardableResult
    mutating func add(_ channel: PaymentChannel) -> Int {
        let index = channels.count
        channels.append(channel)
        indices[channel.id] = index
        if channel.id.sequence > latest[channel.partner].map({ channels[$0].id.sequence }) ?? 0 {
            latest[channel.partner] = index
        }
        changed.insert(index)
        return index
    }

    /// Marks a channel for the next write. See `ChannelJournal.write`.
    mutating func store(_ index: Int, isUrgent: Bool = true) {
        changed.insert(index)
        journal.isUrgent = journal.isUrgent || isUrgent
    }

    mutating func replaceFacts(by new: ChainFacts) { (facts, factsTime, areFactsSuspect) = (new, now, false) }

    /// Messages to a peer that is not connected are dropped. Their senders repeat them.
    mutating func send(_ message: ChannelMessage, to peer: Address) {
        if isLinked(peer) { journal.send(message, to: peer) }
    }

    mutating func report(_ kind: ChannelEvent.Kind, peer: Address, amount: UInt256? = nil) {
        journal.report(ChannelEvent(kind: kind, peer: peer, amount: amount))
    }

    /// - Parameter includingDeferred: Whether writes on which nothing depends are due too.
    mutating func takeEffects(includingDeferred: Bool) -> ChannelEffects {
        for index in changed.sorted() {
            signChanges(in: index)
            guard channels[index].session.owesAcknowledgement else { continue }
            channels[index].session.owesAcknowledgement = false
            let channel = channels[index]
            send(.acknowledgement(channel.id, nonce: channel.received.proof.nonce), to: channel.partner)
        }
        if journal.isUrgent || includingDeferred {
            journal.isUrgent = true
            for index in changed {
                journal.write(channels[index], at: ChannelJournal.Table.channel.key(channels[index].id.hash.bytes))
            }
            changed.removeAll(keepingCapacity: true)
        }
        return journal.takeEffects()
    }
}

// Balances.
extension ChannelBook {
    package func onChain(_ index: Int) -> ChannelFacts? { facts.channels[channels[index].id] }

    func isOpenOnChain(_ index: Int) -> Bool { onChain(index)?.state == .open }

    /// What a participant could still send or withdraw.
    package func spendable(in index: Int, byPartner: Bool = false) -> UInt256 {
        let (channel, owner) = (channels[index], byPartner ? channels[index].partner : account)
        guard let chain = onChain(index)?[owner] else { return 0 }
        let side = byPartner ? channel.received : channel.sent
        return entitlement(in: index, ofPartner: byPartner)
            .reduced(by: side.reserved(withdrawn: chain.withdrawn, at: facts.now))
    }

    /// A participant's deposit on chain, plus what it has received, less what it has sent or locked.
    func entitlement(in index: Int, ofPartner: Bool) -> UInt256 {
        let channel = channels[index]
        let (own, other) = ofPartner ? (channel.received, channel.sent) : (channel.sent, channel.received)
        let deposit: UInt256 = onChain(index)?[ofPartner ? channel.partner : account].deposit ?? 0
        return (deposit + other.proof.balance.transferred).reduced(by: own.proof.balance.total)
    }

    /// What the node would have if the channel were settled now, less what it has put in. Locks count once they are certain.
    package func result(of index: Int) -> (gained: UInt256, lost: UInt256) {
        let channel = channels[index]
        if let chain = onChain(index), chain.isFinished { return (chain[account].payout, chain[account].deposit) }
        return (channel.received.paid, channel.sent.paid)
    }

    /// What the payout of a settled channel lacks of the payments in the node's log.
    package func shortfall(of index: Int) -> UInt256 { channels[index].forfeited + settlementShortfall(of: index) }

    private func settlementShortfall(of index: Int) -> UInt256 {
        guard let chain = onChain(index), chain.isFinished, !channels[index].hasLostLog else { return 0 }
        // A lock whose secret the node has counts as received, although it expires unless the secret is registered.
        let owed: UInt256 = chain[account].deposit + channels[index].received.paid
        return owed.reduced(by: channels[index].sent.proof.balance.total).reduced(by: chain[account].payout)
    }

    /// Whether the contract holds a lock of a settled channel that will not expire in the foreseeable future.
    package var hasDiscardedEscrow: Bool { escrowedLocks.contains { facts.isDiscarded($0.expiration, margin: margin) } }

    /// Whether the node could sign a payment in this channel now, given enough balance.
    package func isUsable(_ index: Int) -> Bool {
        channels[index].closure == .none && obstacleToSigning(in: index) == nil
    }

    /// Whether the node has compared balance proofs with the partner since they connected.
    package func isSynced(_ index: Int) -> Bool { channels[index].session.isSynced }

    /// Whether the chain shows every deposit that it has ever shown, which after a rollback it may not.
    package func hasAllDeposits(_ index: Int) -> Bool {
        guard let chain = onChain(index) else { return false }
        let channel = channels[index]
        // A partner that has lost its log knows only what it owes.
        let owed: UInt256 = channel.session.partnerHasLostLog ? channel.received.debt(to: channel.sent) : .max
        return chain[account].deposit >= channel.dueDeposit
            && chain[channel.partner].deposit >= min(owed, channel.received.deposit)
    }

    /// Why the node cannot sign a balance proof in this channel now.
    func obstacleToSigning(in index: Int) -> FailureReason? {
        let channel = channels[index]
        if channel.hasLostLog { return .logLost }
        if !isCurrent { return .chainUnavailable }
        if !channel.acceptsUpdates || !isOpenOnChain(index) || channel.session.partnerHasLostLog {
            return .channelNotOpen
        }
        if !channel.session.isSynced { return .nextHopUnreachable }
        return channel.unacknowledgedCount < ChannelLimits.outboxMax ? nil : .tooManyLocks
    }

    /// Why the node cannot start a payment to a neighbor now.
    func obstacle(toSending amount: UInt256, to partner: Address, needsLock: Bool) -> FailureReason? {
        guard let index = index(with: partner), channels[index].closure == .none else { return .channelNotOpen }
        if let obstacle = obstacleToSigning(in: index) { return obstacle }
        if amount > spendable(in: index) { return .insufficientBalance }
        return needsLock && channels[index].sent.locks.count >= ChannelLimits.locksMax ? .tooManyLocks : nil
    }
}

extension ChannelSide {
    /// What it has transferred, and its locks whose secrets the node has.
    fileprivate var paid: UInt256 {
        locks.filter(\.hasSecret).reduce(proof.balance.transferred) { $0 + $1.lock.amount }
    }
}
