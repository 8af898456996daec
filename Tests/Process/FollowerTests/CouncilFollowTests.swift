import Chain
import ChainRPC
import Crypto
import EthRPC
import FaultProofs
import Fixtures
import JSON
import Misconduct
import NodeAPI
import Primitives
import RPCCases
import SampleChain
import Storage
import SystemContracts
import Testing
import Validation

@testable import Commands
@testable import Follower
@testable import NodeHost

/// Networks of this project's own, followed from outside.
struct CouncilFollowTests {
    /// A network whose blocks are on a disk, and served from there as its nodes do.
    private final class Network {
        private(set) var chain: SampleChain
        private let store: ChainStore
        let folder: TemporaryFolder
        private var random = SeededRandom(seed: 7)

        init(blocks: Int, hasOverrides: Bool = false) throws {
            chain = try hasOverrides ? SampleChain.withOverrides() : SampleChain()
            folder = try TemporaryFolder()
            store = try ChainStore.open(path: "\(folder.path)/node.sqlite", genesis: chain.genesis)
            for round in 0..<UInt64(blocks) {
                try store.append(try chain.grow(try chain.randomTransfers(5, using: &random), round: round % 3))
            }
        }

        var network: FollowedNetwork { .council(chain.spec) }

        /// Has a quorum seal a block that is not right.
        func seal(_ conduct: Conduct) throws {
            let block = try chain.build(try chain.randomTransfers(5, using: &random), conduct: conduct)
            try store.append(try chain.append(block))
        }

        func mineRun() throws {
            try store.append(try chain.append(chain.build(overriding: [.mine(step: 1, run: 1_000)])))
        }

        func node() throws -> NearbyNode {
            let readers = StoreReaderPool(readers: [try store.reader()]) { Issue.record("\($0)") }
            let head = chain.head.number
            return NearbyNode(
                serving: LocalRPC(
                    RPCConfiguration(port: 0, clientVersion: "test", chain: chain.spec),
                    chain: readers.reader(of: chain.spec) { head },
                    node: FollowedNode(board: FollowBoard())))
        }
    }

    @Test func `of an honest network everything agrees, and it goes on where it stopped`() async throws {
        let network = try Network(blocks: 12)
        for height in [1, 5, 12] as [Height] {
            let end = try await follow(network.network, [try network.node()], in: network.folder, until: height)
            #expect(end.isComplete && end.findings.isEmpty && end.tally.blocks == height, "\(end)")
        }
    }

    @Test func `rounds that brought about no block are counted, and whose turn it was`() async throws {
        let network = try Network(blocks: 6)
        let end = try await follow(network.network, [try network.node()], in: network.folder, until: 6)
        #expect(end.tally.lostRounds == 6 && end.tally.validators.values.reduce(0) { $0 + $1.missed } == 6)
        #expect(end.tally.validators.values.reduce(0) { $0 + $1.proposed } == 6)
    }

