import ABI
import Chain
import ChildChainContracts
import ContractCases
import CourtContracts
import Crypto
import EVM
import NativeCalls
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

struct `A feature of rules version 11` {
    private static let account = GenesisAccount.native(Notebook.address)
    private static let notebook = ChainFeature(
        name: "notebook", versions: 1...2,
        problem: { $0.feature(named: "notebook")?.parameters == [] ? nil : "it takes no parameters" },
        accounts: { _ in [account] }, contracts: { _ in [FeatureContract(Notebook())] },
        closingCalls: { _ in { _, _ in [.bySystem(to: Notebook.address, [7])] } })

    private func genesis(
        _ features: [FeatureEntry], chainID: UInt64 = 1, accounts: [GenesisAccount] = [account]
    ) throws -> Genesis {
        var rules = ChainRules(chainID: chainID, pocFund: .zero, kirFund: .zero, canHaveChildren: true, hasCourt: true)
        rules.features = features
        let council = try SampleChain(members: 1).genesis.council
        return try Genesis(rules: rules, council: council, timestampMilliseconds: 0, accounts: accounts)
    }

    /// The revert reasons, nil for success, when `child` is registered on `parent` and deployed in its court.
    private func reasons(for child: Genesis, on parent: Genesis) throws -> [String?] {
        let natives = try parent.spec(features: [Self.notebook]).natives
        var state = PlainState()
        state.put(Notebook.someone, balance: 1_000 * SampleChain.klay)
        for address in natives.addresses { state.put(address, code: SystemAddress.nativeCode) }
        var journal = Journal(state)
        let registered = try journal.call(
            SystemAddress.chainRegistry, RegistryCall.register(child, window: 2), value: 400 * SampleChain.klay,
            gas: 16_000_000, natives: natives)
        let deployed = try journal.call(
            SystemAddress.court, CourtCall.deploy(child.rlp, on: .transaction), gas: 16_000_000, natives: natives)
        return [registered, deployed].map { $0.status == .success ? nil : $0.reason ?? "halted" }
    }

    @Test func `adds its contracts and closing calls only to a chain that names it`() throws {
        let with = try genesis([FeatureEntry(name: "notebook")]).spec(features: [Self.notebook])
        let without = try genesis([]).spec(features: [Self.notebook])
        #expect(with.interfaces.map(\.name) == without.interfaces.map(\.name) + ["Notebook"])
        #expect(with.closing(.sample, 0).map(\.input) == without.closing(.sample, 0).map(\.input) + [[7]])
        #expect(try [Self.notebook].genesisAccounts(under: with.rules) == [Self.account])
        #expect(try [Self.notebook].genesisAccounts(under: without.rules) == [])
    }

    @Test func `is never left out of a chain that names it`() throws {
        let cases: [(Genesis, FeatureError)] = [
            (try genesis([FeatureEntry(name: "plasma")]), .unknown("plasma", known: ["notebook"])),
            (
                try genesis([FeatureEntry(name: "notebook", version: 3)]),
                .unsupportedVersion("notebook", supported: 1...2, found: 3)
            ),
            (
                try genesis([FeatureEntry(name: "notebook", parameters: [1])]),
                .rejected("notebook", reason: "it takes no parameters")
            ),
            (
                try genesis([FeatureEntry(name: "notebook")], accounts: []),
                .missingAccount("notebook", Notebook.address)
            ),
        ]
        for (genesis, error) in cases { #expect(throws: error) { try genesis.spec(features: [Self.notebook]) } }
    }

    @Test func `cannot take the address of a built-in contract`() throws {
        let squatter = ChainFeature(
            name: "squatter", accounts: { _ in [.native(SystemAddress.court)] }, contracts: { _ in [] })
        let genesis = try genesis([FeatureEntry(name: "squatter")])
        #expect(throws: FeatureError.addressTaken("squatter", SystemAddress.court)) {
            try genesis.spec(features: [squatter])
        }
    }

    @Test func `is rejected by the contracts of a version 10 chain with the released revert data`() throws {
        let child = try genesis([FeatureEntry(name: "notebook")], chainID: 2)
        let error = RLPError.invalidValue(at: 3, "chain rules of version 11, expected 2 to 10")
        #expect(
            try reasons(for: child, on: genesis([])) == [
                "ChainRegistry: this is no genesis: \(error)", "Court: this is no genesis: \(error)",
            ])
    }

    @Test func `is accepted in another genesis only by a chain that has it in the same version`() throws {
        let parent = try genesis([FeatureEntry(name: "notebook")])
        #expect(try reasons(for: genesis([], chainID: 2), on: parent) == [nil, nil])
        #expect(try reasons(for: genesis([FeatureEntry(name: "notebook")], chainID: 2), on: parent) == [nil, nil])
        for entry in [FeatureEntry(name: "notebook", version: 2), FeatureEntry(name: "plasma")] {
            let found = try reasons(for: genesis([entry], chainID: 2), on: parent)
            #expect(found.allSatisfy { $0?.hasSuffix("of the feature \(entry.name), and this chain does not") == true })
        }
        let invalid = try genesis([FeatureEntry(name: "notebook", parameters: [1])], chainID: 2)
        #expect(try reasons(for: invalid, on: parent).allSatisfy { $0?.hasSuffix("it takes no parameters") == true })
    }

    @Test func `cannot be taken up by an older chain`() throws {
        let chain = try genesis([]).spec
        var parent = chain.genesis.block().extension
        parent.rulesVersion = 10
        #expect(chain.knowsRules(after: parent))
        parent.rulesVersion = 11
        #expect(!chain.knowsRules(after: parent))
    }
}
