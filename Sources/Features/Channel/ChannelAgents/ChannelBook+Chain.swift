package import ChainAccess
package import OffChain
package import Primitives

package enum ChannelPurpose: Hashable, Sendable {
    case deploy(Int)
    case fund(ChannelID), withdraw(ChannelID), close(ChannelID), answer(ChannelID), settle(ChannelID)
    case unlock(ChannelID, sender: Address)
    case register, unwrap
}

package typealias DueCall = ScheduledCall<ChannelPurpose>

// Keeping the channels in step with the chain.
extension ChannelBook {
    /// - Parameter hasLostLog: Whether the channels that the node does not know may have had payments.
    mutating func observe(_ new: ChainFacts, hasLostLog: Bool) {
        let (old, isFirst) = (facts, !hasReadChain)
        replaceFacts(by: new)
        if new.channels != old.channels { adoptChannels(hasLostLog: hasLostLog) }
        for index in channels.indices {
            let (before, after) = (old.channels[channels[index].id], onChain(index))
            if let after, after != before { follow(after, in: index) }
            if !isFirst, after != before { reportChange(from: before, to: after, partner: channels[index].partner) }
            for held in channels[index].received.locks where held.state != .refused {
                guard new.claimingSecret(of: held.lock) != nil, old.claimingSecret(of: held.lock) == nil else {
                    continue
                }
                report(.secretRegistered, peer: channels[index].partner, amount: held.lock.amount)
            }
        }
    }

    private mutating func adoptChannels(hasLostLog: Bool) {
        for (id, chain) in facts.channels.sorted(by: { $0.key < $1.key }) where index(of: id) == nil {
            guard let partner = chain.partner(of: account), channels.count < ChannelLimits.channelsMax else { continue }
            let index = add(PaymentChannel(id: id, partner: partner))
            if hasLostLog, chain.state != .settled { markLogLost(in: index) }
        }
    }

    private mutating func follow(_ chain: ChannelFacts, in index: Int) {
        let channel = channels[index]
        let deposits = (chain[account].deposit, chain[channel.partner].deposit)
        if deposits.0 > channel.sent.deposit || deposits.1 > channel.received.deposit {
            channels[index].sent.deposit = max(deposits.0, channel.sent.deposit)
            channels[index].received.deposit = max(deposits.1, channel.received.deposit)
            store(index)
        }
        if chain[account].nonce > channel.sent.proof.nonce { markLogLost(in: index) }
        if chain.state != .open, !channel.closure.isFinal {
            setClosure([.forced, .abandoned].contains(channel.closure) ? .wasForced : .final, of: index)
        }
        if chain.state != .settled, !channel.session.isSynced { sendSync(in: index) }
    }

    private mutating func reportChange(from before: ChannelFacts?, to after: ChannelFacts?, partner: Address) {
        let deposits: [UInt256] = [before, after].map { $0.map { $0.first.deposit + $0.second.deposit } ?? 0 }
        guard let after, deposits[1] >= deposits[0], before?.state ?? .open == .open || after.state != .open else {
            return report(.channelRolledBack, peer: partner)
        }
        let (own, earlier) = (after[account], before?[account] ?? ChannelFacts.Side(account: account))
        if before == nil { report(.channelOpened, peer: partner) }
        if own.deposit > earlier.deposit { report(.deposited, peer: partner, amount: own.deposit - earlier.deposit) }
        if own.withdrawn > earlier.withdrawn, after.state != .settled {
            report(.withdrawn, peer: partner, amount: own.withdrawn - earlier.withdrawn)
        }
        if after.closer != nil, before?.closer == nil { report(.channelClosed, peer: partner) }
        if after.closer == partner, after[partner].nonce > before?[partner].nonce ?? 0 {
            report(.closeAnswered, peer: partner)
        }
        if after.isFinished, before?.isFinished != true { report(.channelSettled, peer: partner, amount: own.payout) }
    }

    /// The locks whose secrets the node must look up.
    var heldLocks: [HashLock] {
        channels.indices.filter { onChain($0)?.isFinished != true || hasRecentLocks($0) }.flatMap { index in
            (channels[index].sent.locks + channels[index].received.locks).map(\.lock)
        } + escrowedLocks
    }

    /// A payment may still depend on the locks of a channel that has been paid out.
    private func hasRecentLocks(_ index: Int) -> Bool {
        let horizon = facts.now.moved(backBy: settings.contracts.timeout)
        return (channels[index].sent.locks + channels[index].received.locks).contains {
            !horizon.hasReached($0.lock.expiration)
        }
    }

