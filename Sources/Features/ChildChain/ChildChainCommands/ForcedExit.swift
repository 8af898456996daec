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
    /// Nil if the chain was registered after the last good checkpoint of its frozen ancestor.
    private let line: ExitLine?
    private let lineage: ChainLineage<ChainClient>
    private let genesis: LineageGenesis

    /// Polls until the last good checkpoint is final: a minute in all.
    private static let lossesMax = 240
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
        (payer, self.child, self.lineage, self.genesis) = (chains[index - 1], child, lineage, genesis)
        let header = try await chains[index].header(at: Self.lastGoodHeight(of: chains[index].chainID, on: payer))
        let hasTreeRules = try await chains[index - 1].genesis().rules.hasTreeRules
        guard hasTreeRules || index == chains.count - 1 else {
            throw .failed(
                "cannot withdraw KLAY from chain \(child.chainID)",
                reason: "its ancestor, chain \(chains[index].chainID), is frozen, and chain \(payer.chainID) has the "
                    + "rules of an older version, without exits from descendants")
        }
        line = try await ExitLine(paidOn: chains[index - 1], Array(chains[index...]), frozen: header)
    }

    private static func lastGoodHeight(of id: UInt64, on parent: ChainClient) async throws(ChainError) -> Height {
        let height = try await parent.checkpointHeight(of: id)
        if try await parent.waitForBlocks(
            atMost: ChainClient.inclusionTimeout,
            until: { () throws(ChainError) in try await parent.finalizedHeight(of: id) >= height })
        {
            return height
        }
        throw .failed(
            "the last good checkpoint of chain \(id), block \(height), is not final",
            reason: "it needs its challenge period, and the endorsement of a running ranger if the chain has any")
    }

    /// The child's block whose balances are paid.
    var height: Height { line?.chains.last?.header.number ?? 0 }

    /// Says that the child's reward token cannot be paid, if only a frozen ancestor could issue it.
    func rewardWarning() async throws(ChainError) -> String? {
        let rules: ChainRules = try await child.genesis().rules
        guard let token = rules.rewardToken, let parent = rules.parent?.parentID, parent != payer.chainID else {
            return nil
        }
        return "the reward token \(token.symbol) of chain \(child.chainID) cannot be withdrawn, because it originates "
            + "on chain \(parent), which is frozen or below a frozen chain"
    }

    /// The peb that the child's users have yet to withdraw.
    func held() async throws(ChainError) -> UInt256 { try await line?.held() ?? 0 }

    /// Settles the messages in transit, and withdraws the KLAY and the bridged tokens of `accounts`.
    ///
    /// - Throws: If the child's node no longer has the block.
    package func withdraw(_ accounts: [Address], paidBy key: AccountKey) async throws(ChainError) -> ExitResult {
        var result = ExitResult(lines: try await settleMessages(paidBy: key))
        result += try await withdrawBalances(of: accounts, paidBy: key)
        result += try await withdrawOtherFunds(where: accounts.contains, paidBy: key)
        return result
    }

    func withdrawBalances(of accounts: [Address], paidBy key: AccountKey) async throws(ChainError) -> ExitResult {
        var result = ExitResult()
        guard let line else { return result }
        for account in accounts { result += try await line.withdrawBalance(of: account, paidBy: key) }
        return result
    }

    /// Withdraws everybody's tokens and KLAY, except what the chain holds for its children.
    func withdrawRest(paidBy key: AccountKey) async throws(ChainError) -> ExitResult {
        var result = try await withdrawOtherFunds(where: { _ in true }, paidBy: key)
        guard try await !held().isZero else { return result }
        let accounts = try await child.holders(at: .height(height)).map(\.account)
        result += try await withdrawBalances(of: accounts.filter { !$0.holdsFundsOfChildren }, paidBy: key)
        return result
    }

    /// Tokens, and the KLAY that contracts had in transit.
    private func withdrawOtherFunds(
        where isWanted: (Address) -> Bool, paidBy key: AccountKey
    ) async throws(ChainError) -> ExitResult {
        guard let line else { return ExitResult() }
        var result = try await line.refundContracts(where: isWanted, paidBy: key)
        for exit in try await TokenExit.all(on: line) {
            result += try await exit.withdraw(where: isWanted, paidBy: key)
        }
        return result
    }

    @discardableResult
    func settleMessages(paidBy key: AccountKey) async throws(ChainError) -> [String] {
        guard let line else { return [] }
        guard line.last == 0 else { return try await line.settleDescendant(paidBy: key) }
        // A withdrawal whose call fails is answered by a message, which then has to be returned.
        return try await deliverWithdrawals(paidBy: key) + returnMessages(on: line, paidBy: key)
    }

    private func deliverWithdrawals(paidBy key: AccountKey) async throws(ChainError) -> [String] {
        let first = try await payer.messageCounts(with: child.chainID).received
        var (last, losses, changes) = (first, 0, ChainSubscription(payer))
        while let call = try await lineage.nextWithdrawals(genesis) {
            do throws(ChainError) { try await payer.send(call, from: key) } catch {
                // A relayer of the frozen chain may be delivering the same messages.
                losses += 1
                guard !error.isUnavailable, losses < Self.lossesMax, !Task.isCancelled else { throw error }
                await changes.next()
            }
            last = try await payer.messageCounts(with: child.chainID).received
        }
        return last > first ? ["delivered \((last - first).counted("message")) from before the freeze"] : []
    }

    /// The callback of a returned message, and the most that its bytes cost.
    private static let returnedMessageGas: Gas = 1_000_000

    private func returnMessages(on line: ExitLine, paidBy key: AccountKey) async throws(ChainError) -> [String] {
        var start = ExitProver(line)
        let returned = try await start.progress(of: .deposits)
        try await start.received(toParent: false)
        var rest = try await line.messagesInTransit(toParent: false).drop { UInt256($0.number) <= returned }
        var lines: [String] = []
        while let first = rest.first?.number {
            let room: Int = try await payer.head().capacity(
                gasEach: Self.returnedMessageGas, countMax: Self.returnedMessagesMax)
            var messages = rest.prefix(room).map(\.message)
            var prover = start
            for message in messages where message.answers > 0 { try await prover.words([], of: message.to, on: 0) }
            let data = MailboxCall.takeBack(
                messages, from: line.id, header: line.headers[0], witness: prover.proof.witness)
            try await payer.send(.mailbox(data), from: key)
            // The mailbox stops early if the callbacks have read much.
            let last: UInt64 = try await start.progress(of: .deposits).truncatedToUInt64
            messages = Array(messages.prefix(Int(max(first, last) - first) + 1))
            lines.append(
                messages.count == 1
                    ? "returned message \(first) to its sender"
                    : "returned messages \(first) to \(first + UInt64(messages.count) - 1) to their senders")
            rest = rest.dropFirst(messages.count)
        }
        return lines
    }
}
