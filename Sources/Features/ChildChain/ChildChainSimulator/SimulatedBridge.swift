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
    static let owners: [Address] = (0..<SimulatedNetwork.walletCount).map {
        SimulatedNetwork.wallet($0).address
    }
    private static let initialBalance: UInt256 = 1_000_000
    static let route: TokenRoute = .init(bridge: address, original: token, wrapped: wrapped)
    /// The storage layout of the bridge.
    private static let (neighbor, partner, isOpen): (UInt256, UInt256, UInt256) = (0, 1, 2)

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
            original.storage.append(
                .init(slot: TokenRoute.slot(TokenRoute.balances, owner), value: Self.initialBalance))
            original.storage.append(
                .init(slot: TokenRoute.slot(TokenRoute.allowances, owner, Self.address), value: .max))
        }
        return [bridge, isRoot ? original : blueprint]
    }

    /// Sends a third of the owner's tokens to itself on the other chain. Nil if it has too few.
    static func transfer(of owner: Address, from chain: Sight) -> ContractCall? {
        let contract: Address = chain.rules.parent == nil ? token : wrapped
        let amount: UInt256 = TokenRoute.balance(of: owner, in: contract, on: chain) / 3
        return amount.isZero ? nil : ContractCall(TokenRoute.request, (contract, owner, amount, 0, []), to: address)
    }

    static func violation(root: Sight, child: Sight, inTransit messages: ArraySlice<Letter>) -> Oracle.Violation? {
        for (wallet, owner) in owners.enumerated() {
            let found: UInt256 = route.holdings(of: owner, parent: root, child: child, inTransit: messages)
            if found != initialBalance { return .wrongTokens(wallet: wallet, expected: initialBalance, found: found) }
        }
        return nil
    }
}
