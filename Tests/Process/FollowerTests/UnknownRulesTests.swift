import Chain
import EVM
import EthereumChain
import Fixtures
import JSON
import NodeAPI
import Primitives
import SealMaker
import Testing

@testable import Commands
@testable import Follower

/// A hardfork that this version does not know ends an audit or an import, and blames nobody. Atlantis and `tideRoot`
/// are invented.
struct UnknownRulesTests {
    private let chain: MadeChain

    init() throws { chain = try Landscape.chain(blocks: 5) }

    private func audit(_ nodes: [NearbyNode], of network: EthereumNetwork? = nil) async throws -> FollowEnd {
        let folder: TemporaryFolder = try .init()
        defer { withExtendedLifetime(folder) {} }
        // Without patience, an audit leaves the second node before it has asked for a block.
        let patience: Duration = nodes.count > 1 ? .seconds(60) : .zero
        return try await follow(
            .ethereum(network ?? chain.ethereum), nodes, in: folder, until: 5, .none, patience: patience)
    }

    private func scheduling(at time: UInt64) -> EthereumNetwork {
        var rules: EthereumRules = chain.sealed.rules
        rules.unknownHardforks = [UnknownHardfork("atlantis", from: .time(time))]
        return EthereumNetwork(
            genesis: chain.sealed.genesis, accounts: chain.sealed.accounts, rules: rules, seals: chain.sealed.settings)
    }

    /// Block 4, with one more header field than the latest supported hardfork has.
    private var extendedBlock: Bytes {
        get throws {
            var decoder: RLPDecoder = .init(chain.blocks[3].header.rlp)
            var header: RLPDecoder = try decoder.list()
            var fields: [Bytes] = []
            while !header.isAtEnd { fields.append(try header.rawItem()) }
            let added: [Bytes] = EthereumHeader.knownFields.dropFirst(fields.count).map {
                $0.hasSuffix("Root") || $0.hasSuffix("Hash") ? Hash32.zero.rlp : UInt64(1).rlp
            }
            return .list(of: [.list(of: fields + added + [UInt64(7).rlp]), .list(of: []), .list(of: [])])
        }
    }

