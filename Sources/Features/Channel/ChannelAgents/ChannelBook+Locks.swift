import OffChain
import Primitives

// What a hub and a target do with the locks that they receive, and how any sender resolves its own.
//
// A hub pays the next hop only after it has been paid, off chain or by a registered secret. It keeps its outgoing lock
// until the incoming one is resolved, so it never earns more or less than its fee.
extension ChannelBook {
    mutating func receive(_ update: BalanceUpdate, in index: Int) throws(MessageRejection) {
        for (change, removed) in zip(update.changes, try accept(update, in: index)) {
            switch change {
            case .direct(let payment, let amount): credit(payment, amount: amount, from: channels[index].partner)
            case .lock(let transfer):
                guard let position = channels[index].received.position(of: transfer.lock.secrethash),
                    channels[index].received.locks[position].state == .open
                else { continue }
                decideOnLock(at: position, in: index)
            case .unlock(_, let secret): if let removed { collect(removed, secret: secret, in: index) }
            case .expire:
                if let removed, removed.state == .credited { channels[index].forfeited += removed.lock.amount }
                if let removed, removed.state != .refused {
                    report(.lockExpired, peer: channels[index].partner, amount: removed.lock.amount)
                }
            }
        }
    }

    // MARK: Receiving a lock

    private mutating func decideOnLock(at position: Int, in index: Int) {
        let held = channels[index].received.locks[position]
        let (transfer, previous) = (held.transfer, channels[index].partner)
        guard let hop = transfer.route.firstIndex(of: account) else {
            return refuse(position, in: index, .invalidRoute)
        }
        let next: Address? = transfer.route.dropFirst(hop + 1).first
        let expiration = next == nil ? held.lock.expiration : held.lock.expiration.moved(backBy: margin)
        guard facts.now.advanced(by: settings.contracts.timeout).hasReached(held.lock.expiration) else {
            // After settlement the sender could take the lock back. But it may only have seen a later block.
            if held.isOverdue { refuse(position, in: index, .expiresTooLate) }
            return
        }
        if facts.now.advanced(by: 2 * margin).hasReached(expiration) {
            return refuse(position, in: index, .expiresTooSoon)
        }
        if let obstacle = obstacle(toPassing: held.lock.amount, from: previous, to: next) {
            return refuse(position, in: index, obstacle)
        }
        if next == nil,
            let objection = ChannelInvoice.objection(to: transfer.payment, amount: held.lock.amount, in: &journal)
        {
            return refuse(position, in: index, objection)
        }
        store(index)
        guard let next, let onward = self.index(with: next) else {
            channels[index].received.locks[position].state = .requested
            return send(.secretRequest(payment: transfer.payment, held.lock), to: transfer.initiator)
        }
        guard channels[onward].sent.position(of: held.lock.secrethash) == nil else {
            return refuse(position, in: index, .duplicateLock)
        }
        guard misbehavior != .disappear else { return hasDisappeared = true }
        let lock = HashLock(
            amount: settings.fee.forwarded(of: held.lock.amount), expiration: expiration,
            secrethash: held.lock.secrethash)
        commit(
            .lock(
                LockedTransfer(
                    payment: transfer.payment, lock: lock, initiator: transfer.initiator, route: transfer.route)),
            in: onward)
        channels[onward].sent.locks[channels[onward].sent.locks.count - 1].counterpart = channels[index].id
        channels[index].received.locks[position].counterpart = channels[onward].id
        channels[index].received.locks[position].state = .forwarded
    }

    /// Why the node would not take a lock, or forward it if there is a next hop.
    private func obstacle(toPassing amount: UInt256, from previous: Address, to next: Address?) -> FailureReason? {
        guard isCurrent else { return .chainUnavailable }
        guard let incoming = index(with: previous), isOpenOnChain(incoming), channels[incoming].closure == .none else {
            return .incomingChannelNotOpen
        }
        if channels[incoming].hasLostLog { return .logLost }
        guard let next else { return nil }
        guard settings.role == .hub else { return .notAHub }
        guard next != previous else { return .invalidRoute }
        let forwarded = settings.fee.forwarded(of: min(amount, ChannelLimits.amountMax))
        guard !forwarded.isZero else { return .amountTooLow }
        if let obstacle = obstacle(toSending: forwarded, to: next, needsLock: true) { return obstacle }
        let source = channels[incoming].id
        let used: Int = index(with: next).map { channels[$0].sent.locks.count { $0.counterpart == source } } ?? 0
        return used < ChannelLimits.locksPerNeighborMax ? nil : .quotaReached
    }

