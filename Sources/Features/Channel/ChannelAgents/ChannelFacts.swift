package import OffChain
package import Primitives

/// What the chain says about one channel.
package struct ChannelFacts: Hashable, Sendable {
    package enum State: Sendable {
        case open, closed, settled
    }

    package struct Side: Hashable, Sendable {
        package let account: Address
        package var deposit: UInt256 = 0
        package var withdrawn: UInt256 = 0
        /// Of this participant's balance proof that was submitted.
        package var nonce: UInt64 = 0
        /// After settlement: what the contract still holds for the locks that this participant has sent.
        package var escrow: UInt256 = 0
        /// Everything that the contract has paid to this participant.
        package var payout: UInt256 = 0
    }

    package var state = State.open
    package var first, second: Side
    package var closer: Address?
    /// The first moment at which a closed channel can be settled.
    package var settleableAt = ChainInstant(block: 0, second: 0)

    /// - Precondition: `account` is a participant.
    package subscript(account: Address) -> Side {
        get { account == first.account ? first : second }
        set { if account == first.account { first = newValue } else { second = newValue } }
    }

    package func partner(of account: Address) -> Address? {
        account == first.account ? second.account : account == second.account ? first.account : nil
    }
}

/// What a channel node knows of the chain, all as of one block.
package struct ChainFacts: Sendable {
    package enum Registration: Hashable, Sendable {
        case absent
        case present(secret: Hash32, at: ChainInstant)
    }

    package var now = ChainInstant(block: 0, second: 0)
    /// How many of the contracts exist, in the order of their deployment.
    package var deployedCount = 0
    /// Whether a barrier waits for the node, after which the chain's clock may jump.
    package var mayJump: Bool = false
    /// All channels that are not settled, and the node's own settled ones.
    package var channels: [ChannelID: ChannelFacts] = [:]
    /// For the locks that the node held when the block was read.
    var secrets: [Hash32: Registration] = [:]
    /// The node's KLAY, and its wrapped KLAY outside channels.
    package var balance: UInt256 = 0
    package var wrapped: UInt256 = 0
    var canPayGas: Bool = true
    /// How many one transaction can register.
    var secretsPerCall: Int = ChannelLimits.locksMax

    /// Nodes sign nothing that outlasts the settlement timeout, so a deadline beyond twice that is from a future that a
    /// rollback has discarded. Waiting for it could take years.
    func isDiscarded(_ deadline: ChainInstant, margin: UInt64) -> Bool {
        !now.advanced(by: 2 * ChannelContracts.marginsPerTimeout * margin).hasReached(deadline)
    }

    /// The secret, if it was registered before the lock expired.
    func claimingSecret(of lock: HashLock) -> Hash32? {
        guard case .present(let secret, let moment) = secrets[lock.secrethash] else { return nil }
        return moment.hasReached(lock.expiration) ? nil : secret
    }

    /// Whether it is certain that nobody can claim the lock.
    func hasExpired(_ lock: HashLock) -> Bool {
        now.hasReached(lock.expiration) && secrets[lock.secrethash] != nil && claimingSecret(of: lock) == nil
    }

    /// Whether a secret must be registered now.
    ///
    /// - Parameter isOverdue: Whether the lock would normally have been paid by now. One clock is then reason enough.
    func needsRegistration(_ known: KnownSecret, margin: UInt64, isOverdue: Bool) -> Bool {
        let soon = now.advanced(by: margin)
        guard
            soon.hasReached(known.expiration) || isDiscarded(known.expiration, margin: margin)
                || ((isOverdue || mayJump) && soon.hasPartlyReached(known.expiration))
        else {
            return false
        }
        return isRegistrable(known)
    }

    func isRegistrable(_ known: KnownSecret) -> Bool {
        if case .present = secrets[HashLock.secrethash(of: known.secret)] { return false }
        return !now.hasReached(known.expiration)
    }
}
