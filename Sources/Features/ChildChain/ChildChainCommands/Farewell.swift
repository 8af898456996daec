import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import ChildChainService
import Commands
import Configuration
import Crypto
package import Launcher
import NativeCalls
import Primitives
import Waiting

extension NetworkFolder {
    /// Brings home what people have on this chain and on those below it, as far as their keys are here, and what their
    /// councils have at stake. It stops the nodes of the chains that it closes.
    ///
    /// - Parameter isParentDeleted: Whether the parent chain is deleted together with this one.
    /// - Throws: Where that cannot be done now.
    package func goHome(isParentDeleted: Bool = false, _ report: @Sendable (String) -> Void) async throws {
        for (name, child) in children { try await child.goHome(isParentDeleted: true) { report("\(name): \($0)") } }
        let network = try LocalNetwork(self)
        guard let farewell = try await Farewell(network, isParentDeleted: isParentDeleted) else { return }
        let ancestors = try await farewell.ancestors()
        if try await !farewell.isComplete() { try await farewell.withdrawEverything(report) }
        // Also if an earlier attempt has closed this chain, and was then refused by its parent.
        if let warning = try await farewell.lostTokenWarning() { report(warning) }
        try await recordDeletion(of: network.record.chainID, below: ancestors)
    }
}

/// The end of a chain below another one.
struct Farewell {
    private let network: LocalNetwork
    private let parent: ChainClient
    /// One node of the chain: a ranger still answers where the council has lied.
    private let child: ChainClient
    private let node: NodeRecord
    private let isParentDeleted: Bool
    /// Of the funded accounts, and of all that may have something.
    private let payers, keys: [AccountKey]

    private static let patience = Duration.seconds(60)
    private static let interval = Duration.milliseconds(100)
    /// Accounts that `load` may have used.
    private static let loadAccountsMax: UInt32 = 1_000

    /// Nil where no parent has anything of the chain.
    init?(_ network: LocalNetwork, isParentDeleted: Bool) async throws {
        payers = try network.developmentKeys()
        guard !payers.isEmpty, let parent = try await network.parentClient(),
            try await parent.registration(of: network.record.chainID) != nil
        else { return nil }
        (self.network, self.parent, self.isParentDeleted) = (network, parent, isParentDeleted)
        node = network.reachableNodes.last ?? network.record.nodes[0]
        child = ChainClient([RPCAddress(node.rpc)], chainID: network.record.chainID)
        let wallet = HDWallet(network.record.mnemonic)
        // Who makes blocks has tips.
        let others =
            (0..<UInt32(network.record.nodes.count)).map { Provision.rewardAccountsFrom + $0 }
            + Array(DevelopmentWallet.serviceAccounts)
            + Array(Provision.loadFeePayerAccounts.lowerBound..<Provision.loadAccountsFrom + Self.loadAccountsMax)
        let found = try await together(others) { index throws(TestnetError) in
            try Provision.account(index, of: wallet)
        }
        keys = payers + network.relayers.map(\.key) + found
    }

    /// Whether an earlier try has closed the chain, or forced exits have emptied it.
    func isComplete() async throws -> Bool {
        guard try await parent.registration(of: child.chainID)?.bond == 0, try await held().isZero else { return false }
        guard try await !hasFrozenAncestor(), try await parent.rewardsAway(on: child.chainID).isZero else {
            return false
        }
        return try await parent.tokensAway(on: child.chainID).isEmpty
    }

