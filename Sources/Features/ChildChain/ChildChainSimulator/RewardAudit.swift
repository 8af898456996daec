import Chain
import ChildChainContracts
import Crypto
import Primitives
import Simulator

/// The invariants of one child's reward token. What must exist is computed from the child's headers alone.
struct RewardAudit {
    let parent: Sight
    /// As of its last good checkpoint if it is frozen.
    let child: Sight
    /// The number of the child's blocks by their beneficiary.
    let proposed: [Address: UInt64]
    let inTransit: ArraySlice<Letter>

    /// A child and a grandchild use the same name.
    static let terms: RewardToken = .init(name: "Points", symbol: "PTS", perBlock: 2_500_000_000_000_000_007)

    /// By wallet: that wallet, and the validators that pass their rewards to it. Tokens never leave such a group.
    static let groups: [[AccountKey]] = (0..<SimulatedNetwork.walletCount).map { wallet in
        [SimulatedNetwork.wallet(wallet)]
            + TreeAccounts.voters.enumerated().filter { $0.offset % SimulatedNetwork.walletCount == wallet }
            .map(\.element)
    }
    static let holders: [Address] = groups.joined().map(\.address)

    var route: TokenRoute { TokenRoute(rewardsOf: child.chainID, parent: parent.chainID) }
    private var minted: UInt256 { Self.terms.perBlock * UInt256(child.height) }
    var isAllOnParent: Bool { held(on: parent) == minted }

    func held(on chain: Sight) -> UInt256 {
        let token: Address = route.original
        return Self.holders.reduce(0) { $0 + TokenRoute.balance(of: $1, in: token, on: chain) }
    }

    var violation: Oracle.Violation? {
        let route: TokenRoute = route
        var sums: [(subject: String, expected: UInt256, found: UInt256)] = []
        for (wallet, group) in Self.groups.enumerated() {
            let blocks: UInt64 = group.reduce(0) { $0 + proposed[$1.address, default: 0] }
            let found: UInt256 = group.reduce(0) {
                $0 + route.holdings(of: $1.address, parent: parent, child: child, inTransit: inTransit)
            }
            sums.append(
                ("the tokens of wallet \(wallet) and its validators", Self.terms.perBlock * UInt256(blocks), found))
        }
        sums.append(("all tokens", minted, sums.reduce(0) { $0 + $1.found }))
        let supplySlot: UInt256 = 0
        let issued: UInt256 = parent.word(supplySlot, of: route.original)
        sums.append(("the child's supply", held(on: child), child.word(supplySlot, of: route.wrapped)))
        sums.append(("the parent's supply", held(on: parent) + route.locked(on: parent), issued))
        let final: Height = parent.read(RegistryABI.finalized, child.chainID, of: SystemAddress.chainRegistry)?.0 ?? 0
        sums.append(("the finalized rewards on the parent", min(issued, Self.terms.perBlock * UInt256(final)), issued))
        return sums.first { $0.expected != $0.found }.map {
            .wrongRewardTokens(chain: child.chainID, subject: $0.subject, expected: $0.expected, found: $0.found)
        }
    }
}
