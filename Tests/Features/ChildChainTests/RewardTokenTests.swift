import ABI
import Chain
import ChildChainContracts
import Configuration
import Crypto
import EVM
import FaultProofs
import NativeCalls
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

@Suite struct RewardTokenTests {
    private static let terms: RewardToken = .init(name: "Points", symbol: "PTS", perBlock: RewardToken.perBlockMax)
    private static let tree: FeatureEntry = ChainTreeRules(recoveryKey: nil, root: nil).entry
    private static let contracts: RewardContracts = .init(parent: SampleChain.chainID, child: 7_777)

    private func parent(hasAmendment: Bool = true) throws -> SampleChain {
        try SampleChain(changingRules: {
            $0.canHaveChildren = true
            $0.features = [Self.tree] + (hasAmendment ? [FeatureEntry(name: RewardToken.featureName)] : [])
        })
    }

    private func child(id: UInt64 = 7_777, parent: UInt64 = SampleChain.chainID) throws -> SampleChain {
        var rules: ChainRules = .init(chainID: id, pocFund: .zero, kirFund: .zero)
        rules.parent = ParentTerms(chainID: parent, identity: .zero, council: .zero, committeeSizeMax: 4)
        (rules.blockReward, rules.features) = (0, [Self.tree, Self.terms.entry])
        let accounts = RewardContracts.accounts(under: rules, code: try RewardContracts.Code(ShippedFile.compiled))
        return try SampleChain(extraAccounts: accounts, changingRules: { $0 = rules })
    }

    private func register(_ genesis: Genesis, on parent: inout SampleChain) throws -> Bool {
        try parent.call(SystemAddress.chainRegistry, RegistryCall.register(genesis, window: 1), value: ChainTree.bond)
    }

    @Test func `each block mints the reward for its proposer, and no KLAY`() throws {
        var chain: SampleChain = try child()
        for _ in 0..<5 { try chain.grow() }
        #expect(try chain.ledger.storage(Self.contracts.token, 0) == Self.terms.perBlock * 5)
        for account in chain.genesis.council.members.map(\.rewardAddress) {
            let blocks: UInt64 = .init(chain.blocks.count { $0.header.beneficiary == account })
            let slot: UInt256 = .init(keccak256(UInt256(1).hash.bytes + UInt256(account).hash.bytes))
            #expect(try chain.ledger.storage(Self.contracts.token, slot) == Self.terms.perBlock * UInt256(blocks))
            #expect(try chain.ledger.account(account) == nil)
        }
    }

    @Test func `no account can mint on either chain`() throws {
        var (parent, child): (SampleChain, SampleChain) = try (parent(), child())
        try #require(try register(child.genesis, on: &parent))
        let calls: [Bytes] = [
            ABIMethod<Address, Void>.nonpayable("reward", "proposer").data(ChainTree.user),
            ABIMethod<(Address, UInt256), Void>.nonpayable("mint", "to", "amount").data((ChainTree.user, 1)),
            ABIMethod<(Address, UInt256), Void>.nonpayable("transfer", "to", "amount").data((ChainTree.user, 1)),
        ]
        for data in calls {
            let results: [Bool] = try [parent.call(Self.contracts.token, data), child.call(Self.contracts.token, data)]
            #expect(results == [false, false])
        }
    }

    @Test func `only the named parent registers a token, and only with the amendment`() throws {
        var (older, newer): (SampleChain, SampleChain) = try (parent(hasAmendment: false), parent())
        let results: [Bool] = try [
            register(child().genesis, on: &older),
            older.call(SystemAddress.chainRegistry, RegistryABI.rewardToken.data(7_777)),
            register(child(parent: 5).genesis, on: &newer), register(child().genesis, on: &newer),
            // A sibling may use the same name.
            register(child(id: 8_888).genesis, on: &newer),
        ]
        #expect(results == [false, false, false, true, true])
    }

    @Test func `a genesis with other code, a balance or too large a reward is refused`() throws {
        var (parent, honest): (SampleChain, Genesis) = try (parent(), child().genesis)
        let index: Int = try #require(honest.accounts.firstIndex { $0.address == Self.contracts.token })
        func isAccepted(_ edit: (inout ChainRules, inout GenesisAccount) throws -> Void) throws -> Bool {
            var (rules, accounts): (ChainRules, [GenesisAccount]) = (honest.rules, honest.accounts)
            try edit(&rules, &accounts[index])
            return try register(
                Genesis(rules: rules, council: honest.council, timestampMilliseconds: 0, accounts: accounts),
                on: &parent)
        }
        let results: [Bool] = try [
            isAccepted { $1.code.append(0) }, isAccepted { $1.storage.append(.init(slot: 0, value: 1)) },
            isAccepted {
                $0.setRewardToken(RewardToken(name: "Points", symbol: "PTS", perBlock: RewardToken.perBlockMax + 1))
                $1 = RewardContracts.accounts(under: $0, code: try RewardContracts.Code(ShippedFile.compiled))[0]
            }, isAccepted { _, _ in },
        ]
        #expect(results == [false, false, false, true])
    }

    @Test func `a proof that assumes another reward does not convict an honest child`() throws {
        var (parent, child): (SampleChain, SampleChain) = try (parent(), child())
        try #require(try register(child.genesis, on: &parent))
        let before: SampleChain = child
        try child.grow()
        // The accuser pays the reward twice, so its witness has all that the parent reads.
        var accuser: ChainSpec = before.spec
        accuser.closing = { [closing = accuser.closing] in closing($0, $1) + closing($0, $1) }
        let certificate: CommitCertificate = try child.sealedHead.certificate
        let slander: FaultProof = try #require(
            proveInvalid(
                child.head, by: .sealed(certificate), after: before.ancestry, reading: before.ledger, on: accuser))
        var results: [Bool] = []
        for proof in [slander, try before.forgery().proof] {
            let announcement: Bytes = RegistryCall.announce(proof, by: parent.accountKeys[0].address)
            let refutation: Bytes = RegistryCall.refute(child.genesis, proof, judging: child.genesis.council)
            for data in [announcement, refutation] {
                results.append(try parent.call(SystemAddress.chainRegistry, data))
            }
        }
        #expect(results == [true, false, true, true])
    }
}