    func withdrawEverything(_ report: @Sendable (String) -> Void) async throws {
        try await requireSoundAncestors()
        if try await hasFrozenAncestor() {
            report("withdrawing all funds from chain \(child.chainID), whose ancestor is frozen")
            return report(try await leaveWithAncestor())
        }
        let isFrozen = try await parent.registration(of: child.chainID)?.isFrozen == true
        if !isFrozen {
            try await requireNoTokens()
            try await requireNoRewardsInContracts()
        }
        let hasTokens = isFrozen ? try await !parent.tokensAway(on: child.chainID).isEmpty : false
        if try await !held().isZero || hasTokens {
            report("withdrawing all KLAY\(hasTokens ? " and tokens" : "") from chain \(child.chainID)")
            try await bringHome()
        }
        try await requireNoTokens()
        let remainder = try await unownedRemainder()
        // It must commit to nothing more.
        _ = try await network.down()
        report(try await close(leaving: remainder.amount) + remainder.remark)
        guard let token = try network.genesis().rules.rewardToken else { return }
        if try await !parent.rewardsAway(on: child.chainID).isZero {
            do { try await withdrawRewards() } catch {
                _ = try await network.down()
                throw error
            }
        }
        // The withdrawal then helps only if the parent's deletion is refused.
        guard !isParentDeleted else { return }
        let rest: UInt256 = try await parent.rewardsAway(on: child.chainID)
        report(
            rest.isZero
                ? "all reward tokens were withdrawn to the parent chain"
                : "the reward tokens were withdrawn to the parent chain, except "
                    + "\(RewardToken.formatted(rest, symbol: token.symbol)) in a bridge or at an address without an owner"
        )
    }

    /// A reward token originates on the parent, and ends with it. Below a frozen chain, the forced exit has said so.
    func lostTokenWarning() async throws -> String? {
        guard isParentDeleted, let token = try network.genesis().rules.rewardToken, try await !hasFrozenAncestor()
        else { return nil }
        return
            "warning: the reward token \(token.symbol) of chain \(child.chainID) will be lost, because it originates "
            + "on chain \(parent.chainID), which is also being deleted"
    }

    /// A forced exit would pay them to a contract's payee or to nobody, while its users can still take them out now.
    private func requireNoRewardsInContracts() async throws {
        guard let rewards = RewardContracts(of: try network.genesis().rules) else { return }
        try requireRunningNode()
        let holders: [Address] = try await child.contracts(holding: rewards)
        guard let first = holders.first else { return }
        throw TestnetError.operation(
            "reward tokens are still in \(holders.count.counted("contract")) on chain \(child.chainID)",
            reason: "their owners must take them out first, beginning with \(first.checksummed)")
    }

    private func requireRunningNode() throws(TestnetError) {
        guard network.runningNodes.isEmpty else { return }
        let nodes: [NodeRecord] = network.record.nodes
        throw .operation("none of its nodes \(network.absence(of: nodes))", reason: network.remedy(for: nodes))
    }

    /// Every block mints more, so the balances are settled only once the chain is closed. One node then proves them.
    private func withdrawRewards() async throws {
        let (height, executable): (Height, String) = try (
            await parent.checkpointHeight(of: child.chainID), ThisProgram.path()
        )
        _ = try await network.start(node, executable: executable)
        if try await child.height() < height {
            // It was stopped before it had the block of the last checkpoint.
            for other in network.record.nodes { _ = try await network.start(other, executable: executable) }
            try await wait("\(node.name) lacks block \(height)") { () throws(ChainError) in
                try await child.height() >= height
            }
        }
        try await leave(by: ForcedExit(parent: parent, child: child))
        _ = try await network.down()
    }

    /// From the root to the parent.
    func ancestors() async throws -> [ChainClient] { try await parent.withAncestors() }

    /// What the parent keeps for people on the chain, in peb.
    func held() async throws -> UInt256 { try await parent.messageCounts(with: child.chainID).held }

    func hasFrozenAncestor() async throws -> Bool { try await ancestors().firstFrozenChain() != nil }

    /// A recovery would discard the withdrawals. A frozen ancestor is not recovered, and its parent pays instead.
    func requireSoundAncestors() async throws {
        let ancestors = try await parent.withAncestors()
        let frozen = try await ancestors.firstFrozenChain()
        for ancestor in ancestors.prefix(while: { $0.chainID != frozen }) {
            try await ChainClient.requireSoundChain(at: ancestor.addresses)
        }
    }

