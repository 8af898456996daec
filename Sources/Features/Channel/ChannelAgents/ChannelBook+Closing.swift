import OffChain
import Primitives

// Withdrawals and closing, which both participants sign if they can.
extension ChannelBook {
    private func signature(of withdrawal: ChannelWithdrawal, for participant: Address, in index: Int) -> Bytes {
        RaidenFormat.sign(
            withdrawal.message(for: participant, in: channels[index].id, settings.format), with: settings.key)
    }

    private func requirePartnersSignature(
        of withdrawal: ChannelWithdrawal, for participant: Address, in index: Int
    ) throws(MessageRejection) {
        let message = withdrawal.message(for: participant, in: channels[index].id, settings.format)
        let signature = participant == account ? withdrawal.partnerSignature : withdrawal.participantSignature
        guard RaidenFormat.signer(of: message, signature: signature) == channels[index].partner else {
            throw .wrongSignature
        }
    }

    /// The partner accepts this, even if it is some blocks behind.
    private var withdrawalExpiration: ChainInstant { facts.now.advanced(by: settings.contracts.timeout / 2) }

    private func requireSignable(_ withdrawal: ChannelWithdrawal, in index: Int) throws(MessageRejection) {
        guard obstacleToSigning(in: index) == nil else { throw .channelNotOpen }
        guard facts.now.advanced(by: settings.contracts.timeout).hasReached(withdrawal.expiration),
            !facts.now.hasReached(withdrawal.expiration)
        else { throw .invalidExpiration }
    }

    // MARK: Withdrawals

    /// Whether the node's own withdrawal waits for the partner or for the chain.
    package func isWithdrawing(from index: Int) -> Bool {
        guard let withdrawal = channels[index].sent.withdrawal, let chain = onChain(index) else { return false }
        return withdrawal.total > chain[account].withdrawn && chain.state == .open && !channels[index].hasSettlement
    }

    private func isPaid(_ withdrawal: ChannelWithdrawal, to participant: Address, in index: Int) -> Bool {
        !channels[index].hasSettlement && withdrawal.total <= onChain(index)?[participant].withdrawn ?? 0
    }

    /// The partner's unpaid withdrawal, if its deadline is from a discarded future. The contract accepts its signatures
    /// until then, so the node submits it instead of trusting the partner not to.
    func strandedWithdrawal(in index: Int) -> ChannelWithdrawal? {
        guard let withdrawal = channels[index].received.withdrawal, !channels[index].hasSettlement,
            hasAllDeposits(index),
            facts.isDiscarded(withdrawal.expiration, margin: margin),
            !isPaid(withdrawal, to: channels[index].partner, in: index)
        else { return nil }
        return withdrawal
    }

    mutating func requestWithdrawal(of amount: UInt256, from index: Int) throws(ChannelRefusal) {
        guard channels[index].closure == .none, let chain = onChain(index) else { throw .channelNotOpen }
        switch obstacleToSigning(in: index) {
        case nil: break
        case .logLost: throw .logLost
        case .nextHopUnreachable: throw .partnerUnreachable
        default: throw .channelNotOpen
        }
        guard !isWithdrawing(from: index) else { throw .withdrawalPending }
        guard amount <= spendable(in: index) else { throw .insufficientFunds(available: spendable(in: index)) }
        var withdrawal = ChannelWithdrawal(total: chain[account].withdrawn + amount, expiration: withdrawalExpiration)
        withdrawal.participantSignature = signature(of: withdrawal, for: account, in: index)
        channels[index].sent.withdrawal = withdrawal
        store(index)
        retryAgreements(in: index)
    }

    mutating func receive(
        _ withdrawal: ChannelWithdrawal, for participant: Address, in index: Int
    ) throws(MessageRejection) {
        let channel = channels[index]
        guard !channel.hasSettlement, participant == account || participant == channel.partner else {
            throw .unexpected
        }
        try requirePartnersSignature(of: withdrawal, for: participant, in: index)
        if participant == account {
            guard channel.sent.withdrawal?.hasTerms(of: withdrawal) == true else { throw .unexpected }
            channels[index].sent.withdrawal?.partnerSignature = withdrawal.partnerSignature
            return store(index, isUrgent: false)
        }
        if channel.received.withdrawal?.hasTerms(of: withdrawal) != true {
            try requireSignable(withdrawal, in: index)
            guard withdrawal.total <= entitlement(in: index, ofPartner: true) else { throw .insufficientBalance }
            // Only the latest withdrawal is remembered, so it must reserve at least as much, for at least as long.
            if let earlier = channel.received.withdrawal, !facts.now.hasReached(earlier.expiration) {
                guard withdrawal.total > earlier.total,
                    withdrawal.expiration.hasReached(earlier.expiration) || isPaid(earlier, to: participant, in: index)
                else {
                    throw .withdrawalPending
                }
            }
            var signed = withdrawal
            signed.partnerSignature = signature(of: withdrawal, for: participant, in: index)
            channels[index].received.withdrawal = signed
            store(index)
        }
        if let confirmed = channels[index].received.withdrawal {
            send(.withdrawal(channel.id, participant: participant, confirmed), to: channel.partner)
        }
    }

    // MARK: Closing

    mutating func requestClosing(_ index: Int, force: Bool) throws(ChannelRefusal) {
        let channel = channels[index]
        guard let chain = onChain(index) else { throw .channelNotOpen }
        guard chain.state == .open else { return }
        guard force || isLinked(channel.partner) else { throw .partnerUnreachable }
        if force {
            setClosure(.forced, of: index)
            if !hasAllDeposits(index) { setClosure(.abandoned, of: index) }
        } else if channel.hasLostLog {
            // If the partner closes, this node and its watchtower can still submit the newest proof that either has.
            channels[index].session.wantsPartnerToClose = true
            retryAgreements(in: index)
        } else if channel.closure == .none {
            setClosure(.draining, of: index)
            advanceClosing(of: index)
        }
    }

