import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Crypto
import Primitives

/// Decides whether the KLAY that is left in a parent's escrow belongs to anybody.
///
/// KLAY that a child burns, as fees or as a slashed stake, is never withdrawn. Its parent cannot tell it from the rest.
struct EscrowRemainder {
    let child: ChainClient
    /// In peb.
    let amount: UInt256
    /// The chains whose own remainder was found to be nobody's.
    let deletedChains: Set<UInt64>

    /// Owners that an error names.
    private static let namedMax = 3

    /// For a live chain, after `keys` have withdrawn all that they could pay the fee for.
    ///
    /// - Parameter counts: The messages that the parent had sent and received when it held `amount`.
    func requireUnowned(
        after keys: [AccountKey], withdrewTo parent: UInt64, counts: (sent: UInt64, received: UInt64)
    ) async throws(ChainError) {
        guard !amount.isZero else { return }
        let height = try await child.height()
        let own = try await child.messageCounts(with: parent, at: .height(height))
        guard (own.received, own.sent) == counts else { throw refusal("messages are in transit. Try again") }
        var owners: [String] = []
        for (account, balance) in try await child.holders(at: .height(height)) where !account.holdsFundsOfChildren {
            if let key = keys.first(where: { $0.address == account }), try await child.withdrawable(by: key).isZero {
                continue
            }
            owners.append("\(account) has \(balance.formattedKLAY)")
        }
        guard owners.isEmpty else {
            let more = owners.count > Self.namedMax ? ", and there are \(owners.count - Self.namedMax) more" : ""
            throw refusal(
                "contracts or accounts whose private keys this network does not have still own KLAY there: "
                    + owners.prefix(Self.namedMax).joined(separator: ", ") + more)
        }
        try await requireNoFundedChildren(at: height)
    }

    /// Enough for a frozen chain, after a forced exit has paid every account as of `height`.
    func requireNoFundedChildren(at height: Height) async throws(ChainError) {
        guard !amount.isZero, try await child.genesis().rules.canHaveChildren else { return }
        let block = BlockID.height(height)
        for id in try await child.read(RegistryABI.children, 0, of: SystemAddress.chainRegistry, at: block)
        where !deletedChains.contains(id) {
            let held = try await child.messageCounts(with: id, at: block).held
            guard held.isZero, try await child.registration(of: id, at: block)?.bond == 0 else {
                throw refusal("its child chain \(id) still has funds or a stake")
            }
        }
    }

    func refusal(_ reason: String) -> ChainError {
        .failed("cannot withdraw the remaining \(amount.formattedKLAY)", reason: reason)
    }

    /// The end of a sentence about what was withdrawn.
    var remark: String {
        amount.isZero
            ? ""
            : "; \(amount.formattedKLAY) stays in escrow, because the chain burned it or it is less than a withdrawal's fee"
    }
}

extension Address {
    var holdsFundsOfChildren: Bool { self == SystemAddress.mailbox || self == SystemAddress.chainRegistry }
}

extension ChainClient {
    /// The balance less the fee for sending it. There is no tip, so a chain without fees leaves nothing behind.
    func withdrawable(by key: AccountKey) async throws(ChainError) -> UInt256 {
        try await TransactionSender(key: key, fees: .minimal)
            .spendable(reserving: RelayerAccounts.transferGasMax, on: self)
    }
}
