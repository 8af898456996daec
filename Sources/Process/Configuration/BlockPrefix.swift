package import Chain
package import Primitives

/// The start of one of the origin's blocks, which a fork of its parent executes again as its own first block.
package struct BlockPrefix: Hashable, Sendable {
    /// One transaction of that block.
    package struct Entry: Hashable, Sendable {
        /// The origin's transaction, or an unsigned copy of it.
        package let transaction: Transaction
        /// Its hash on the origin.
        package let original: Hash32
        /// Its status on the origin. Nil if that is not known, as before Byzantium.
        package var succeeded: Bool?
        /// On the origin. Nil if a cache of an earlier release lacks it.
        package var gasUsed: Gas?

        /// Whether it is the copy of an OP Stack deposit.
        package var isDeposit: Bool { transaction.depositMint != nil }

        package init(_ transaction: Transaction, original: Hash32) {
            (self.transaction, self.original) = (transaction, original)
        }
    }

    /// A node that finds this file beside the genesis at its start mines nothing before the replay.
    package static let markerName: String = "awaiting-replay"

    package var entries: [Entry] = []
    /// They give the block the origin's header fields.
    package var changes: [Override.Change] = []
    /// Whether the user accepts that fees, and so balances, differ from the origin's.
    package var allowsGasDifference: Bool = false

    package init() {}

    package var transactions: [Transaction] { entries.map(\.transaction) }

    /// Later blocks would inherit the origin's coinbase and gas limit. These changes give them the fork's own.
    package static func undoing(_ changes: [Override.Change], on genesis: Genesis) -> [Override.Change] {
        changes.compactMap { undoing($0, on: genesis) }.filter { !changes.contains($0) }
    }

    /// Nil unless later blocks inherit the header field that `change` sets.
    package static func undoing(_ change: Override.Change, on genesis: Genesis) -> Override.Change? {
        switch change {
        case .coinbase: genesis.council.members.first.map { .coinbase($0.rewardAddress) }
        case .gasLimit: .gasLimit(genesis.gasLimit)
        default: nil
        }
    }
}
