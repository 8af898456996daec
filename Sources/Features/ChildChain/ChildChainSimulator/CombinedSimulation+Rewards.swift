import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import NativeCalls
import Primitives
import Simulator

// Validators pass their reward tokens to wallets on either chain, and the wallets move them in both directions.
extension CombinedSimulation {
    private static let approve: ABIMethod<(Address, UInt256), Void> = .nonpayable("approve", "spender", "amount")
    private static let transfer: ABIMethod<(Address, UInt256), Void> = .nonpayable("transfer", "to", "amount")

    /// A child's genesis with the reward token.
    static func rewarding(_ plain: Genesis, code: RewardContracts.Code) -> Genesis {
        var rules: ChainRules = plain.rules
        rules.setRewardToken(RewardAudit.terms)
        do throws(GenesisError) {
            return try Genesis(
                rules: rules, council: plain.council, timestampMilliseconds: plain.timestampMilliseconds,
                gasLimit: plain.gasLimit, baseFeePerGas: plain.baseFeePerGas,
                accounts: plain.accounts + RewardContracts.accounts(under: rules, code: code))
        } catch {
            preconditionFailure("a simulated child can have a reward token: \(error)")
        }
    }

    mutating func moveRewards() {
        for level in worlds.indices.dropFirst() {
            let (parent, child): (Sight, Sight) = (worlds[level - 1].sight(), worlds[level].sight())
            let route: TokenRoute = .init(rewardsOf: child.chainID, parent: parent.chainID)
            for (wallet, group) in RewardAudit.groups.enumerated() {
                // Validators vote with the same accounts, and a temporary fee must not lose the vote that ends it.
                for validator in group.dropFirst() where !operations.hasVotedOnFreeChain && generator.chance(12) {
                    let amount: UInt256 = TokenRoute.balance(of: validator.address, in: route.wrapped, on: child) / 2
                    guard !amount.isZero else { continue }
                    let call: ContractCall =
                        generator.chance(30)
                        ? ContractCall(Self.transfer, (group[0].address, amount), to: route.wrapped)
                        : ContractCall(
                            TokenRoute.request, (route.wrapped, group[0].address, amount, 0, []), to: route.bridge)
                    worlds[level].send(call, gas: 600_000, from: validator)
                }
                if generator.chance(25) { bridgeRewards(of: wallet, by: route, from: level - 1, isDeposit: true) }
                if generator.chance(5) { bridgeRewards(of: wallet, by: route, from: level, isDeposit: false) }
            }
        }
    }

    private mutating func bridgeRewards(of wallet: Int, by route: TokenRoute, from level: Int, isDeposit: Bool) {
        let (sight, owner): (Sight, Address) = (worlds[level].sight(), SimulatedNetwork.wallet(wallet).address)
        let allowance: UInt256 = TokenRoute.slot(TokenRoute.allowances, owner, route.bridge)
        let amount: UInt256 = TokenRoute.balance(of: owner, in: route.original, on: sight) / 3
        if isDeposit, sight.word(allowance, of: route.original).isZero {
            send(ContractCall(Self.approve, (route.bridge, .max), to: route.original), from: wallet, on: level)
        } else if !amount.isZero {
            let call: ContractCall = .init(TokenRoute.request, (route.original, owner, amount, 0, []), to: route.bridge)
            send(call, from: wallet, on: level)
        }
    }

    /// Counts what the chains show to have happened, not what was requested.
    mutating func noteRewards(in audit: TreeAudit, after previous: TreeAudit?) {
        for (index, rewards) in audit.rewards.enumerated() {
            let (route, parent, child): (TokenRoute, Sight, Sight) = (rewards.route, rewards.parent, rewards.child)
            func hasDelivered(from source: Int, to target: Int) -> Bool {
                let (from, to) = (audit.chains[source], audit.chains[target])
                return from.totals[to.sight.chainID].sent.prefix(to.totals[from.sight.chainID].opened)
                    .contains { $0.from == route.bridge }
            }
            let earlier: RewardAudit = previous?.rewards[index] ?? rewards
            let isFrozen: Bool = parent.isFrozen(child.chainID)
            for (situation, isSeen) in [
                ("withdrawn from a \(index == 0 ? "child" : "grandchild")", hasDelivered(from: index + 1, to: index)),
                ("sent back to their chain", hasDelivered(from: index, to: index + 1)),
                ("paid by a forced exit", RewardAudit.holders.contains { route.hasExited($0, on: parent) }),
                ("in transit at a freeze", isFrozen && rewards.inTransit.contains { $0.from == route.bridge }),
                ("whose minting was rolled back", !isFrozen && child.height < earlier.child.height),
                (
                    "whose withdrawal was rolled back",
                    parent.height < earlier.parent.height && rewards.held(on: parent) < earlier.held(on: earlier.parent)
                ),
            ] where isSeen && !situations.contains("reward tokens \(situation)") {
                note("reward tokens \(situation)")
            }
        }
    }
}
