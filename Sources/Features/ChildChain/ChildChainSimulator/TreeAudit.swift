import ABI
import Chain
import ChildChainContracts
import Crypto
import EVM
import Governance
import Primitives
import Simulator
import Validation

/// The invariants about money and messages, on the last valid block of every chain of a tree.
struct TreeAudit {
    /// From the root down. A frozen chain is as of its last good checkpoint.
    let chains: [(sight: Sight, totals: ChainTotals)]
    /// The contracts that factories may have created for each wallet.
    let vaults: [[Address]]
    let hasTokens: Bool

    /// The user who owns a wallet. The last wallet may use Klaytn's transactions, whose fees the first helps to pay.
    static func user(of wallet: Int) -> Int { wallet == SimulatedNetwork.walletCount - 1 ? 0 : wallet }

    private var links: Range<Int> { 1..<chains.count }

    /// The first invariant that does not hold.
    var violation: Oracle.Violation? {
        if let found = chains.lazy.compactMap(\.totals.violation).first ?? rootSupplyViolation { return found }
        for level in links {
            if let found = violation(ofLinkTo: level) { return found }
        }
        return links.allSatisfy(hasFollowedParent) ? userViolation ?? tokenViolation ?? rewardViolation : nil
    }

    /// Why messages are not all delivered or refunded. Nil if they are.
    var undelivered: Oracle.Violation? {
        for level in links {
            let (down, up) = (inTransit(from: level - 1, to: level), inTransit(from: level, to: level - 1))
            guard hasFollowedParent(level) else {
                return .unrecovered("chain \(id(level)) still has messages that its parent has discarded")
            }
            if down.count + up.count > 0 { return .lettersWait(down: UInt64(down.count), up: UInt64(up.count)) }
            let (parent, isFrozen): (Sight, Bool) = (
                chains[level - 1].sight, chains[level - 1].sight.isFrozen(id(level))
            )
            if isFrozen, !parent.letters(to: id(level)).held.isZero || !SimulatedBridge.route.locked(on: parent).isZero
            {
                return .unrecovered("the frozen chain \(id(level)) still has funds")
            }
            if isFrozen, rewards.contains(where: { $0.child.chainID == id(level) && !$0.isAllOnParent }) {
                return .unrecovered("the frozen chain \(id(level)) still has reward tokens")
            }
            // The parent pays the refunds that a frozen chain has not received.
            for (source, target) in [(level - 1, level)] + (isFrozen ? [] : [(level, level - 1)])
            where chains[source].totals[id(target)].refunded != chains[target].totals[id(source)].failed {
                return .messageMishandled(chain: id(source), why: "has not refunded exactly the failed messages")
            }
        }
        return nil
    }

    private func id(_ level: Int) -> UInt64 { chains[level].sight.chainID }

    /// Whether `source` has sent all that `target` has received.
    private func hasSent(_ source: Int, to target: Int) -> Bool {
        let (inbox, count) = (Lane(to: id(source)), UInt64(chains[target].totals[id(source)].opened))
        return chains[source].sight.mailboxWord(Lane(to: id(target)).slot(ofLetter: count))
            == chains[target].sight.mailboxWord(inbox.receivedHashSlot)
    }

    /// After a rollback, a child has discarded deposits for a moment. It cannot withdraw them.
    private func hasFollowedParent(_ level: Int) -> Bool { hasSent(level - 1, to: level) }

    func inTransit(from source: Int, to target: Int) -> ArraySlice<Letter> {
        let takenBack: UInt64 = chains[source].sight.mailboxWord(Lane(to: id(target)).takenBackSlot).truncatedToUInt64
        return chains[source].totals[id(target)].sent.dropFirst(
            max(chains[target].totals[id(source)].opened, Int(takenBack)))
    }

    private func inTransit(onLinkTo level: Int) -> ArraySlice<Letter> {
        inTransit(from: level - 1, to: level) + inTransit(from: level, to: level - 1)
    }

