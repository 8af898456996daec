import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import Primitives
import Simulator

/// contracts/TokenBridge.vy between the root and its child, open from the genesis on, and an ERC-20 token of the root.
struct SimulatedBridge: Sendable {
    private let blueprint, bridge, original: GenesisAccount

    static let address: Address = SimulatedNetwork.address("bridge")
    private static let token: Address = SimulatedNetwork.address("token")
    private static let wrapped: Address = createAddress(sender: address, nonce: 1)
    private static let owners: [Address] = (0..<SimulatedNetwork.walletCount).map {
        SimulatedNetwork.wallet($0).address
    }
    private static let initialBalance: UInt256 = 1_000_000
    /// The storage layout of the token and of the bridge.
    private static let (balances, allowances): (UInt256, UInt256) = (1, 2)
    private static let (neighbor, partner, isOpen): (UInt256, UInt256, UInt256) = (0, 1, 2)
    private static let (twins, hasLeft): (UInt256, UInt256) = (3, 8)

    private static let request: ABIMethod<(Address, Address, UInt256, UInt256, Bytes), Void> = .nonpayable(
        "requestERC20Transfer", "token", "to", "amount", "feeLimit", "extraData")
    private static let leave: ABIMethod<(Address, Address, Bytes, [Bytes]), Void> = .nonpayable(
        "leaveERC20", "token", "owner", "header", "witness")

    init(_ compiled: CompiledCode) throws {
        blueprint = try SimulatedNetwork.contract(
            at: SimulatedNetwork.address("blueprint"), creationCode: compiled("contracts", "TwinToken", "bridge"))
        let blueprints: Bytes = ABIValue.encode([blueprint.address.abiValue, blueprint.address.abiValue])
        bridge = try SimulatedNetwork.contract(
            at: Self.address, creationCode: compiled("contracts", "TokenBridge", "bridge") + blueprints,
            beside: [blueprint])
        // A blueprint is creation code after three bytes (ERC-5202).
        let names: Bytes = ABIValue.encode(["Token".abiValue, "TOK".abiValue, UInt8(0).abiValue])
        original = try SimulatedNetwork.contract(
            at: Self.token, creationCode: Bytes(blueprint.code.dropFirst(3)) + names)
    }

    func genesisAccounts(onRoot isRoot: Bool) -> [GenesisAccount] {
        var (bridge, original): (GenesisAccount, GenesisAccount) = (bridge, original)
        bridge.storage = [
            .init(slot: Self.neighbor, value: UInt256(SimulatedNetwork.chainID + (isRoot ? 1 : 0))),
            .init(slot: Self.partner, value: UInt256(Self.address)), .init(slot: Self.isOpen, value: 1),
        ]
        for owner in Self.owners {
            original.storage.append(.init(slot: Self.slot(Self.balances, owner), value: Self.initialBalance))
            original.storage.append(.init(slot: Self.slot(Self.allowances, owner, Self.address), value: .max))
        }
        return [bridge, isRoot ? original : blueprint]
    }

    private static func slot(_ mapping: UInt256, _ keys: Address...) -> UInt256 {
        keys.reduce(mapping) { UInt256(keccak256($0.hash.bytes + UInt256($1).hash.bytes)) }
    }

    static func locked(on root: Sight) -> UInt256 { root.word(slot(balances, address), of: token) }

    static func hasExited(_ owner: Address, on root: Sight) -> Bool {
        !root.word(slot(hasLeft, token, owner), of: address).isZero
    }

    /// Sends a third of the owner's tokens to itself on the other chain. Nil if it has too few.
    static func transfer(of owner: Address, from chain: Sight) -> ContractCall? {
        let contract: Address = chain.rules.parent == nil ? token : wrapped
        let amount: UInt256 = chain.word(slot(balances, owner), of: contract) / 3
        return amount.isZero ? nil : ContractCall(request, (contract, owner, amount, 0, []), to: address)
    }

    /// The forced exit of each owner that has tokens after the frozen child's last good block.
    static func exits(after last: Sight, provenBy child: SimulatedChainView) throws(ChainError) -> [ContractCall] {
        try owners.filter { !last.word(slot(balances, $0), of: wrapped).isZero }.map { owner throws(ChainError) in
            var witness: [Bytes] = try child.witness(of: address, [slot(twins, token)], at: last.height)
            witness += try child.witness(of: wrapped, [slot(balances, owner)], at: last.height)
            witness += try child.witness(of: owner, [], at: last.height)
            return ContractCall(leave, (token, owner, last.block.header.rlp, witness), to: address)
        }
    }

    /// No transfer has a reason to fail, so one that does counts as a loss.
    static func violation(root: Sight, child: Sight, inTransit messages: ArraySlice<Letter>) -> Oracle.Violation? {
        for (wallet, owner) in owners.enumerated() {
            var found: UInt256 = root.word(slot(balances, owner), of: token)
            if !hasExited(owner, on: root) { found += child.word(slot(balances, owner), of: wrapped) }
            for message in messages where message.from == address {
                // The recipient and the amount of `handleERC20Transfer`.
                let words: [UInt256] = [2, 5].map { (index: Int) in
                    UInt256(bigEndian: message.data.dropFirst(4 + 32 * index).prefix(32))
                }
                if words[0] == UInt256(owner) { found += words[1] }
            }
            if found != initialBalance { return .wrongTokens(wallet: wallet, expected: initialBalance, found: found) }
        }
        return nil
    }
}
