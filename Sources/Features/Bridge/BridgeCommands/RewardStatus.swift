import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainCommands
import ChildChainContracts
import Commands
import Configuration
import Crypto
import JSON
import Launcher
import NativeCalls
import Primitives

/// What `bridge status` shows about the child's reward token.
struct RewardStatus: Sendable {
    private struct Holder: Sendable {
        let name: String
        let account: Address
        let earned, onChild, onParent: UInt256
    }

    private let token: BridgeToken
    private let bridge: BridgeClient
    private let perBlock: UInt256
    /// The child's validators, and the development accounts that hold the token.
    private var holders: [Holder] = []
    private let unsettled: [BridgeTransfer]

    /// Nil if the child has no reward token.
    init?(of general: BridgeClient) async throws(ChainError) {
        let (child, parent): (BridgeSide, BridgeSide) = (general.child, general.parent)
        let rules: ChainRules = try await child.chain.genesis().rules
        guard let terms = rules.rewardToken, let contracts = RewardContracts(of: rules) else { return nil }
        (bridge, perBlock) = (general.using(contracts.bridge), terms.perBlock)
        token = try await BridgeToken(at: contracts.token, on: child)
        unsettled = try await bridge.status().unsettled
        let validators: [(String, Address)] = child.network.record.nodes.filter { $0.role == .council }
            .compactMap { node in node.rewardAddress.map { (node.name, $0) } }
        let named: [(String, Address)] =
            validators + child.network.record.accounts.enumerated().map { ("account \($0)", $1.address) }
        let (accounts, address): ([Address], Address) = (named.map(\.1), contracts.token)
        // A frozen child's later blocks do not count, and its state still has the balances that exits have paid.
        let isFrozen: Bool = try await parent.chain.registration(of: child.chainID)?.isFrozen == true
        let block: BlockID = try await .height(
            isFrozen ? parent.chain.checkpointHeight(of: child.chainID) : child.chain.height())
        let earned: [UInt256] = try await child.chain.read(
            RewardTokenABI.earned, each: accounts, of: address, at: block)
        var below: [UInt256] = try await child.chain.read(
            RewardTokenABI.balanceOf, each: accounts, of: address, at: block)
        if isFrozen {
            let paid: [Bool] = try await parent.chain.read(
                TokenEscrowABI.hasLeft, each: accounts.map { (address, $0) }, of: contracts.bridge)
            below = zip(below, paid).map { $1 ? 0 : $0 }
        }
        // The parent has the token only while the child is registered.
        let above: [UInt256] =
            try await parent.hasCode(at: address)
            ? parent.chain.read(RewardTokenABI.balanceOf, each: accounts, of: address) : accounts.map { _ in 0 }
        for (index, (name, account)) in named.enumerated()
        where index < validators.count || !below[index].isZero || !above[index].isZero {
            holders.append(
                Holder(
                    name: name, account: account, earned: earned[index], onChild: below[index], onParent: above[index]))
        }
    }

    var lines: [String] {
        var table: Table = .init("HOLDER", "ACCOUNT", "EARNED", "ON THE CHILD", "ON THE PARENT")
        for holder in holders {
            table.add(
                holder.name, holder.account.checksummed, token.formatted(holder.earned),
                token.formatted(holder.onChild),
                token.formatted(holder.onParent))
        }
        let headline: String =
            "The reward token \(token.name) is at \(token.address.checksummed) on both chains. It has a bridge of its "
            + "own, which needs no deployment."
        return ["", headline] + table.lines + (unsettled.isEmpty ? [] : [""] + BridgeOutput.table(of: unsettled))
    }

    static let format: JSONFormat<RewardStatus> = .output("BridgeRewardToken") { fields in
        fields.inline(BridgeOutput.token) { $0.token }
        fields.derived("bridge", .checksummedAddress) { $0.bridge.address }
        fields.derived("perBlock", .decimal) { $0.perBlock }
        fields.derived("holders", .array(holder)) { $0.holders }
        fields.derived("transfers", .array(BridgeOutput.transfer)) { $0.unsettled }
    }

    private static let holder: JSONFormat<Holder> = .output("RewardHolder") { fields in
        fields.derived("name", .string) { $0.name }
        fields.derived("account", .checksummedAddress) { $0.account }
        fields.derived("earned", .decimal) { $0.earned }
        fields.derived("child", .decimal) { $0.onChild }
        fields.derived("parent", .decimal) { $0.onParent }
    }
}