    func requireNoTokens() async throws {
        let id = network.record.chainID
        if let token = try await parent.tokensAway(on: id).first?.token {
            throw TestnetError.operation(
                "tokens of \(token) are still on chain \(id)",
                reason: "their owners must withdraw them through the bridge first")
        }
    }

    /// What the parent still holds for the chain. Throws if any of that is somebody's.
    private func unownedRemainder() async throws -> EscrowRemainder {
        let counts = try await parent.messageCounts(with: child.chainID)
        let remainder = try remainder(of: counts.held)
        guard !counts.held.isZero else { return remainder }
        if try await parent.registration(of: child.chainID)?.isFrozen == true {
            try await remainder.requireNoFundedChildren(at: parent.checkpointHeight(of: child.chainID))
        } else {
            try await remainder.requireUnowned(
                after: keys, withdrewTo: parent.chainID, counts: (counts.sent, counts.received))
        }
        guard try await parent.genesis().rules.hasTreeRules else {
            throw remainder.refusal(
                "it was burned, and a parent without the chainTree amendment then keeps the council's stake")
        }
        return remainder
    }

    private func remainder(of amount: UInt256) throws -> EscrowRemainder {
        EscrowRemainder(child: child, amount: amount, deletedChains: try network.folder.deletedChainIDs())
    }

    /// Accounts whose keys the launcher has, with KLAY on the chain.
    private func accounts(at block: BlockID = .latest) async throws -> [AccountKey] {
        try await zip(keys, child.balances(of: keys.map(\.address), at: block)).filter { !$1.isZero }.map(\.0)
    }

    /// Returns once all of it has arrived.
    func bringHome() async throws {
        try requireRunningNode()
        var trouble = "balances on the child chain keep changing"
        let end = ContinuousClock.now + Self.patience
        while true {
            guard try await parent.registration(of: network.record.chainID)?.isFrozen != true else {
                return try await leave(by: ForcedExit(parent: parent, child: child))
            }
            // Before the balances: a deposit that arrives between the two reads must show in one of them.
            let sent = try await parent.messageCounts(with: child.chainID).sent
            let isOnItsWay = try await sent > child.messageCounts(with: parent.chainID).received
            let rest = try await together(accounts()) {
                key throws(TestnetError) -> Result<Bool, ChainError> in
                do throws(ChainError) { return .success(try await sendHome(key)) } catch { return .failure(error) }
            }
            if !isOnItsWay, rest.allSatisfy({ (try? $0.get()) == false }) { break }
            // Somebody may be spending it in the meantime, or the parent is about to freeze the chain.
            for case .failure(let error) in rest { trouble = error.description }
            guard ContinuousClock.now < end else {
                if isOnItsWay { trouble = "deposits from the parent chain are still in transit" }
                throw TestnetError.operation("could not send the withdrawals", reason: trouble + startAdvice)
            }
            guard await Poll(every: Self.interval).next() else { throw TestnetError.waitGivenUp }
        }
        let sent = try await child.messageCounts(with: parent.chainID).sent
        var isFrozen = false
        try await wait("the withdrawals have not arrived on the parent chain", advice: startAdvice) {
            () throws(ChainError) in
            isFrozen = try await parent.registration(of: child.chainID)?.isFrozen == true
            return try await parent.messageCounts(with: child.chainID).received >= sent || isFrozen
        }
        if isFrozen { try await leave(by: ForcedExit(parent: parent, child: child)) }
    }

    /// Names the stopped nodes, one of which may be the relayer.
    private var startAdvice: String {
        let stopped: [String] = network.record.nodes.filter { [.stopped, .paused].contains(network.presence(of: $0)) }
            .map(\.name)
        return stopped.isEmpty ? "" : ". Start \(stopped.enumeration) with \(network.command("up"))"
    }