    private mutating func refuse(_ position: Int, in index: Int, _ reason: FailureReason) {
        channels[index].received.locks[position].state = .refused
        channels[index].received.locks[position].refusal = reason
        store(index)
        if reason == .quotaReached { report(.quotaReached, peer: channels[index].partner) }
        sendRefusal(of: channels[index].received.locks[position], to: channels[index].partner)
    }

    private mutating func sendRefusal(of held: HeldLock, to previous: Address) {
        let message = ChannelMessage.lockRefused(secrethash: held.lock.secrethash, held.refusal ?? .invalidRoute)
        send(message, to: previous)
        if held.transfer.initiator != previous { send(message, to: held.transfer.initiator) }
    }

    mutating func answer(_ probe: RouteProbe, from peer: Address) {
        var reason: FailureReason?
        if probe.secrethash == .zero {
            reason = obstacle(toPassing: probe.amount, from: probe.previous, to: probe.next == .zero ? nil : probe.next)
            if reason == nil, probe.next == .zero {
                reason = ChannelInvoice.objection(to: probe.payment, amount: probe.amount, in: &journal)
            }
        } else {
            let side = index(with: probe.previous).map { channels[$0].received }
            let held = side.flatMap { side in side.position(of: probe.secrethash).map { side.locks[$0] } }
            reason = held.map(\.refusal) ?? .transferNotReceived
        }
        send(
            reason.map { .probeRefused(payment: probe.payment, round: probe.round, $0) }
                ?? .probeAccepted(payment: probe.payment, round: probe.round), to: peer)
    }

    // MARK: Being paid

    /// The target takes the secret only if it is sure to be able to claim the lock. If it registered the secret too late
    /// for itself, the hubs could still claim theirs, and the payer would have paid for nothing.
    mutating func receive(secret: Hash32, of payment: UInt64, from peer: Address) throws(MessageRejection) {
        let secrethash = HashLock.secrethash(of: secret)
        for index in channels.indices {
            guard let position = channels[index].received.position(of: secrethash),
                case let held = channels[index].received.locks[position], held.transfer.initiator == peer,
                held.state == .requested || held.state == .credited
            else { continue }
            // Another payer was faster. This lock expires unclaimed.
            if held.secret == nil,
                ChannelInvoice.objection(to: held.transfer.payment, amount: held.lock.amount, in: &journal) != nil
            {
                throw .unexpected
            }
            let isSafe =
                isCurrent && isOpenOnChain(index) && channels[index].acceptsUpdates
                && !facts.now.advanced(by: margin).hasReached(held.lock.expiration)
            if isSafe { learn(secret, at: position, in: index) }
            if channels[index].received.locks[position].state == .credited {
                send(.secretConfirmation(payment: payment, secrethash: secrethash), to: peer)
            }
            return
        }
        throw .unknownLock
    }

    private mutating func learn(_ secret: Hash32, at position: Int, in index: Int) {
        let held = channels[index].received.locks[position]
        if held.secret == nil {
            channels[index].received.locks[position].secret = secret
            channels[index].received.locks[position].age = 0
            store(index)
        }
        collect(held, secret: secret, in: index)
        if held.state == .requested {
            channels[index].received.locks[position].state = .credited
            store(index)
        }
    }

    /// A received lock is paid, or certain to be. Calling this again for the same lock does nothing.
    private mutating func collect(_ held: HeldLock, secret: Hash32, in index: Int) {
        if held.state == .requested {
            credit(held.transfer.payment, amount: held.lock.amount, from: held.transfer.initiator)
        }
        guard let onward = held.counterpart.flatMap(self.index(of:)),
            let position = channels[onward].sent.position(of: held.lock.secrethash),
            case let outgoing = channels[onward].sent.locks[position], outgoing.counterpart == channels[index].id,
            outgoing.secret == nil
        else { return }
        journal.report(
            ChannelEvent(
                kind: .paymentForwarded, peer: channels[onward].partner, amount: outgoing.lock.amount,
                fee: held.lock.amount.reduced(by: outgoing.lock.amount), payment: held.transfer.payment))
        owe(at: position, in: onward, secret: secret)
    }

    private mutating func credit(_ payment: UInt64, amount: UInt256, from payer: Address) {
        ChannelInvoice.markPaid(payment, amount: amount, by: payer, in: &journal)
        journal.report(ChannelEvent(kind: .paymentReceived, peer: payer, amount: amount, payment: payment))
    }

    // MARK: Resolving a sent lock

    /// From now on the lock must be paid, at once if the channel is usable.
    mutating func owe(at position: Int, in index: Int, secret: Hash32) {
        channels[index].sent.locks[position].secret = secret
        store(index)
        resolveSentLock(at: position, in: index)
    }

