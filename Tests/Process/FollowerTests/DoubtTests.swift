import Chain
import EthereumChain
import Fixtures
import NodeAPI
import Primitives
import SealMaker
import Seals
import Testing

@testable import Follower

/// A mismatch that the auditor cannot be sure of accuses nobody; one that it can be sure of is still a finding.
struct DoubtTests {
    private let chain: MadeChain
    /// Block 6, sealed by all validators with a false state root.
    private let forged: EthereumBlock

    init() throws {
        chain = try Landscape.chain(blocks: 5)
        var sealed = chain.sealed
        forged = try sealed.seal([Landscape.transaction(0, nonce: 5)], altering: { $0.stateRoot = Hash32(1, 2, 3, 4) })
    }

    /// The chain's genesis as a profile reads it from a file with these keys.
    private func profiled(_ config: String, as profile: String? = nil) throws -> EthereumNetwork {
        let accounts = Landscape.accounts.map {
            "'\($0.address)': {'balance': '\($0.balance)', 'nonce': \($0.nonce), 'code': '\($0.code.hex)'}"
        }
        let top = """
            'difficulty': 1, 'extraData': '\(chain.sealed.genesis.header.extraData.hex)', \
            'alloc': {\(accounts.joined(separator: ", "))}
            """
        let found = try network(config, top: top, as: profile)
        try #require(found.genesis.hash == chain.sealed.genesis.hash)
        return found
    }

    private func audit(_ network: EthereumNetwork, showing block: EthereumBlock? = nil) async throws -> FollowEnd {
        let node = try NearbyNode(chain)
        if let block { node.show(block) }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        return try await follow(.ethereum(network), [node], in: folder, until: block == nil ? 5 : 6, .none)
    }

    private static let besu = "'berlinBlock': 0, 'qbft': {}"
    private static let quorum = "\(ClientProfileTests.forks), 'isQuorum': true, 'qbft': {}"