    /// A node without `debug_getRawBlock`, whose block 4 has other or additional fields.
    private func node(setting fields: [String: String]) throws -> NearbyNode {
        let node: NearbyNode = try .init(chain)
        node.change { method, parameters, result in
            if method == "debug_getRawBlock" { return "" }
            guard method == "eth_getBlockByNumber", parameters.first?.string == "0x4", let block = result.object
            else { return nil }
            let kept: [String] = block.members.filter { fields[$0.name] == nil }.map {
                "\"\($0.name)\":\($0.value.text)"
            }
            return "{\((kept + fields.map { "\"\($0.key)\":\($0.value)" }).joined(separator: ","))}"
        }
        return node
    }

    // MARK: Audits

    @Test(arguments: [true, false])
    func `an audit ends at a scheduled hardfork, and not before it`(isRaw: Bool) async throws {
        let node: NearbyNode = isRaw ? try .init(chain) : try node(setting: [:])
        let end: FollowEnd = try await audit([node], of: scheduling(at: chain.blocks[3].header.timestamp))
        #expect(end.findings.isEmpty && end.height == 3 && end.doubt?.height == 4, "\(end)")
        let before: FollowEnd = try await audit([node], of: scheduling(at: chain.blocks[4].header.timestamp + 1))
        #expect(before.isComplete && before.findings.isEmpty && before.doubt == nil, "\(before)")
        #expect(scheduling(at: 0).genesisDoubt?.height == 0)
    }

    @Test func `a malformed block before the hardfork is still a finding`() async throws {
        let node: NearbyNode = try node(setting: ["gasUsed": "\"0x1\""])
        let end: FollowEnd = try await audit([node], of: scheduling(at: chain.blocks[4].header.timestamp))
        #expect(end.findings.map(\.height) == [4] && end.doubt == nil, "\(end)")
    }

    @Test func `an unknown field explains a hash that differs, and nothing else`() async throws {
        let field: [String: String] = ["tideRoot": "\"0x07\""]
        let hash: [String: String] = ["hash": "\"\(Hash32(1, 2, 3, 4).hex)\""]
        let later: FollowEnd = try await audit([try node(setting: field.merging(hash) { $1 })])
        #expect(later.findings.isEmpty && later.height == 3 && later.doubt?.height == 4, "\(later)")
        let annotated: FollowEnd = try await audit([try node(setting: field)])
        #expect(annotated.isComplete && annotated.findings.isEmpty && annotated.doubt == nil, "\(annotated)")
        for fields in [hash, field.merging(["transactions": "[]"]) { $1 }] {
            let altered: FollowEnd = try await audit([try node(setting: fields)])
            #expect(altered.findings.first?.height == 4 && altered.doubt == nil, "\(altered)")
        }
    }

    @Test func `an encoded header with one more field ends the audit, unless another node has the block`() async throws
    {
        let encoding: String = try extendedBlock.hex
        let node: NearbyNode = try .init(chain)
        node.change { $0 == "debug_getRawBlock" && $1.first?.string == "0x4" && !$2.isNull ? "\"\(encoding)\"" : nil }
        let alone: FollowEnd = try await audit([node])
        #expect(alone.findings.isEmpty && alone.height == 3 && alone.doubt?.height == 4, "\(alone)")
        let helped: FollowEnd = try await audit([node, try NearbyNode(chain, name: "node two")])
        #expect(helped.isComplete && helped.doubt == nil, "\(helped)")
    }

    // MARK: Imports

    @Test func `a chain's file is read up to the first block with unknown rules`() throws {
        let folder: TemporaryFolder = try .init()
        defer { withExtendedLifetime(folder) {} }
        func read(_ blocks: [Bytes], under network: EthereumNetwork) throws -> [Height?] {
            let path: String = try folder.write(blocks.map(\.hex).joined(separator: "\n"), to: "chain.txt")
            let file: ChainFile = try .init(path, under: network.rules)
            return [file.blocks.last?.header.number, file.firstUnknown?.height]
        }
        let blocks: [Bytes] = chain.blocks.map(\.rlp)
        #expect(try read(blocks, under: scheduling(at: chain.blocks[3].header.timestamp)) == [3, 4])
        #expect(try read(blocks.prefix(3) + [try extendedBlock], under: chain.ethereum) == [3, 4])
        #expect(try read(blocks, under: scheduling(at: .max)) == [5, nil])
    }

    // MARK: Schedules

    @Test func `a genesis schedules the hardforks that it names, also unknown ones`() throws {
        let config: String = "'londonBlock': 0, 'cancunTime': 0, 'bpo1Time': 20, 'atlantisTime': 30"
        let rules: EthereumRules = try network(config).rules
        #expect(try rules.knownPhase(at: 1, time: 19) == .init(activation: 0, fork: .cancun, blobs: .cancun))
        #expect(try rules.knownPhase(at: 1, time: 29) == .init(activation: 20, fork: .osaka, blobs: .firstBlobFork))
        #expect(throws: UnknownRules.hardfork("atlantis")) { try rules.knownPhase(at: 1, time: 30) }
        #expect(throws: UnknownRules.headerField("tideRoot")) {
            try rules.knownPhase(at: 1, time: 0, unknownField: "tideRoot")
        }
    }

    @Test(arguments: [(1, 1_800_974_423), (11_155_111, 1_791_294_816), (560_048, 1_797_361_944)] as [(UInt64, UInt64)])
    func `the public chains leave Osaka at the published times`(chainID: UInt64, time: UInt64) throws {
        let rules: EthereumRules = try #require(EthereumRules(publicChain: chainID))
        let last: EthereumRules.Phase = try rules.knownPhase(at: 30_000_000, time: time - 1)
        #expect(last.fork == .osaka && last.blobs == .secondBlobFork)
        let next: Result<Fork, any Error> = Result { try rules.knownPhase(at: 30_000_001, time: time).fork }
        #expect({ if case .success(.osaka) = next { false } else { true } }())
    }
}
