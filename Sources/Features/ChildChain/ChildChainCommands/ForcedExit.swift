import Chain
package import ChainAccess
package import ChainClient
import ChildChainAgents
import ChildChainContracts
import ChildChainService
package import Crypto
package import Primitives

/// Withdraws from a frozen child chain: the parent pays out what it holds, as of the last valid checkpoint.
package struct ForcedExit: Sendable {
    private let parent, child: ChainClient

    /// Polls until the last valid checkpoint is final: a minute in all.
    private static let pollsMax = 240
    private static let pollInterval = Duration.milliseconds(250)
    /// Messages in one call, of which each may call a contract.
    private static let returnedMessagesMax = 50

    /// - Throws: If the chains are not parent and child.
    package init(parent: ChainClient, child: ChainClient) async throws(ChainError) {
        _ = try await LineageGenesis(of: ChainLineage(ancestors: parent.withAncestors(), child: child))
        (self.parent, self.child) = (parent, child)
    }

    /// Withdraws the balances of `accounts`, and returns the undelivered messages to their senders.
    ///
    /// - Returns: A line for each account that was paid, and for the returned messages.
    /// - Throws: If the child is not frozen, or its node no longer has the block.
    package func withdraw(_ accounts: [Address], paidBy key: AccountKey) async throws(ChainError) -> [String] {
        let id = child.chainID
        guard try await parent.registration(of: id)?.isFrozen == true else {
            throw .failed(
                "cannot force an exit from chain \(id)",
                reason: "it is not frozen. Withdraw with a cross-chain message instead")
        }
        let height = try await parent.checkpointHeight(of: id)
        var notice = WaitNotice(parent)
        for _ in 0..<Self.pollsMax {
            guard try await parent.finalizedHeight(of: id) < height else { break }
            await notice.reportIfDue()
            await pause(Self.pollInterval)
        }
        // The genesis has no seals, and nobody has anything there.
        let header =
            height == 0
            ? try await child.genesis().block().header : try await child.sealedBlock(at: height).block.header
        var lines = try await returnMessages(after: header, paidBy: key)
        let exits = try await parent.storage(
            of: SystemAddress.mailbox, accounts.map { MailboxCall.slot(of: $0, leaving: id) }, at: .latest)
        for (account, hasExited) in zip(accounts, exits) {
            let balance = try await child.balance(of: account, at: .height(height))
            guard !balance.isZero, hasExited.isZero else { continue }
            let witness = try await child.witness(of: account, [], at: height)
            try await parent.send(
                .mailbox(MailboxCall.leave(id, account, header: header.rlp, witness: witness)), from: key)
            lines.append("withdrew \(balance.formattedKLAY) of \(account) from chain \(id) to chain \(parent.chainID)")
        }
        return lines
    }

    private func returnMessages(after header: Header, paidBy key: AccountKey) async throws(ChainError) -> [String] {
        let (id, height) = (child.chainID, header.number)
        let received = try await child.messageCounts(with: parent.chainID, at: .height(height)).received
        let returned = try await parent.storage(of: SystemAddress.mailbox, [Lane(to: id).takenBackSlot], at: .latest)[0]
        var first = max(received, returned.truncatedToUInt64) + 1
        let witness = try await child.witness(
            of: SystemAddress.mailbox, [Lane(to: parent.chainID).receivedSlot], at: height)
        let head = try await parent.height()
        let sent = try await parent.messageCounts(with: id, at: .height(head)).sent
        var lines: [String] = []
        while first <= sent {
            let messages = try await parent.messages(
                to: id, from: first, countMax: Self.returnedMessagesMax, through: head)
            guard !messages.isEmpty else { break }
            try await parent.send(
                .mailbox(MailboxCall.takeBack(messages, from: id, header: header.rlp, witness: witness)), from: key)
            lines.append(
                messages.count == 1
                    ? "returned message \(first) to its sender"
                    : "returned messages \(first) to \(first + UInt64(messages.count) - 1) to their senders")
            first += UInt64(messages.count)
        }
        return lines
    }
}
