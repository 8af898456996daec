public import Primitives

/// The accounts whose transactions a ranger has seen left out of blocks with room, and by which proposers (faults.md).
///
/// Gossip can be late or lost, so the first omission only makes an account watched. The ranger then delivers its next
/// transaction to each validator itself, and an omission counts if the proposer had confirmed that in time.
public struct CensorshipWatch: Sendable {
    public static let accountsMax: Int = 32
    /// A proposer is reported after so many omissions without including a transaction of the account in between.
    public static let omissionsMin: Int = 3
    /// How long before its proposal a validator must have had a transaction.
    public static let margin: Duration = .milliseconds(100)
    /// An unconfirmed delivery is repeated after this time.
    static let deliveryTimeout: Duration = .seconds(5)

    /// For how many blocks after the latest omission a report stands.
    public static func reportBlocks(validators: Int) -> Height { Height(max(32, 3 * validators)) }

    public struct Omission: Sendable {
        public let account: Address
        public let transaction: Hash32
        let waited: Duration
        /// Whether the proposer had confirmed it in time.
        let isConfirmed: Bool

        public init(of transaction: Hash32, from account: Address, waited: Duration, isConfirmed: Bool) {
            (self.account, self.transaction, self.waited, self.isConfirmed) = (
                account, transaction, waited, isConfirmed
            )
        }
    }

    private struct Delivery: Sendable {
        let transaction: Hash32
        let token: Hash32
        /// A validator that has reconnected may have lost its pool.
        let connection: UInt64
        let sentAt: Duration
        var confirmedAt: Duration?
    }

    private struct Account: Sendable {
        let address: Address
        var lastOmitted: Height
        // Both by validator.
        var deliveries: [Address: Delivery] = [:]
        var omissions: [Address: ConductObservation] = [:]
    }

    private var watched: [Account] = []

    public init() {}

    public var accounts: [Address] { watched.map(\.address) }

    private func index(of account: Address) -> Int? { watched.firstIndex { $0.address == account } }

    /// Returns the token that the validator must echo, or nil if there is nothing to deliver.
    public mutating func beginDelivery(
        of transaction: Hash32, from account: Address, to validator: Address, over connection: UInt64, at now: Duration,
        token: () -> Hash32
    ) -> Hash32? {
        guard let index = index(of: account) else { return nil }
        if let old = watched[index].deliveries[validator], old.transaction == transaction, old.connection == connection,
            old.confirmedAt != nil || now - old.sentAt < Self.deliveryTimeout
        {
            return nil
        }
        let delivery: Delivery = .init(transaction: transaction, token: token(), connection: connection, sentAt: now)
        watched[index].deliveries[validator] = delivery
        return delivery.token
    }

    /// Returns whether the token is that of a delivery.
    public mutating func confirm(_ token: Hash32, by validator: Address, at now: Duration) -> Bool {
        guard let index = watched.firstIndex(where: { $0.deliveries[validator]?.token == token }) else { return false }
        if watched[index].deliveries[validator]?.confirmedAt == nil {
            watched[index].deliveries[validator]?.confirmedAt = now
        }
        return true
    }

    /// Whether the validator had the transaction in time. The delivery is used up, so that each omission needs its own.
    public mutating func takeConfirmation(
        of transaction: Hash32, from account: Address, by validator: Address, over connection: UInt64?,
        before proposal: Duration
    ) -> Bool {
        guard let index = index(of: account), let delivery = watched[index].deliveries.removeValue(forKey: validator),
            let time = delivery.confirmedAt
        else { return false }
        return delivery.transaction == transaction && delivery.connection == connection
            && time + Self.margin <= proposal
    }

    /// The transaction was valid at the end of the proposer's block, and fitted into it.
    public mutating func add(_ omission: Omission, by proposer: Address, at height: Height) {
        if index(of: omission.account) == nil {
            if watched.count == Self.accountsMax {
                guard let spare = watched.firstIndex(where: \.omissions.isEmpty) else { return }
                watched.remove(at: spare)
            }
            watched.append(Account(address: omission.account, lastOmitted: height))
        }
        guard let index = index(of: omission.account) else { return }
        watched[index].lastOmitted = height
        guard omission.isConfirmed else { return }
        var seen: ConductObservation = watched[index].omissions[proposer] ?? .init(.censorship)
        seen.count(height)
        (seen.account, seen.transaction) = (omission.account, omission.transaction)
        seen.waitedMilliseconds = max(seen.waitedMilliseconds ?? 0, UInt64(clamping: omission.waited.milliseconds))
        watched[index].omissions[proposer] = seen
    }

    /// Clears the proposer of censoring the block's senders, and forgets what is too old.
    public mutating func sealed(_ height: Height, by proposer: Address?, senders: [Address], validators: Int) {
        for index in watched.indices {
            let isIncluded: Bool = senders.contains(watched[index].address)
            watched[index].omissions = watched[index].omissions.filter {
                !(isIncluded && $0.key == proposer) && height - $0.value.last < RecentSeals.heightsMax
            }
        }
        watched.removeAll {
            $0.omissions.isEmpty && height - $0.lastOmitted > Self.reportBlocks(validators: validators)
        }
    }

    func observations(of validator: Address, head: Height, validators: Int) -> [ConductObservation] {
        watched.compactMap { $0.omissions[validator] }.filter {
            $0.blocks >= Self.omissionsMin && $0.last + Self.reportBlocks(validators: validators) >= head
        }
    }
}
