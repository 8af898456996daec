import OffChain
import Primitives

// Signing, checking and delivering balance proofs.
extension ChannelBook {
    private func additionalHash(of change: BalanceChange, nonce: UInt64, recipient: Address) -> Hash32 {
        switch change {
        case .direct(let payment, _): RaidenFormat.additionalHash(message: nonce, directPayment: payment)
        case .lock(let transfer):
            RaidenFormat.additionalHash(
                message: nonce,
                lockedTransfer: RaidenFormat.Transfer(
                    payment: transfer.payment, expiration: transfer.lock.expiration.packed,
                    amount: transfer.lock.amount, secrethash: transfer.lock.secrethash,
                    token: settings.contracts.token, recipient: recipient, target: transfer.route.last ?? .zero,
                    initiator: transfer.initiator, routes: [transfer.route]))
        case .unlock(let payment, let secret):
            RaidenFormat.additionalHash(message: nonce, unlocking: payment, secret: secret)
        case .expire(let secrethash):
            RaidenFormat.additionalHash(message: nonce, expiring: secrethash, recipient: recipient)
        }
    }

    /// Gives a side's proof its locksroot and additional hash, after `last` and any changes before it.
    private func complete(_ side: inout ChannelSide, after last: BalanceChange, recipient: Address) {
        side.proof.balance = ChannelBalance(transferred: side.proof.balance.transferred, locks: side.locks.map(\.lock))
        side.proof.additionalHash = additionalHash(of: last, nonce: side.proof.nonce, recipient: recipient)
    }

    /// Changes the node's balance. The proof is signed and sent with the next effects.
    ///
    /// - Precondition: There is no obstacle to signing, and the change fits the channel.
    mutating func commit(_ change: BalanceChange, in index: Int) {
        precondition(obstacleToSigning(in: index) == nil, "a node signs only in a usable channel")
        guard let entry = try? channels[index].sent.apply(change).entry else {
            preconditionFailure("a node signs only valid changes")
        }
        channels[index].session.unsigned.append(change)
        journal.write(
            entry, at: ProofHistoryEntry.key(channels[index].id, isSent: true, nonce: channels[index].sent.proof.nonce))
        store(index)
    }

    mutating func signChanges(in index: Int) {
        guard let last = channels[index].session.unsigned.last else { return }
        var channel = channels[index]
        complete(&channel.sent, after: last, recipient: channel.partner)
        let signature = RaidenFormat.sign(
            channel.sent.proof.message(in: channel.id, settings.format), with: settings.key)
        let update = BalanceUpdate(
            nonce: channel.sent.proof.nonce, changes: channel.session.unsigned, signature: signature)
        (channel.sent.proof.signature, channel.session.unsigned) = (signature, [])
        channel.outbox.append(update)
        channels[index] = channel
        send(.update(channel.id, update), to: channel.partner)
    }

    /// Stores the partner's next balance proof, with all its changes or with none.
    ///
    /// - Returns: For each change, the lock that it has removed.
    mutating func accept(_ update: BalanceUpdate, in index: Int) throws(MessageRejection) -> [HeldLock?] {
        let channel = channels[index]
        guard update.nonce > channel.received.proof.nonce else {
            // The acknowledgement may have been lost.
            acknowledge(index, isUrgent: false)
            throw .replayed
        }
        guard update.previousNonce == channel.received.proof.nonce, let last = update.changes.last else {
            throw .outOfOrder
        }
        guard isCurrent else { throw .chainUnavailable }
        guard channel.acceptsUpdates, isOpenOnChain(index) else { throw .channelNotOpen }
        var side = channel.received
        let steps = try update.changes.map { change throws(MessageRejection) in try side.apply(change) }
        complete(&side, after: last, recipient: account)
        side.proof.signature = update.signature
        guard side.proof.isSigned(by: channel.partner, in: channel.id, settings.format) else { throw .wrongSignature }
        let added = side.proof.balance.total.reduced(by: channel.received.proof.balance.total)
        guard added <= spendable(in: index, byPartner: true) else { throw .insufficientBalance }
        for case (.expire, let removed?) in zip(update.changes, steps.map(\.removed)) {
            // Nothing depends on a lock that was refused, or not yet acted on.
            guard removed.state == .refused || removed.state == .open || facts.hasExpired(removed.lock) else {
                throw .lockNotExpired
            }
        }
        channels[index].received = side
        for (nonce, step) in zip((update.previousNonce + 1)..., steps) {
            journal.write(step.entry, at: ProofHistoryEntry.key(channel.id, isSent: false, nonce: nonce))
        }
        acknowledge(index, isUrgent: true)
        return steps.map(\.removed)
    }

