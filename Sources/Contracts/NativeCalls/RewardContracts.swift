import ABI
package import Chain
import Crypto
import EVM
package import Primitives
import Validation

/// The two contracts of a child chain's reward token: contracts/RewardToken.vy, and a contracts/TokenBridge.vy of its
/// own that is open from the start. Each has the same address and code on the child and on its parent.
package struct RewardContracts: Sendable {
    /// The runtime code of both.
    package struct Code: Sendable {
        let token, bridge: Bytes
    }

    package let token, bridge: Address
    private let parent, child: UInt64

    /// What the parent's bridge counts as locked at first. The token enforces the actual limit, which grows with every
    /// finalized block.
    package static let initiallyLocked: UInt256 = UInt256(1) << 255

    /// The rules fix the code, because a parent runs it in disputes and relies on its limit.
    private static let codeHashes: [String] = [
        "0xdf4b3969c010b4ea1b87e99cb8e3f64e55299235c05cbf2e85581ef0d8b8bcc4",
        "0xaa5ef2676081fb57b47dd37163d5306f26ebe91eff0075d464cecc149091c7f2",
    ]

    package init(parent: UInt64, child: UInt64) {
        func address(_ role: String) -> Address {
            Address(lastBytesOf: keccak256(Bytes(role.utf8) + UInt256(parent).hash.bytes + UInt256(child).hash.bytes))
        }
        (self.parent, self.child) = (parent, child)
        (token, bridge) = (address("rewardToken"), address("rewardBridge"))
    }

    /// Nil unless the chain has a token of its own.
    package init?(of rules: ChainRules) {
        guard let terms = rules.parent, rules.rewardToken != nil else { return nil }
        self.init(parent: terms.parentID, child: rules.chainID)
    }

    /// The accounts with which either chain starts. Empty unless the child, whose rules these are, has a token.
    package static func accounts(under rules: ChainRules, code: Code, onParent: Bool = false) -> [GenesisAccount] {
        guard let own = RewardContracts(of: rules), let terms = rules.rewardToken else { return [] }
        return [
            account(own.token, code.token, own.tokenStorage(terms, onParent: onParent)),
            account(own.bridge, code.bridge, own.bridgeStorage(onParent: onParent)),
        ]
    }

    /// The code in a child's genesis. Nil if it is missing or not that of the rules.
    package func code(in genesis: Genesis) -> Code? {
        let found: [GenesisAccount] = [token, bridge].compactMap { address in
            genesis.accounts.first { $0.address == address }
        }
        return found.map(\.codeHash.hex) == Self.codeHashes ? Code(token: found[0].code, bridge: found[1].code) : nil
    }

    /// Refuses a genesis with other code or storage, such as balances that no block has minted.
    static func check(_ genesis: Genesis) throws(FeatureError) {
        guard let own = RewardContracts(of: genesis.rules) else { return }
        guard genesis.origin == nil, genesis.start.lastBlock == nil else {
            throw .rejected(RewardToken.featureName, reason: "a chain with a reward token must start at block 0")
        }
        guard let code = own.code(in: genesis),
            accounts(under: genesis.rules, code: code).allSatisfy(genesis.accounts.contains)
        else { throw .rejected(RewardToken.featureName, reason: "the token or its bridge is missing or modified") }
    }

    /// From `name` to `isOnParent`. A string takes two slots.
    private func tokenStorage(_ terms: RewardToken, onParent: Bool) -> [(UInt256, UInt256)] {
        var words: [UInt256] = []
        for text in [terms.name, terms.symbol] {
            let padded: Bytes = Bytes(text.utf8) + Bytes(repeating: 0, count: 32)
            words += [UInt256(UInt64(text.utf8.count)), UInt256(bigEndian: padded.prefix(32))]
        }
        words += [terms.perBlock, UInt256(bridge), UInt256(child), onParent ? 1 : 0]
        let nameSlot: UInt64 = 3
        return zip(nameSlot..., words).map { (UInt256($0), $1) }
    }

    private func bridgeStorage(onParent: Bool) -> [(UInt256, UInt256)] {
        let (neighbor, partner, isOpen): (UInt256, UInt256, UInt256) = (0, 1, 2)
        let (twins, originals, locked): (UInt256, UInt256, UInt256) = (3, 4, 5)
        func entry(_ mapping: UInt256) -> UInt256 { UInt256(keccak256(mapping.hash.bytes + UInt256(token).hash.bytes)) }
        let link: [(UInt256, UInt256)] = [
            (neighbor, UInt256(onParent ? child : parent)), (partner, UInt256(bridge)), (isOpen, 1),
        ]
        guard !onParent else { return link + [(entry(locked), Self.initiallyLocked)] }
        return link + [(entry(twins), UInt256(token)), (entry(originals), UInt256(token))]
    }

    private static func account(_ address: Address, _ code: Bytes, _ words: [(UInt256, UInt256)]) -> GenesisAccount {
        let slots: [GenesisAccount.StorageSlot] = words.filter { !$0.1.isZero }.map { .init(slot: $0.0, value: $0.1) }
        return GenesisAccount(address: address, nonce: 1, code: code, storage: slots.sorted { $0.slot < $1.slot })
    }
}

extension RewardContracts.Code {
    /// - Parameter compiled: Reads a file of configs by its name, the key in it, and its directory.
    package init(_ compiled: (String, String, String) throws -> Bytes) rethrows {
        token = try compiled("rewards", "RewardToken", "bridge")
        bridge = try compiled("rewards", "TokenBridge", "bridge")
    }
}

extension ChainFeature {
    /// The amendment with which a child chain can mint a token of its own at the end of each block.
    static let rewardTokens: ChainFeature = .init(
        name: RewardToken.featureName, problem: rewardTokenProblem, accounts: { _ in [] }, contracts: { _ in [] },
        closingCalls: { rules in
            guard let token = RewardContracts(of: rules)?.token else { return nil }
            return { block, _ in [.bySystem(to: token, reward.data(block.beneficiary))] }
        })

    private static let reward: ABIMethod<Address, Void> = .nonpayable("reward", "proposer")

    @Sendable private static func rewardTokenProblem(under rules: ChainRules) -> String? {
        guard let entry = rules.feature(named: RewardToken.featureName), !entry.parameters.isEmpty else { return nil }
        guard let token = rules.rewardToken, token.entry == entry else { return "its parameters are invalid" }
        // The supply follows from the height only if every block is executed, and a child derives none (`EmptyRun`).
        guard rules.parent != nil, rules.shards == nil else { return "only a child chain can have a reward token" }
        guard rules.hasTreeRules else { return "a reward token needs the chainTree amendment" }
        return token.problem
    }
}