    @Test(arguments: [
        (Conduct(mint: .init(address: Address(word0: 1, word1: 2, word2: 3), amount: 5)), "stateRoot"),
        (Conduct(payee: Address(word0: 1, word1: 2, word2: 3)), "accessListRoot"),
    ])
    func `a wrong block that a quorum sealed is found, and proven to strangers`(
        conduct: Conduct, rule: String
    ) async throws {
        let network = try Network(blocks: 4)
        try network.seal(conduct)
        let sealers = try #require(network.chain.certificates.last??.signers)
        let end = try await follow(network.network, [try network.node()], in: network.folder, until: 5)
        let finding = try #require(end.findings.first)
        #expect(end.findings.count == 1 && finding.height == 5 && finding.guilty == sealers, "\(end.findings)")
        // Of what an honest node has not changed, nobody knows whom to ask about.
        #expect(finding.rule == rule && (finding.account != nil) == (conduct.payee != nil), "\(finding)")
        let bundle = try FaultBundle(checking: try #require(finding.bundle))
        let fault = try verify(bundle, genesis: network.chain.genesis, spec: \.spec, scheme: P256())
        #expect(fault.guilty == sealers && fault.isSealed && fault.height == 5, "\(fault)")
    }

    @Test func `a change of one byte of a sealed block is found, and no validator accused`() async throws {
        let network = try Network(blocks: 6)
        let node = try network.node()
        for seed in 0..<SearchSize.of(100) as Range<UInt64> {
            var numbers = SeededNumbers(seed: seed)
            let height = Height.random(in: 1...6, using: &numbers)
            let place = Double.random(in: 0..<1, using: &numbers)
            let change = UInt8.random(in: 1...255, using: &numbers)
            node.change { method, parameters, result in
                guard method == "council_sealedBlock", parameters.first?.string == "0x" + String(height, radix: 16),
                    var bytes = result.string.flatMap({ try? Bytes(hex: $0) })
                else { return nil }
                bytes[Int(place * Double(bytes.count))] ^= change
                return "\"\(bytes.hex)\""
            }
            let folder = try TemporaryFolder()
            let end = try await follow(network.network, [node], in: folder, until: 6)
            #expect(!end.findings.isEmpty, "seed \(seed): height \(height) at \(place) by \(change)")
            #expect(end.findings.allSatisfy { $0.guilty.isEmpty && $0.height <= height }, "seed \(seed): \(end)")
        }
    }

    @Test(arguments: [false, true])
    func `a run of mined blocks ends the audit at once, unless another node has a block in its place`(hasOther: Bool)
        async throws
    {
        let (mined, plain) = try (Network(blocks: 2, hasOverrides: true), Network(blocks: 3, hasOverrides: true))
        try mined.mineRun()
        let (nodes, clock) = (try [mined.node(), (hasOther ? plain : mined).node()], VirtualClock())
        let end = try await follow(
            mined.network, nodes, in: plain.folder, until: 3, patience: .seconds(60), clock: clock)
        #expect(end.doubt?.height == (hasOther ? nil : 3) && end.isComplete == hasOther, "\(end)")
        #expect(clock.elapsed < .seconds(10))
    }

    @Test func `the run is also named if another node has kept the audit waiting`() async throws {
        let network = try Network(blocks: 2, hasOverrides: true)
        try network.mineRun()
        let nodes = try [network.node(), network.node()]
        nodes[1].change { method, _, _ in method == "council_sealedBlock" ? "" : nil }
        let end = try await follow(network.network, nodes, in: network.folder, until: 3, patience: .seconds(5))
        #expect(end.doubt?.height == 3, "\(end)")
    }

    /// A node that presents a recovery record for the blocks above `height`.
    private func node(
        of network: Network, rollingBackTo height: Height, to council: Council, signedBy keys: [NodeKey]
    ) throws -> NearbyNode {
        let identity: ChainIdentity = network.chain.genesis.identity
        let record: RecoveryRecord = Eras(identity).next(
            from: height, network.chain.blocks[Int(height)].hash, council, decidedAt: 1, keepsTransactions: false)
        let encoded: String = Decision(record, of: identity, by: keys).rlp.hex
        let node: NearbyNode = try network.node()
        node.change { method, parameters, _ in
            let asked: UInt256? = parameters.first?.string.flatMap { try? UInt256(hex: $0) }
            return method == "council_decision" && asked ?? 0 > UInt256(height) ? "\"\(encoded)\"" : nil
        }
        return node
    }

    @Test(arguments: [false, true], [false, true])
    func `a recovery record discards audited blocks only if it is signed with authority`(
        isForeign: Bool, keepsCouncil: Bool
    ) async throws {
        let network = try Network(blocks: 4)
        _ = try await follow(network.network, [try network.node()], in: network.folder, until: 4)
        let members: [CouncilMember] = network.chain.genesis.council.members
        let node = try node(
            of: network, rollingBackTo: 2,
            to: keepsCouncil ? network.chain.genesis.council : try Council([members[0]]),
            signedBy: isForeign
                ? [NodeKey()] : network.chain.nodeKeys)
        let end = try await follow(network.network, [node], in: network.folder, until: 2)
        #expect(end.height == (isForeign ? 4 : 2) && end.tally.blocks == end.height && end.findings.isEmpty, "\(end)")
    }

    @Test func `a council that a foreign key has named is refused`() async throws {
        let network = try Network(blocks: 4)
        let node = try node(
            of: network, rollingBackTo: 2,
            to: try Council([network.chain.genesis.council.members[0]]),
            signedBy: [network.chain.nodeKeys[0]])
        let end = try await follow(network.network, [node], in: network.folder, until: 4)
        #expect(end.height == 2 && end.doubt?.height == 3 && end.findings.isEmpty, "\(end)")
    }

    @Test func `a node that has no sealed blocks to give keeps it waiting, and is not accused`() async throws {
        let network = try Network(blocks: 2)
        let node = try network.node()
        node.change { method, _, _ in method == "council_sealedBlock" ? "" : nil }
        let end = try await follow(network.network, [node], in: network.folder, until: 2)
        #expect(!end.isComplete && end.findings.isEmpty, "\(end)")
    }
}