    /// - Returns: Whether there was anything to send.
    private func sendHome(_ key: AccountKey) async throws(ChainError) -> Bool {
        let amount = try await child.withdrawable(by: key)
        guard !amount.isZero else { return false }
        try await child.send(.transfer(amount, to: key.address, on: parent.chainID), from: key, fees: .minimal)
        return true
    }

    /// Several pay for gas, for the calls of one come one after the other.
    private func leave(by exit: ForcedExit) async throws {
        let accounts = try await accounts(at: .height(exit.height))
        try await exit.settleMessages(paidBy: payers[0])
        let results = try await together(Array(payers.enumerated())) { (index, payer) throws(TestnetError) in
            let own = accounts.enumerated().filter { $0.offset % payers.count == index }.map(\.element.address)
            return try await onChain { () throws(ChainError) in try await exit.withdrawBalances(of: own, paidBy: payer)
            }
        }
        var result = try await exit.withdrawRest(paidBy: payers[0])
        for other in results { result += other }
        try result.requireNoFailures()
    }

    /// Withdraws everything to the parent of the frozen ancestor. The nodes keep running, because another attempt
    /// needs their proofs if the ancestor's own withdrawal fails.
    ///
    /// - Returns: What has come of it.
    func leaveWithAncestor() async throws -> String {
        let exit = try await ForcedExit(parent: parent, child: child)
        try await leave(by: exit)
        let remainder = try remainder(of: await exit.held())
        try await remainder.requireNoFundedChildren(at: exit.height)
        // The relayers have accounts on the parent too, and their keys are about to be deleted.
        let (ancestors, relayers) = (try await parent.withAncestors(), network.relayers.map(\.key))
        try await ForcedExit(parent: ancestors[ancestors.count - 2], child: parent)
            .withdraw(relayers.map(\.address), paidBy: payers[0]).requireNoFailures()
        for key in relayers { try await RelayerAccounts.sweep(key, to: payers[0].address, on: exit.payer) }
        let warning: String = try await exit.rewardWarning().map { "; \($0)" } ?? ""
        return "all funds were withdrawn to chain \(exit.payer.chainID), including any stake that the council had left"
            + remainder.remark + warning
    }

    /// Takes what the council had at stake, and what its relay has left.
    ///
    /// - Returns: What has come of it.
    func close(leaving remainder: UInt256) async throws -> String {
        let id = network.record.chainID
        let bond = try await parent.registration(of: id)?.bond ?? 0
        let data = remainder.isZero ? RegistryCall.close(id) : RegistryABI.forceClose.data((id, remainder))
        try await wait("its last checkpoint is not finalized") { () throws(ChainError) in
            try await RelayerAccounts(of: network, parent: parent, owner: payers[0]).waiveEndorsements()
            let last = try await parent.checkpointHeight(of: id, at: .pending)
            guard try await parent.finalizedHeight(of: id) == last else { return false }
            do throws(ChainError) {
                try await parent.send(.registry(data), from: payers[0])
                return true
            } catch {
                // A commitment was still on its way when the nodes ended.
                guard try await parent.checkpointHeight(of: id, at: .pending) > last else { throw error }
                return false
            }
        }
        for (_, key) in network.relayers { try await RelayerAccounts.sweep(key, to: payers[0].address, on: parent) }
        return bond.isZero
            ? "all KLAY was withdrawn to the parent chain; the council had no stake left there"
            : "all KLAY was withdrawn to the parent chain, including the council's stake of \(bond.formattedKLAY)"
    }

    private func wait(_ failure: String, advice: String = "", until condition: () async throws(ChainError) -> Bool)
        async throws
    {
        var notice = WaitNotice(parent)
        try await parent.mining(every: Self.interval) {
            try await network.wait(
                within: Self.patience, every: Self.interval, orSay: failure,
                "timed out after \(Self.patience.text)\(advice)"
            ) { () throws(TestnetError) in
                await notice.reportIfDue()
                return try await onChain(condition)
            }
        }
    }
}
