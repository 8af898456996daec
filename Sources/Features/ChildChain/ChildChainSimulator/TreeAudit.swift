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
    /// From the root down.
    let chains: [(sight: Sight, totals: ChainTotals)]

    /// The user who owns a wallet. The last wallet may use Klaytn's transactions, whose fees the first helps to pay.
    static func user(of wallet: Int) -> Int { wallet == SimulatedNetwork.walletCount - 1 ? 0 : wallet }

    private var links: Range<Int> { 1..<chains.count }

    /// The first invariant that does not hold.
    var violation: Oracle.Violation? {
        if let found = chains.lazy.compactMap(\.totals.violation).first ?? rootSupplyViolation { return found }
        for level in links {
            if let found = violation(ofLinkTo: level) { return found }
        }
        return links.allSatisfy(hasFollowedParent) ? userViolation : nil
    }

    /// Why messages are not all delivered or refunded. Nil if they are.
    var undelivered: Oracle.Violation? {
        for level in links {
            let (down, up) = (inTransit(from: level - 1, to: level), inTransit(from: level, to: level - 1))
            guard hasFollowedParent(level) else {
                return .unrecovered("chain \(id(level)) still has messages that its parent has discarded")
            }
            if down.count + up.count > 0 { return .lettersWait(down: UInt64(down.count), up: UInt64(up.count)) }
            for (source, target) in [(level - 1, level), (level, level - 1)]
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

    private func inTransit(from source: Int, to target: Int) -> ArraySlice<Letter> {
        chains[source].totals[id(target)].sent.dropFirst(chains[target].totals[id(source)].opened)
    }

    private func inTransit(onLinkTo level: Int) -> ArraySlice<Letter> {
        inTransit(from: level - 1, to: level) + inTransit(from: level, to: level - 1)
    }

    /// The root's balances include the escrow of everything below it.
    private var rootSupplyViolation: Oracle.Violation? {
        let (root, totals) = chains[0]
        let burned =
            root.rules.economy == nil
            ? totals.baseFees + totals.burnedStakes
            : root.read(RewardsABI.supply, (), of: SystemAddress.rewards)?.2 ?? 0
        let expected = root.genesisSupply + root.rules.blockReward * UInt256(root.height) - burned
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
        let found = inTransit(onLinkTo: level).reduce(child.supply + chains[level].totals.burnedStakes) {
            $0 + $1.value
        }
        let escrow = parent.letters(to: id(level)).held
        return found == escrow ? nil : .wrongSupply(chain: id(level), expected: escrow, found: found)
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
        }
        guard let user = found.indices.first(where: { found[$0] != expected[$0] }) else { return nil }
        return found[user] > expected[user]
            ? .moneyMade(wallet: user, peb: found[user] - expected[user])
            : .moneyLost(wallet: user, peb: expected[user] - found[user])
    }
}
