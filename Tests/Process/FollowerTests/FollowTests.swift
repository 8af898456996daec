import Chain
import Crypto
import EthereumChain
import Fixtures
import JSON
import NIOCore
import NIOPosix
import NodeAPI
import Primitives
import SealMaker
import Seals
import Testing

@testable import Follower

/// Networks that others run, followed from outside.
struct FollowTests {
    @Test(arguments: [SealFormat.qbft, .ibft2, .istanbul])
    func `of an honest network everything agrees`(format: SealFormat) async throws {
        let chain = try Landscape.chain(format, blocks: 12)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [try NearbyNode(chain)], in: folder, until: 12)
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
        #expect(end.tally.blocks == 12 && end.tally.transactions == 24 && end.accounts == 8)
        #expect(end.tally.validators.count == 4 && end.tally.validators.values.allSatisfy { $0.sealed == 12 })
    }

    @Test func `in Clique a block is taken once more than half of the signers have built on it`() async throws {
        let chain = try Landscape.chain(.clique, blocks: 12)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [try NearbyNode(chain)], in: folder, until: 12)
        #expect(end.height == 9 && !end.isComplete && end.findings.isEmpty && end.accounts == 8, "\(end)")
        #expect(end.tally.validators.values.map(\.proposed).sorted() == [2, 2, 2, 3])
    }

    @Test(arguments: [SealFormat.qbft, .clique])
    func `from a state that was given blocks are executed, and before it their seals are checked`(
        format: SealFormat
    ) async throws {
        let (chain, early) = (try Landscape.chain(format, blocks: 16), try Landscape.chain(format, blocks: 6))
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let network = chain.network(holding: early.sealed.snapshot)
        let node = try NearbyNode(chain)
        // Stopped before and after the block whose state it is.
        for (height, first) in [(3, nil), (8, 6), (12, 6)] as [(Height, Height?)] {
            let end = try await follow(network, [node], in: folder, until: height)
            #expect(end.isComplete && end.findings.isEmpty && end.firstState == first, "\(end)")
            #expect(end.tally.blocks == height && end.tally.validators.count == 4)
        }
    }

    @Test func `a wrong state is found above one that was given, and too few seals below it`() async throws {
        let chain = try Landscape.chain(blocks: 5)
        var sealed = chain.sealed
        let node = try NearbyNode(chain)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let network = chain.network(holding: try Landscape.chain(blocks: 4).sealed.snapshot)
        node.show(try sealed.seal([], altering: { $0.stateRoot = Hash32(1, 2, 3, 4) }))
        let end = try await follow(network, [node], in: folder, until: 6)
        #expect(end.findings.map(\.rule) == ["stateRoot"] && end.findings[0].bundle != nil, "\(end.findings)")

        let other = try TemporaryFolder()
        defer { withExtendedLifetime(other) {} }
        let later = chain.network(holding: try Landscape.chain(blocks: 9).sealed.snapshot)
        node.show(try sealed.seal([], sealers: 2))
        let early = try await follow(later, [node], in: other, until: 6)
        #expect(early.findings.map(\.rule) == ["quorum"] && early.firstState == nil, "\(early.findings)")
    }

    @Test func `a node that gives no encodings of blocks is read by its JSON`() async throws {
        let chain = try Landscape.chain(blocks: 12)
        let node = try NearbyNode(chain)
        node.change { method, _, _ in method == "debug_getRawBlock" ? "" : nil }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [node], in: folder, until: 12)
        #expect(end.isComplete && end.findings.isEmpty && end.tally.transactions == 24, "\(end)")
    }

    @Test(arguments: [true, false])
    func `of a private transaction it sees that the sender's nonce rises`(givesEncodings: Bool) async throws {
        var rules = PermissionedRules()
        rules.hasPrivateTransactions = true
        var chain = try MadeChain(.istanbul, under: rules)
        for height in 0..<4 as Range<UInt64> {
            try chain.seal([
                height.isMultiple(of: 2) ? Landscape.hidden(0, nonce: height) : Landscape.transaction(0, nonce: height),
                Landscape.transaction(1, nonce: height),
            ])
        }
        let node = try NearbyNode(chain)
        node.change { method, _, _ in method == "debug_getRawBlock" && !givesEncodings ? "" : nil }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [node], in: folder, until: 4)
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
        #expect(end.tally.transactions == 8 && end.tally.privateTransactions == 2)
        let sender = try #require(chain.sealed.snapshot.first { $0.address == Landscape.senders[0].address })
        #expect(sender.nonce == 4)
    }

    @Test func `a node may leave out of its JSON what every header of the network has`() async throws {
        let chain = try Landscape.chain(blocks: 3)
        let node = try NearbyNode(chain)
        node.change { method, _, result in
            switch method {
            case "debug_getRawBlock": ""
            case "eth_getBlockByNumber": result.text.replacing("\"mixHash\"", with: "\"digestOfNothing\"")
            default: nil
            }
        }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [node], in: folder, until: 3)
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `validators may be named by a contract`() async throws {
        var chain = try MadeChain(namingValidatorsAt: Address(word0: 0, word1: 0, word2: 0x8888))
        for _ in 0..<5 { try chain.seal() }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [try NearbyNode(chain)], in: folder, until: 5)
        #expect(end.isComplete && end.findings.isEmpty && end.tally.validators.count == 4, "\(end)")
    }

    @Test func `it goes on where it stopped`() async throws {
        let chain = try Landscape.chain(blocks: 12)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let node = try NearbyNode(chain)
        for height in [3, 4, 9, 12] as [Height] {
            let end = try await follow(chain.network, [node], in: folder, until: height)
            #expect(end.height == height && end.tally.blocks == height && end.findings.isEmpty, "\(end)")
        }
    }

    @Test func `votes change who may seal, and it keeps up`() async throws {
        var chain = try MadeChain(.qbft)
        let newcomer = try #require(chain.sealed.keys.last).address
        for _ in 0..<3 { try chain.seal(vote: ValidatorVote(on: newcomer, isForJoining: true)) }
        #expect(chain.sealed.watch.validators.contains(newcomer))
        for _ in 0..<5 { try chain.seal() }
        let leaving = chain.sealed.keys[0].address
        for _ in 0..<3 { try chain.seal(vote: ValidatorVote(on: leaving, isForJoining: false)) }
        #expect(!chain.sealed.watch.validators.contains(leaving))
        try chain.seal()
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let last = Height(chain.blocks.count)
        let end = try await follow(chain.network, [try NearbyNode(chain)], in: folder, until: last)
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `a wrong state is found, with who sealed it and the first wrong account`() async throws {
        let chain = try Landscape.chain(blocks: 5)
        var sealed = chain.sealed
        let wrong = try sealed.seal(
            [Landscape.transaction(0, nonce: 5)], altering: { $0.stateRoot = Hash32(1, 2, 3, 4) })
        let node = try NearbyNode(chain)
        let rich = Landscape.senders[1].address
        node.show(wrong, balance: (of: rich, is: "0x7"))
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [node], in: folder, until: 6)
        let finding = try #require(end.findings.first)
        #expect(end.findings.count == 1 && finding.kind == .result && finding.height == 6, "\(end.findings)")
        #expect(finding.guilty == chain.sealed.watch.validators)
        #expect(finding.rule == "stateRoot" && finding.account == rich && finding.found == "7", "\(finding)")
        // Whoever has the genesis can see it without the network.
        let bundle = try BlockBundle(rlp: try #require(finding.bundle))
        let verdict = try bundle.verify(of: chain.ethereum)
        #expect(verdict.hash == wrong.hash && verdict.known.count == 4 && verdict.fault.rule == .stateRoot)
    }

    @Test(arguments: ["gasUsed", "from", "to", "contractAddress", "transactionHash"])
    func `a receipt's fields that no root covers are compared too`(field: String) async throws {
        let chain = try Landscape.chain(blocks: 2)
        let node = try NearbyNode(chain)
        node.change { method, _, result in
            guard method == "eth_getBlockReceipts", let value = result.array?.first?[field] else { return nil }
            return result.text.replacing("\"\(field)\":\(value.text)", with: "\"\(field)\":\"0x11\"")
        }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [node], in: folder, until: 2)
        #expect(
            end.findings.map(\.found) == ["0x11", "0x11"] && end.findings.allSatisfy { $0.kind == .answer }, "\(end)")
    }

    @Test func `after the network has discarded an invalid block, the audit resumes and blames no node`() async throws {
        let (chain, recovered) = (try Landscape.chain(blocks: 5), try Landscape.chain(blocks: 9))
        var sealed = chain.sealed
        let wrong = try sealed.seal([], altering: { $0.stateRoot = Hash32(1, 2, 3, 4) })
        let node = try NearbyNode(chain)
        node.show(wrong)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        var options = FollowOptions()
        (options.last, options.clock) = (9, VirtualClock())
        let served = try recovered.served()
        let end = try await Follower(
            chain.network, from: [node.remote()], keeping: "\(folder.path)/chain.sqlite", options,
            on: MultiThreadedEventLoopGroup.singleton.next().executor
        ) { if case .found = $0 { node.replace(with: served) } }.run()
        #expect(end.isComplete && end.executed == 9 && end.findings.map(\.block) == [wrong.hash], "\(end)")
    }

    @Test func `too few seals are found, and nobody is accused of them`() async throws {
        let chain = try Landscape.chain(blocks: 5)
        var sealed = chain.sealed
        let node = try NearbyNode(chain)
        node.show(try sealed.seal([], sealers: 2))
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await follow(chain.network, [node], in: folder, until: 6)
        let finding = try #require(end.findings.first)
        #expect(finding.rule == "quorum" && finding.guilty.isEmpty, "\(finding)")
    }

    @Test func `a history that is told anew is found at its first other block`() async throws {
        let chain = try Landscape.chain(blocks: 9)
        var other = try Landscape.chain(blocks: 4)
        try other.extend(to: 12, value: 6)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let node = try NearbyNode(chain)
        _ = try await follow(chain.network, [node], in: folder, until: 9)
        try node.turn(to: other)
        let end = try await follow(chain.network, [node], in: folder, until: 12)
        #expect(end.findings.map(\.kind) == [.history] && end.findings.first?.height == 5, "\(end.findings)")
    }

    @Test func `two nodes that tell different blocks are found out`() async throws {
        let chain = try Landscape.chain(blocks: 9)
        var other = try Landscape.chain(blocks: 6)
        try other.extend(to: 9, value: 6)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let nodes = [try NearbyNode(chain), try NearbyNode(other, name: "node two")]
        let end = try await follow(chain.network, nodes, in: folder, until: 9)
        let finding = try #require(end.findings.first)
        #expect(end.findings.count == 1 && finding.height == 7 && finding.node == "node two", "\(end.findings)")
    }
}
