import Chain
package import ChainAccess
package import ChainClient
import ChildChainAgents
import ChildChainContracts
import ChildChainService
package import Crypto
package import Primitives

/// Withdraws from a frozen chain or from one of its descendants. The frozen chain's parent pays out what it holds, as
/// of the last good checkpoint.
package struct ForcedExit: Sendable {
    /// The chain that pays, and on which the caller pays for gas.
    let payer: ChainClient
    private let child: ChainClient
    private let source: Source

    private enum Source {
        /// - Parameter header: Of the last good checkpoint.
        case frozen(header: Header, ChainLineage<ChainClient>, LineageGenesis)
        case descendant(DescendantExit)
        /// The chain was registered after the last good checkpoint of its frozen ancestor.
        case unregistered
    }

    /// Polls until the last good checkpoint is final: a minute in all.
    private static let pollsMax = 240
    private static let pollInterval = Duration.milliseconds(250)
    /// Messages in one call, of which each may call a contract.
    private static let returnedMessagesMax = 50

    /// Waits until the last good checkpoint is final.
    ///
    /// - Throws: If the chains are not parent and child, or neither the child nor an ancestor is frozen.
    package init(parent: ChainClient, child: ChainClient) async throws(ChainError) {
        let lineage = ChainLineage(ancestors: try await parent.withAncestors(), child: child)
        let (genesis, chains) = (try await LineageGenesis(of: lineage), lineage.ancestors + [child])
        let frozen = try await chains.firstFrozenChain()
        guard let index = chains.firstIndex(where: { $0.chainID == frozen }) else {
            throw .failed(
                "cannot force an exit from chain \(child.chainID)",
                reason: "it is not frozen. Withdraw with a cross-chain message instead")
        }
        (payer, self.child) = (chains[index - 1], child)
        let header = try await chains[index].header(at: Self.lastGoodHeight(of: chains[index].chainID, on: payer))
        guard index < chains.count - 1 else {
            source = .frozen(header: header, lineage, genesis)
            return
        }
        guard try await payer.genesis().rules.hasTreeRules else {
            throw .failed(
                "cannot withdraw KLAY from chain \(child.chainID)",
                reason: "its ancestor, chain \(chains[index].chainID), is frozen, and chain \(payer.chainID) has the "
                    + "rules of an older version, without exits from descendants")
        }
        source =
            try await DescendantExit(paidOn: payer, Array(chains[index...]), frozen: header)
            .map { .descendant($0) } ?? .unregistered
    }

    private static func lastGoodHeight(of id: UInt64, on parent: ChainClient) async throws(ChainError) -> Height {
        let height = try await parent.checkpointHeight(of: id)
        var notice = WaitNotice(parent)
        for _ in 0..<pollsMax {
            guard try await parent.finalizedHeight(of: id) < height else { return height }
            await notice.reportIfDue()
            await pause(pollInterval)
        }
        throw .failed(
            "the last good checkpoint of chain \(id), block \(height), is not final",
            reason: "it needs its challenge period, and the endorsement of a running ranger if the chain has any")
    }

    /// The child's block whose balances are paid.
    var height: Height {
        switch source {
        case .frozen(let header, _, _): header.number
        case .descendant(let exit): exit.height
        case .unregistered: 0
        }
    }

    /// The peb that the child's users have yet to withdraw.
    func held() async throws(ChainError) -> UInt256 {
        switch source {
        case .frozen: try await payer.messageCounts(with: child.chainID).held
        case .descendant(let exit): try await exit.held()
        case .unregistered: 0
        }
    }

    /// Settles the messages in transit, and withdraws the balances of `accounts`.
    ///
    /// - Returns: A line for each account that was paid, and for the messages.
    /// - Throws: If the child's node no longer has the block.
    package func withdraw(_ accounts: [Address], paidBy key: AccountKey) async throws(ChainError) -> [String] {
        try await settleMessages(paidBy: key) + withdrawBalances(of: accounts, paidBy: key)
    }

    func withdrawBalances(of accounts: [Address], paidBy key: AccountKey) async throws(ChainError) -> [String] {
        var lines: [String?] = []
        for account in accounts {
            switch source {
            case .frozen(let header, _, _): lines.append(try await withdraw(account, after: header, paidBy: key))
            case .descendant(let exit): lines.append(try await exit.withdraw(account, paidBy: key))
            case .unregistered: break
            }
        }
        return lines.compactMap(\.self)
    }

    private func settleMessages(paidBy key: AccountKey) async throws(ChainError) -> [String] {
        switch source {
        case .frozen(let header, let lineage, let genesis):
            // A withdrawal whose call fails is answered by a message, which then has to be returned.
            try await deliverWithdrawals(lineage, genesis, paidBy: key) + returnMessages(after: header, paidBy: key)
        case .descendant(let exit): try await exit.settle(paidBy: key)
        case .unregistered: []
        }
    }

    private func withdraw(
        _ account: Address, after header: Header, paidBy key: AccountKey
    ) async throws(ChainError) -> String? {
        let (id, slot) = (child.chainID, MailboxCall.slot(of: account, leaving: child.chainID))
        let balance = try await child.balance(of: account, at: .height(header.number))
        guard !balance.isZero, try await payer.storage(of: SystemAddress.mailbox, [slot], at: .latest)[0].isZero else {
            return nil
        }
        let witness = try await child.witness(of: account, [], at: header.number)
        try await payer.send(.mailbox(MailboxCall.leave(id, account, header: header.rlp, witness: witness)), from: key)
        return "withdrew \(balance.formattedKLAY) of \(account) from chain \(id) to chain \(payer.chainID)"
    }

    private func deliverWithdrawals(
        _ lineage: ChainLineage<ChainClient>, _ genesis: LineageGenesis, paidBy key: AccountKey
    ) async throws(ChainError) -> [String] {
        let first = try await payer.messageCounts(with: child.chainID).received
        var (last, losses) = (first, 0)
        while let call = try await lineage.nextWithdrawals(genesis) {
            do throws(ChainError) { try await payer.send(call, from: key) } catch {
                // A relayer of the frozen chain may be delivering the same messages.
                losses += 1
                guard !error.isUnavailable, losses < Self.pollsMax, !Task.isCancelled else { throw error }
                await pause(Self.pollInterval)
            }
            last = try await payer.messageCounts(with: child.chainID).received
        }
        return last > first ? ["delivered \((last - first).counted("message")) from before the freeze"] : []
    }

    private func returnMessages(after header: Header, paidBy key: AccountKey) async throws(ChainError) -> [String] {
        let (id, height) = (child.chainID, header.number)
        let received = try await child.messageCounts(with: payer.chainID, at: .height(height)).received
        let returned = try await payer.storage(of: SystemAddress.mailbox, [Lane(to: id).takenBackSlot], at: .latest)[0]
        var first = max(received, returned.truncatedToUInt64) + 1
        let witness = try await child.witness(
            of: SystemAddress.mailbox, [Lane(to: payer.chainID).receivedSlot], at: height)
        let head = try await payer.height()
        let sent = try await payer.messageCounts(with: id, at: .height(head)).sent
        var lines: [String] = []
        while first <= sent {
            let messages = try await payer.messages(
                to: id, from: first, countMax: Self.returnedMessagesMax, through: head)
            guard !messages.isEmpty else { break }
            try await payer.send(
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