    /// The partner has refused a lock.
    mutating func noteRefusal(of secrethash: Hash32, from peer: Address) {
        guard let index = index(with: peer), let position = channels[index].sent.position(of: secrethash) else {
            return
        }
        channels[index].sent.locks[position].state = .refused
        resolveSentLock(at: position, in: index)
    }

    private mutating func resolveSentLock(at position: Int, in index: Int) {
        guard obstacleToSigning(in: index) == nil else { return }
        let held = channels[index].sent.locks[position]
        if let secret = held.secret {
            guard misbehavior != .withholdSecret else {
                // The cheater keeps the money if the secret was not registered in time.
                if facts.hasExpired(held.lock) { commit(.expire(secrethash: held.lock.secrethash), in: index) }
                return
            }
            commit(.unlock(payment: held.transfer.payment, secret: secret), in: index)
        } else if held.state == .refused || (facts.hasExpired(held.lock) && !awaitsIncoming(held, in: index)) {
            commit(.expire(secrethash: held.lock.secrethash), in: index)
        }
    }

    /// Whether the hub may still be paid for a lock that it has forwarded.
    private func awaitsIncoming(_ outgoing: HeldLock, in index: Int) -> Bool {
        guard let side = outgoing.counterpart.flatMap(self.index(of:)).map({ channels[$0].received }),
            let incoming = side.position(of: outgoing.lock.secrethash).map({ side.locks[$0] })
        else { return false }
        return incoming.counterpart == channels[index].id && !facts.hasExpired(incoming.lock)
    }

    // MARK: Time

    /// Acts on what the chain says about the received locks.
    mutating func reviewReceivedLocks(in index: Int) {
        for position in channels[index].received.locks.indices {
            let held = channels[index].received.locks[position]
            if held.state == .open, channels[index].acceptsUpdates { decideOnLock(at: position, in: index) }
            if isReleasable(held), channels[index].acceptsUpdates { refuse(position, in: index, .expiresTooLate) }
            guard held.state != .open, held.state != .refused, let secret = facts.claimingSecret(of: held.lock) else {
                continue
            }
            learn(secret, at: position, in: index)
        }
    }

    /// A lock from a discarded future is given up, from the target backwards, unless its secret is known.
    private func isReleasable(_ held: HeldLock) -> Bool {
        guard held.state == .requested || held.state == .forwarded,
            facts.isDiscarded(held.lock.expiration, margin: margin),
            !held.hasSecret, facts.secrets[held.lock.secrethash] == .absent
        else { return false }
        guard let onward = held.counterpart.flatMap(index(of:)) else { return true }
        return channels[onward].sent.position(of: held.lock.secrethash) == nil
            && channels[onward].unacknowledgedCount == 0
    }

    /// Whether the node gives up a received lock from a discarded future, which a settled channel holds in escrow.
    func waives(_ lock: HashLock, in index: Int) -> Bool {
        guard facts.isDiscarded(lock.expiration, margin: margin),
            let held = channels[index].received.locks.first(where: { $0.lock == lock })
        else { return false }
        if held.state == .open || held.state == .refused || isReleasable(held) { return true }
        // A forwarded lock stays in the log of a channel that has been paid out, but nobody can claim it there.
        let onward: ChannelFacts? = held.counterpart.flatMap { facts.channels[$0] }
        return onward?.isFinished == true && !held.hasSecret && facts.secrets[lock.secrethash] == .absent
    }

    /// Pays or removes the sent locks that are due. Call it after `reviewReceivedLocks` for all channels.
    mutating func reviewSentLocks(in index: Int) {
        for position in channels[index].sent.locks.indices.reversed() {
            let held = channels[index].sent.locks[position]
            if held.secret == nil, let secret = facts.claimingSecret(of: held.lock) {
                owe(at: position, in: index, secret: secret)
            } else {
                resolveSentLock(at: position, in: index)
            }
        }
    }

    /// Repeats the requests and refusals that have had no effect.
    mutating func retryLocks(in index: Int) {
        for position in channels[index].received.locks.indices {
            channels[index].received.locks[position].age += 1
            let held = channels[index].received.locks[position]
            guard held.isOverdue, channels[index].acceptsUpdates else { continue }
            if held.state == .refused { sendRefusal(of: held, to: channels[index].partner) }
            if held.state == .requested, held.secret == nil, !facts.now.hasReached(held.lock.expiration) {
                send(.secretRequest(payment: held.transfer.payment, held.lock), to: held.transfer.initiator)
            }
        }
    }
}