    // MARK: Transactions

    /// The secrets that must be registered: those of locks that are about to expire, or whose channel is being closed.
    var secretsToRegister: [Hash32] {
        channels.indices.filter { onChain($0)?.isFinished != true }.flatMap { index in
            channels[index].received.locks.compactMap { held in
                guard let known = held.known else { return nil }
                let isDue =
                    channels[index].acceptsUpdates
                    ? facts.needsRegistration(known, margin: margin, isOverdue: held.isOverdue)
                    : facts.isRegistrable(known)
                return isDue ? known.secret : nil
            }
        }
    }

    mutating func dueCalls() -> [DueCall] {
        escrowedLocks = []
        return channels.indices.flatMap { index -> [DueCall] in
            guard let chain = onChain(index) else { return isNextToOpen(index) ? [funding(index, deposited: 0)] : [] }
            return switch chain.state {
            case .open: [dueCall(whileOpen: index, chain)].compactMap { $0 }
            case .closed: [answer(in: index, chain) ?? settlement(of: index, chain)].compactMap { $0 }
            case .settled: [true, false].compactMap { unlocking(index, chain, isSent: $0) }
            }
        }
    }

    /// A pair has one channel at a time, so after a rollback its channels are opened and settled again in their order.
    private func isNextToOpen(_ index: Int) -> Bool {
        let channel = channels[index]
        let previous = ChannelID(between: account, and: channel.partner, sequence: channel.id.sequence - 1)
        return channel.id.sequence == 1 || facts.channels[previous]?.state == .settled
    }

    private func funding(_ index: Int, deposited: UInt256) -> DueCall {
        let (channel, contracts) = (channels[index], settings.contracts)
        let call = ContractCall(
            ChannelABI.fundChannel, (contracts.network, channel.id.number, channel.partner, channel.dueDeposit),
            to: contracts.token, value: channel.dueDeposit - deposited)
        return DueCall(purpose: .fund(channel.id), call: call)
    }

    private func dueCall(whileOpen index: Int, _ chain: ChannelFacts) -> DueCall? {
        let (channel, network) = (channels[index], settings.contracts.network)
        if chain[account].deposit < channel.dueDeposit { return funding(index, deposited: chain[account].deposit) }
        let settlement = channel.hasSettlement ? channel.completeSettlement : nil
        if let (own, partners) = settlement, hasAllDeposits(index),
            own.total + partners.total == chain.first.deposit + chain.second.deposit
        {
            guard channel.session.submitsSettlement || hasWaitedForPartner(in: index) else { return nil }
            let inputs = (channel.id.number, WithdrawInput(account, own), WithdrawInput(channel.partner, partners))
            return DueCall(
                purpose: .close(channel.id), call: ContractCall(ChannelABI.cooperativeSettle, inputs, to: network))
        }
        if channel.closure == .abandoned || (channel.closure == .forced && hasAllDeposits(index))
            || (channel.closure.isFinal && !channel.hasLostLog && isReadyToClose(index)
                && hasWaitedForPartner(in: index))
        {
            return DueCall(purpose: .close(channel.id), call: closing(index, with: channel.received.proof))
        }
        if let stranded = strandedWithdrawal(in: index), stranded.total <= entitlement(in: index, ofPartner: true) {
            let inputs = (channel.id.number, WithdrawInput(channel.partner, stranded))
            return DueCall(purpose: .withdraw(channel.id), call: ContractCall(ChannelABI.withdraw, inputs, to: network))
        }
        guard isWithdrawing(from: index), let withdrawal = channel.sent.withdrawal, withdrawal.isComplete,
            hasAllDeposits(index)
        else { return nil }
        let inputs = (channel.id.number, WithdrawInput(account, withdrawal))
        return DueCall(purpose: .withdraw(channel.id), call: ContractCall(ChannelABI.withdraw, inputs, to: network))
    }

    package func closing(_ index: Int, with proof: BalanceProof) -> ContractCall {
        let channel = channels[index]
        let signature = RaidenFormat.sign(
            proof.submission(as: .balanceProof, in: channel.id, settings.format), with: settings.key)
        let inputs = ChannelABI.submission(
            of: proof, signedBy: channel.partner, for: account, in: channel.id, countersignature: signature)
        return ContractCall(ChannelABI.closeChannel, inputs, to: settings.contracts.network)
    }