    private mutating func acknowledge(_ index: Int, isUrgent: Bool) {
        channels[index].session.owesAcknowledgement = true
        store(index, isUrgent: isUrgent)
    }

    mutating func noteAcknowledgement(of nonce: UInt64, in index: Int) {
        guard nonce > channels[index].acknowledgedNonce else { return }
        channels[index].outbox.removeAll { $0.nonce <= nonce }
        store(index, isUrgent: false)
    }

    /// Repeats what the partner has not responded to since the last call.
    mutating func retryDelivery(in index: Int) {
        let channel = channels[index]
        guard isLinked(channel.partner), onChain(index).map({ $0.state != .settled }) ?? false else { return }
        guard channel.session.isSynced else { return sendSync(in: index) }
        channels[index].session.stalledNonce = channel.outbox.first?.nonce
        if channel.outbox.first?.nonce == channel.session.stalledNonce { sendOutbox(of: index) }
    }

    private mutating func sendOutbox(of index: Int) {
        let channel = channels[index]
        guard obstacleToSigning(in: index) == nil || channel.unacknowledgedCount >= ChannelLimits.outboxMax else {
            return
        }
        for update in channel.outbox { send(.update(channel.id, update), to: channel.partner) }
    }

    // MARK: Comparing views

    mutating func sendSync(in index: Int) {
        signChanges(in: index)
        let channel = channels[index]
        let sync = ChannelSync(
            sent: channel.sent.proof, received: channel.received.proof, acknowledged: channel.acknowledgedNonce,
            hasLostLog: channel.hasLostLog, wantsReply: !channel.session.isSynced)
        send(.sync(channel.id, sync), to: channel.partner)
    }

    mutating func receive(_ sync: ChannelSync, in index: Int) throws(MessageRejection) {
        signChanges(in: index)
        let (channel, format) = (channels[index], settings.format)
        let lacksOwn = sync.received.nonce > channel.sent.proof.nonce
        let lacksPartners =
            sync.sent.nonce > channel.received.proof.nonce
            && (channel.hasLostLog || lacksOwn || sync.acknowledged > channel.received.proof.nonce)
        guard !lacksOwn || sync.received.isSigned(by: account, in: channel.id, format),
            !lacksPartners || sync.sent.isSigned(by: channel.partner, in: channel.id, format)
        else { throw .wrongSignature }
        if lacksOwn || lacksPartners { markLogLost(in: index) }
        if lacksOwn { (channels[index].sent.proof, channels[index].outbox) = (sync.received, []) }
        // Otherwise a partner could claim that this node has lost its log, and swap its proof for a worse one.
        if lacksPartners, sync.sent.balance.transferred >= channel.received.proof.balance.total {
            channels[index].received.proof = sync.sent
        }
        if lacksOwn {
            // A rollback may have removed a deposit that the node has forgotten.
            channels[index].sent.deposit = max(
                channel.sent.deposit, channels[index].sent.debt(to: channels[index].received))
        }
        channels[index].session.isSynced = true
        channels[index].session.partnerHasLostLog = sync.hasLostLog
        if !sync.hasLostLog { noteAcknowledgement(of: sync.received.nonce, in: index) }
        if sync.wantsReply || channels[index].hasLostLog != channel.hasLostLog { sendSync(in: index) }
        if !channel.session.isSynced { sendOutbox(of: index) }
    }

    mutating func markLogLost(in index: Int) {
        if !channels[index].hasLostLog { report(.logLost, peer: channels[index].partner) }
        channels[index].hasLostLog = true
        store(index)
    }
}