    mutating func setClosure(_ closure: PaymentChannel.Closure, of index: Int) {
        guard closure != channels[index].closure else { return }
        channels[index].closure = closure
        channels[index].session.closingSince = now
        store(index)
    }

    /// Whether the partner has had enough time for its part in the current stage of closing.
    func hasWaitedForPartner(in index: Int) -> Bool {
        channels[index].session.closingSince.map { now - $0 >= ChannelLimits.responseTimeout } ?? false
    }

    /// The totals of a cooperative settlement: the node's and the partner's. Nil unless the channel is at rest.
    private func finalTotals(of index: Int) -> (own: UInt256, partner: UInt256)? {
        guard channels[index].isIdle, hasAllDeposits(index), obstacleToSigning(in: index) == nil else { return nil }
        return (entitlement(in: index, ofPartner: false), entitlement(in: index, ofPartner: true))
    }

    /// Drops what has expired, and proposes a settlement once a draining channel is at rest.
    mutating func advanceClosing(of index: Int) {
        // An unpaid withdrawal is forgotten, because its amount may be spent before a rollback makes it valid again.
        if let withdrawal = channels[index].sent.withdrawal, !isPaid(withdrawal, to: account, in: index),
            facts.now.hasReached(withdrawal.expiration)
                || !withdrawal.isComplete && facts.isDiscarded(withdrawal.expiration, margin: margin)
        {
            (channels[index].sent.withdrawal, channels[index].hasSettlement) = (nil, false)
            store(index)
        }
        if let withdrawal = strandedWithdrawal(in: index), withdrawal.total > entitlement(in: index, ofPartner: true) {
            channels[index].received.withdrawal = nil
            store(index)
        }
        guard channels[index].closure != .none else { return }
        // After a restart or a rollback, the wait begins when the channel can be closed again.
        if channels[index].session.closingSince == nil || (channels[index].closure.isFinal && !isReadyToClose(index)) {
            channels[index].session.closingSince = now
        }
        guard channels[index].closure == .draining else { return }
        if let totals = finalTotals(of: index), !isWithdrawing(from: index) {
            agree(
                own: ChannelWithdrawal(total: totals.own, expiration: withdrawalExpiration),
                partners: ChannelWithdrawal(total: totals.partner, expiration: withdrawalExpiration), in: index)
            channels[index].session.submitsSettlement = true
        } else if hasWaitedForPartner(in: index) {
            setClosure(.final, of: index)
        }
    }

    /// Closing without these would cost a partner that is offline, or one whose payments a rollback has left uncovered.
    func isReadyToClose(_ index: Int) -> Bool {
        isOpenOnChain(index) && hasAllDeposits(index)
            && (isLinked(channels[index].partner) || channels[index].closure == .wasForced)
    }

    /// Signs both withdrawals. The balances are final from then on.
    private mutating func agree(own: ChannelWithdrawal, partners: ChannelWithdrawal, in index: Int) {
        var (own, partners) = (own, partners)
        own.participantSignature = signature(of: own, for: account, in: index)
        partners.partnerSignature = signature(of: partners, for: channels[index].partner, in: index)
        (channels[index].sent.withdrawal, channels[index].received.withdrawal) = (own, partners)
        channels[index].hasSettlement = true
        setClosure(.final, of: index)
        sendSettlement(of: index)
    }

    private mutating func sendSettlement(of index: Int) {
        let channel = channels[index]
        guard let own = channel.sent.withdrawal, let partners = channel.received.withdrawal else { return }
        send(.settlement(channel.id, ofSender: own, ofReceiver: partners), to: channel.partner)
    }

    mutating func receiveSettlement(
        own: ChannelWithdrawal, partners: ChannelWithdrawal, in index: Int
    ) throws(MessageRejection) {
        let channel = channels[index]
        try requirePartnersSignature(of: own, for: account, in: index)
        try requirePartnersSignature(of: partners, for: channel.partner, in: index)
        guard channel.hasSettlement else {
            try requireSignable(own, in: index)
            guard let totals = finalTotals(of: index), totals == (own.total, partners.total),
                own.expiration == partners.expiration
            else { throw .balancesDiffer }
            return agree(own: own, partners: partners, in: index)
        }
        guard channel.sent.withdrawal?.hasTerms(of: own) == true,
            channel.received.withdrawal?.hasTerms(of: partners) == true
        else { throw .balancesDiffer }
        channels[index].sent.withdrawal?.partnerSignature = own.partnerSignature
        channels[index].received.withdrawal?.participantSignature = partners.participantSignature
        store(index, isUrgent: false)
        if !own.isComplete { sendSettlement(of: index) }
    }

    /// Repeats the requests that the partner has not signed yet.
    mutating func retryAgreements(in index: Int) {
        let channel = channels[index]
        guard isOpenOnChain(index) else { return }
        if channel.session.wantsPartnerToClose { send(.closeRequest(channel.id), to: channel.partner) }
        guard let withdrawal = channel.sent.withdrawal, !withdrawal.isComplete, !channel.hasLostLog else { return }
        guard !channel.hasSettlement else { return sendSettlement(of: index) }
        send(.withdrawal(channel.id, participant: account, withdrawal), to: channel.partner)
    }
}