    func countersignature(in index: Int) -> Bytes {
        let channel = channels[index]
        return RaidenFormat.sign(
            channel.received.proof.submission(as: .update, in: channel.id, settings.format), with: settings.key)
    }

    private func answer(in index: Int, _ chain: ChannelFacts) -> DueCall? {
        let channel = channels[index]
        guard chain.lacks(channel.received.proof, of: channel.partner) else { return nil }
        let inputs = ChannelABI.submission(
            of: channel.received.proof, signedBy: channel.partner, for: account, in: channel.id,
            countersignature: countersignature(in: index))
        return DueCall(
            purpose: .answer(channel.id), call: ContractCall(ChannelABI.update, inputs, to: settings.contracts.network))
    }

    private static var settlementGas: UInt64 { 300_000 }

    private mutating func settlement(of index: Int, _ chain: ChannelFacts) -> DueCall? {
        // The closer goes first, so that the two do not both pay for it.
        guard facts.now.hasReached(chain.settleableAt.advanced(by: chain.closer == account ? 0 : margin)),
            let own = submitted(in: index, chain, isSent: true)?.balance,
            let partners = submitted(in: index, chain, isSent: false)?.balance
        else { return nil }
        let sides = [(account, own), (channels[index].partner, partners)].sorted { $0.1.total < $1.1.total }
        let inputs = (
            channels[index].id.number, sides[0].0, sides[0].1.transferred, sides[0].1.locked, sides[0].1.locksroot,
            sides[1].0, sides[1].1.transferred, sides[1].1.locked, sides[1].1.locksroot
        )
        var call: DueCall = .init(
            purpose: .settle(channels[index].id),
            call: ContractCall(ChannelABI.settleChannel, inputs, to: settings.contracts.network))
        // An estimate would count a pending answer that no block may ever include.
        call.gasLimit = Self.settlementGas
        return call
    }

    private mutating func unlocking(_ index: Int, _ chain: ChannelFacts, isSent: Bool) -> DueCall? {
        let (id, partner) = (channels[index].id, channels[index].partner)
        let (sender, receiver) = isSent ? (account, partner) : (partner, account)
        guard !chain[sender].escrow.isZero, let locks = submitted(in: index, chain, isSent: isSent)?.locks else {
            return nil
        }
        escrowedLocks += locks
        // Unlocking returns every lock whose secret is not registered yet.
        let open: [HashLock] = locks.filter {
            facts.claimingSecret(of: $0) == nil && !facts.now.hasReached($0.expiration)
        }
        guard open.allSatisfy({ !isSent && waives($0, in: index) }) else { return nil }
        let inputs = (id.number, receiver, sender, locks.flatMap(\.packed))
        return DueCall(
            purpose: .unlock(id, sender: sender),
            call: ContractCall(ChannelABI.unlock, inputs, to: settings.contracts.network))
    }

    /// The contents of the balance proof that is on chain. A node that has lost its log may lack them, or the locks.
    private mutating func submitted(
        in index: Int, _ chain: ChannelFacts, isSent: Bool
    ) -> (balance: ChannelBalance, locks: [HashLock]?)? {
        let channel = channels[index]
        let (side, nonce) =
            isSent ? (channel.sent, chain[account].nonce) : (channel.received, chain[channel.partner].nonce)
        if let past = journal.history(of: channel.id, isSent: isSent, at: nonce) {
            return (ChannelBalance(transferred: past.transferred, locks: past.locks), past.locks)
        }
        return nonce == side.proof.nonce ? (side.proof.balance, nil) : nil
    }
}

extension ChannelFacts {
    /// Whether the channel is settled and the contract holds nothing of it.
    package var isFinished: Bool { state == .settled && first.escrow.isZero && second.escrow.isZero }

    /// Whether the signer has closed the channel, and this proof of its payments is newer than the one on chain.
    func lacks(_ proof: BalanceProof, of signer: Address) -> Bool {
        state == .closed && closer == signer && proof.nonce > self[signer].nonce && proof.balance.hash != .zero
    }
}

extension PaymentChannel {
    fileprivate var completeSettlement: (own: ChannelWithdrawal, partners: ChannelWithdrawal)? {
        guard let own = sent.withdrawal, let partners = received.withdrawal, own.isComplete, partners.isComplete else {
            return nil
        }
        return (own, partners)
    }
}
