import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import NativeCalls
import Primitives
import Simulator

/// An ERC-20 token of a parent, its wrapped token on a child, and the contracts/TokenBridge.vy between them.
struct TokenRoute: Sendable {
    let bridge, original, wrapped: Address

    /// The storage layout of the tokens and of the bridge.
    static let (balances, allowances): (UInt256, UInt256) = (1, 2)
    private static let (twins, hasLeft): (UInt256, UInt256) = (3, 8)

    static let request: ABIMethod<(Address, Address, UInt256, UInt256, Bytes), Void> = .nonpayable(
        "requestERC20Transfer", "token", "to", "amount", "feeLimit", "extraData")
    private static let leave: ABIMethod<(Address, Address, Bytes, [Bytes]), Void> = .nonpayable(
        "leaveERC20", "token", "owner", "header", "witness")

    static func slot(_ mapping: UInt256, _ keys: Address...) -> UInt256 {
        keys.reduce(mapping) { UInt256(keccak256($0.hash.bytes + UInt256($1).hash.bytes)) }
    }

    static func balance(of owner: Address, in token: Address, on chain: Sight) -> UInt256 {
        chain.word(slot(balances, owner), of: token)
    }

    func locked(on parent: Sight) -> UInt256 { Self.balance(of: bridge, in: original, on: parent) }

    func hasExited(_ owner: Address, on parent: Sight) -> Bool {
        !parent.word(Self.slot(Self.hasLeft, original, owner), of: bridge).isZero
    }

    /// The forced exit of each owner that has tokens after the frozen child's last good block.
    func exits(
        of owners: [Address], after last: Sight, provenBy child: SimulatedChainView
    ) throws(ChainError) -> [ContractCall] {
        try owners.filter { !Self.balance(of: $0, in: wrapped, on: last).isZero }.map { owner throws(ChainError) in
            var witness: [Bytes] = try child.witness(of: bridge, [Self.slot(Self.twins, original)], at: last.height)
            witness += try child.witness(of: wrapped, [Self.slot(Self.balances, owner)], at: last.height)
            witness += try child.witness(of: owner, [], at: last.height)
            return ContractCall(Self.leave, (original, owner, last.block.header.rlp, witness), to: bridge)
        }
    }

    /// What the owner has on both chains and in transit. No transfer has a reason to fail, so one that does is a loss.
    func holdings(of owner: Address, parent: Sight, child: Sight, inTransit messages: ArraySlice<Letter>) -> UInt256 {
        var found: UInt256 = Self.balance(of: owner, in: original, on: parent)
        if !hasExited(owner, on: parent) { found += Self.balance(of: owner, in: wrapped, on: child) }
        for message in messages where message.from == bridge {
            // The recipient and the amount of `handleERC20Transfer`.
            let words: [UInt256] = [2, 5].map { (index: Int) in
                UInt256(bigEndian: message.data.dropFirst(4 + 32 * index).prefix(32))
            }
            if words[0] == UInt256(owner) { found += words[1] }
        }
        return found
    }
}

extension TokenRoute {
    init(rewardsOf child: UInt64, parent: UInt64) {
        let contracts: RewardContracts = .init(parent: parent, child: child)
        self.init(bridge: contracts.bridge, original: contracts.token, wrapped: contracts.token)
    }
}