    @Test(arguments: [besu, quorum, "\(ClientProfileTests.forks), 'qbft': {}", besu + ", 'laterBlock': 7"])
    func `a wrong block is a finding under a real profile, and its bundle names that profile`(config: String)
        async throws
    {
        let network = try profiled(config)
        let end = try await audit(network, showing: forged)
        let finding = try #require(end.findings.first, "\(end)")
        #expect(end.doubt == nil && finding.height == 6 && finding.guilty == chain.sealed.watch.validators)
        let bundle = try BlockBundle(rlp: try #require(finding.bundle))
        #expect(bundle.profile == network.profile)
        #expect(try bundle.verify(of: network).fault.rule == .stateRoot)
    }

    @Test(arguments: [besu + ", 'laterBlock': 6", besu + ", 'turbo': 1", besu + ", 'evmStackSize': 2048"])
    func `after a key that is not understood the same block is not verified, and its bundle proves nothing`(
        config: String
    ) async throws {
        let end = try await audit(try profiled(config), showing: forged)
        #expect(end.findings.isEmpty && end.doubt?.height == 6 && end.height == 5, "\(end)")
        let certain = try await audit(try profiled(Self.besu), showing: forged)
        let bundle = try BlockBundle(rlp: try #require(certain.findings.first?.bundle))
        let rejection = #expect(throws: BundleRejection.self) { try bundle.verify(of: try profiled(config)) }
        #expect({ if case .doubtful = rejection { true } else { false } }())
    }

    @Test(
        arguments: [
            ("'qbft': {'blockperiodseconds': 5}", 1), ("'qbft': {'blockreward': 5}", 1),
            ("'qbft': {}, 'londonBlock': 3", 3),
        ] as [(String, Height)])
    func `a setting that the chain has never had is not held against the validators`(setting: String, height: Height)
        async throws
    {
        let end = try await audit(try profiled("'berlinBlock': 0, " + setting))
        #expect(end.findings.isEmpty && end.doubt?.height == height, "\(end)")
    }

    @Test func `a genesis that lacks a fork is not held against the validators`() async throws {
        let end = try await audit(try profiled("'istanbulBlock': 0, 'qbft': {}"))
        #expect(end.findings.isEmpty && end.doubt?.height == 1 && end.doubt?.cause.contains("Berlin") == true, "\(end)")
    }

    @Test func `a block that another version accepts is not verified, also by a bundle made under the wrong one`()
        async throws
    {
        var wrong = try profiled(Self.quorum, as: "goquorum@21.1")
        let end = try await audit(wrong)
        #expect(end.findings.isEmpty && end.doubt?.cause.contains("--client goquorum") == true, "\(end)")
        // Somebody who wants to frame the validators leaves out the other profiles and the later forks.
        let honest = chain.blocks[0]
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        wrong.alternatives = []
        let network = FollowedNetwork.ethereum(wrong)
        let framing = try network.audit(keeping: try network.store(at: "\(folder.path)/chain.sqlite"))
        let flaw = BlockFlaw(kind: .result, rule: "gasUsed", reason: "", expected: "", found: "")
        let bytes = try #require(try framing.bundle(try PreparedBlock(honest, in: wrong, named: nil), against: flaw))
        let bundle = try BlockBundle(rlp: bytes)
        let rejection = #expect(throws: BundleRejection.self) {
            try bundle.verify(of: try profiled(Self.quorum, as: bundle.profile))
        }
        #expect({ if case .doubtful = rejection { true } else { false } }())
    }

    @Test func `a bundle of the first format is still read, and one with a changed header is refused`() async throws {
        let network = try profiled(Self.besu)
        let bytes = try #require(try await audit(network, showing: forged).findings.first?.bundle)
        func firstFormat(_ block: EthereumBlock) throws -> BlockBundle {
            var decoder = RLPDecoder(bytes)
            var list = try decoder.list()
            let items = try (0..<7).map { _ in try list.rawItem() }
            var encoder = RLPEncoder()
            encoder.list { list in
                list.append(Bytes("firetower/block-bundle/1".utf8))
                for item in [block.rlp] + items[5...] { list.appendRaw(item) }
            }
            return try BlockBundle(rlp: encoder.bytes)
        }
        #expect(try firstFormat(forged).verify(of: network).known.count == 4)
        var header = forged.header
        header.stateRoot = Hash32(4, 3, 2, 1)
        let changed = try firstFormat(
            EthereumBlock(header: header, transactions: forged.transactions, withdrawals: nil))
        let rejection = #expect(throws: BundleRejection.self) { try changed.verify(of: network) }
        #expect({ if case .unsealed = rejection { true } else { false } }())
    }

    @Test func `a rule that the client does not enforce is a finding against nobody, and execution continues`()
        async throws
    {
        var sealed = chain.sealed
        let block = try sealed.seal([], altering: { $0.gasLimit = 900_000_000 })
        let (quorum, besu) = (
            try await audit(try profiled(Self.quorum), showing: block),
            try await audit(try profiled(Self.besu), showing: block)
        )
        #expect(
            quorum.findings.map(\.rule) == ["gasLimit"] && quorum.findings[0].guilty.isEmpty && quorum.executed == 6)
        #expect(besu.findings.map(\.rule) == ["gasLimit"] && besu.findings[0].guilty.count == 4 && besu.executed == 5)
    }

    @Test func `another chain id, genesis or seal format is a doubt about block 0`() throws {
        let network = FollowedNetwork.ethereum(try profiled(Self.besu))
        var node = RemoteIdentity(name: "node")
        (node.chainID, node.genesisHash) = (1_337, network.genesisHash)
        try network.confirm(with: [node])
        var (otherID, otherGenesis) = (node, node)
        (otherID.chainID, otherGenesis.genesisHash) = (10, .zero)
        #expect(throws: Doubt.self) { try network.confirm(with: [node, otherID]) }
        #expect(throws: Doubt.self) { try network.confirm(with: [otherGenesis]) }
        #expect(try profiled("'berlinBlock': 0, 'ibft2': {}").genesisDoubt?.height == 0)
    }
}