    /// The root's balances include the escrow of everything below it.
    private var rootSupplyViolation: Oracle.Violation? {
        let (root, totals) = chains[0]
        let rewards: UInt256 = root.rules.blockReward * UInt256(root.height)
        var minted: UInt256 = rewards + totals.overridden.added
        var burned: UInt256 = totals.baseFees + totals.burnedStakes + totals.overridden.removed
        if root.rules.economy != nil, let counted = root.read(RewardsABI.supply, (), of: SystemAddress.rewards) {
            // An economy offsets what cheat codes add against what the same block burns.
            (minted, burned) = (min(max(counted.1, rewards), minted), counted.2)
        }
        let expected: UInt256 = root.genesisSupply + minted - burned
        return root.supply == expected ? nil : .wrongSupply(chain: id(0), expected: expected, found: root.supply)
    }

    private func violation(ofLinkTo level: Int) -> Oracle.Violation? {
        let (parent, child) = (chains[level - 1].sight, chains[level].sight)
        let final = parent.read(RegistryABI.finalized, id(level), of: SystemAddress.chainRegistry)
        if let (height, block, _) = final, !child.isValid(block) {
            return .forgeryFinal(chain: id(level), height: height)
        }
        // A chain that is about to roll back may have anything from below.
        guard (1..<level).allSatisfy(hasFollowedParent) else { return nil }
        // Without rangers, only the challenge period stands between a discarded block and finality.
        if let (height, block, _) = final, !child.contains(block, at: height),
            parent.read(RegistryABI.rangers, id(level), of: SystemAddress.chainRegistry)?.isEmpty == false
        {
            return .discardedFinal(chain: id(level), height: height)
        }
        guard hasSent(level, to: level - 1) else {
            return .messageMishandled(chain: id(level), why: "has discarded a message that its parent has delivered")
        }
        guard hasFollowedParent(level) else { return nil }
        let burned: UInt256 = chains[level].totals.burnedStakes + chains[level].totals.baseFees
        let found = inTransit(onLinkTo: level).reduce(child.supply + burned) {
            $0 + $1.value
        }
        let escrow = chains[level - 1].totals[id(level)].exits.values.reduce(parent.letters(to: id(level)).held, +)
        return found == escrow ? nil : .wrongSupply(chain: id(level), expected: escrow, found: found)
    }

    /// One for each descendant of the root, or none.
    var rewards: [RewardAudit] {
        links.filter { chains[$0].sight.rules.rewardToken != nil }.map {
            RewardAudit(
                parent: chains[$0 - 1].sight, child: chains[$0].sight, proposed: chains[$0].totals.proposed,
                inTransit: inTransit(onLinkTo: $0))
        }
    }

    private var rewardViolation: Oracle.Violation? { rewards.compactMap(\.violation).first }

    private var tokenViolation: Oracle.Violation? {
        hasTokens
            ? SimulatedBridge.violation(
                root: chains[0].sight, child: chains[1].sight, inTransit: inTransit(onLinkTo: 1)) : nil
    }

    /// Users send KLAY only to themselves, so each has what it had, less its fees.
    private var userViolation: Oracle.Violation? {
        let messages = links.flatMap(inTransit(onLinkTo:))
        var (expected, found) = (chains[0].totals.fees.map { _ in UInt256.zero }, chains[0].totals.fees)
        for wallet in 0..<SimulatedNetwork.walletCount {
            let (address, user) = (SimulatedNetwork.wallet(wallet).address, Self.user(of: wallet))
            let own = messages.filter { ($0.answers == 0 ? $0.from : $0.to) == address }.map(\.value)
            found[user] = (own + chains.map { $0.sight.account(address).balance }).reduce(found[user], +)
            expected[user] = expected[user] + TreeAccounts.fortune
            guard let last = links.last else { continue }
            for vault in vaults[wallet] { found[user] += chains[last].sight.account(vault).balance }
            // What a forced exit has paid is also still in the frozen chain's state.
            expected[user] += chains[last - 1].totals[id(last)].exits[address] ?? 0
        }
        guard let user = found.indices.first(where: { found[$0] != expected[$0] }) else { return nil }
        return found[user] > expected[user]
            ? .moneyMade(wallet: user, peb: found[user] - expected[user])
            : .moneyLost(wallet: user, peb: expected[user] - found[user])
    }
}
