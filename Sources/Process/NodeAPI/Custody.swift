package import ChainAccess
package import Primitives

/// The part of a chain's state that backs money elsewhere, such as in payment channels or on a child chain.
///
/// A rollback takes the holders of that money along. `anvil_loadState` cannot, so it must leave this state alone.
package struct Custody: Sendable {
    /// For messages, such as "the Plasma nodes".
    package let holders: String
    /// The logs by which money enters or leaves. Their contracts, the accounts in their topics, and all other contracts
    /// that log in the same transaction belong to the custody.
    package let transfers: [LogQuery]

    package init(of holders: String, transfers: [LogQuery]) { (self.holders, self.transfers) = (holders, transfers) }

    package var contracts: [Address] { transfers.compactMap(\.contract) }
}
