import Chain
import Coordination
import Crypto
import Primitives
import Ranger
import SampleChain
import Testing
import Validation

@testable import Node

/// A ranger with one branch of a chain, whose blocks each have a run of the given length.
private struct BranchHolder {
    private(set) var node: Node<P256>
    private let blocks: [CertifiedBlock]

    /// - Parameter side: Makes the blocks after the first `shared` ones differ from those of another side.
    init(side: UInt64, shared: [UInt64], own: [UInt64]) throws {
        var chain = try SampleChain(
            members: 1,
            changingRules: { rules in
                rules.isForDevelopment = true
                rules.features = [.overrides]
            })
        blocks = try (shared + own).enumerated().map { index, run in
            var request = chain.request()
            let id = UInt64(index) * 10 + (index < shared.count ? 1 : 2 + side)
            request.overrides = [Override(id: id, .mine(step: nil, run: run))]
            let sealed = try chain.append(try build(request, reading: chain.ledger, on: chain.spec))
            return CertifiedBlock(block: sealed.block, certificate: sealed.certificate)
        }
        var memory = NodeMemory(tail: ChainHead(chain.head, certificate: blocks.last?.certificate))
        memory.seals = blocks.map { SealedHeader($0.block.header, hash: $0.block.hash, certificate: $0.certificate) }
        let settings = NodeSettings(
            name: "rn\(side + 1)", chain: chain.spec, publicKey: try Self.key(of: side), listen: "a:\(side + 1)",
            bootstrap: [], blockTime: .seconds(1), wallClockStart: 2_000)
        node = Node(settings: settings, scheme: P256(), memory: memory)
        _ = handle(.started)
    }

    static func key(of side: UInt64) throws -> NodePublicKey { try NodeKey(keccak256([UInt8(side)])).publicKey }

    var lastCertificate: CommitCertificate? { blocks.last?.certificate }

    /// Reads the disk as the host does, and returns the messages for the peer.
    mutating func handle(_ event: Event) -> [Message] {
        node.handle(event, at: .zero).flatMap { action -> [Message] in
            switch action {
            case .send(let message, _): return [message]
            case .serveBlocks(let from, let count, _):
                return [.blocks(Array(blocks.filter { $0.block.number >= from }.prefix(Int(count))))]
            case .readHeaders(let query):
                let headers = query.heights.map { height in
                    blocks.first { ($0.block.number...$0.block.lastHeight).contains(height) }
                        .map { CertifiedHeader(header: $0.block.header, certificate: $0.certificate) }
                }
                return handle(.headersRead(query, headers))
            default: return []
            }
        }
    }
}

struct `Two nodes whose chains have runs of derived blocks` {
    private static let exchangesMax = 40

    /// Returns the heights at which the nodes have halted once no message is left.
    private func halts(of pair: [BranchHolder], after first: (inout [BranchHolder]) throws -> [[Message]]) throws
        -> Set<Height>
    {
        var pair = pair
        var sent = try first(&pair)
        for _ in 0..<Self.exchangesMax {
            sent = (0..<2).map { index in sent[1 - index].flatMap { pair[index].handle(.heard($0, from: 1)) } }
        }
        #expect(sent == [[], []], "the nodes stop asking each other")
        #expect(pair.allSatisfy { $0.node.peers.count == 1 }, "neither is penalized")
        return Set(pair.compactMap { $0.node.standstill?.1.height })
    }

    private func connect(_ pair: inout [BranchHolder]) throws -> [[Message]] {
        try (0..<2).map { pair[$0].handle(.peerUp(1, key: try BranchHolder.key(of: UInt64(1 - $0)), isInbound: true)) }
    }

    @Test(
        arguments: [[0], [0, 50]] as [[UInt64]],
        [
            [[100], [0]], [[100], [100]], [[100], [7]], [[0, 100, 0], [0, 0, 0, 0]], [[0, 100], [0, 0, 0]],
            [[0, 0, 5], [3, 3]], [[1_000_000, 0], [0, 999, 0]], [[400], Array(repeating: 0, count: 300)],
            [[3], Array(repeating: 0, count: 300)], [[3], [9] + Array(repeating: 0, count: 300)],
        ] as [[[UInt64]]])
    func `find the first height of their fork when they connect`(shared: [UInt64], sides: [[UInt64]]) throws {
        let pair = try (0..<2).map { try BranchHolder(side: UInt64($0), shared: shared, own: sides[$0]) }
        #expect(try halts(of: pair, after: connect) == [shared.reduce(1) { $0 + $1 + 1 }])
    }

    @Test(arguments: [false, true])
    func `find it when one announces a block inside the other's run`(hasSeals: Bool) throws {
        let pair = [
            try BranchHolder(side: 0, shared: [0], own: [100]), try BranchHolder(side: 1, shared: [0], own: [0, 0]),
        ]
        let certificate = try #require(pair[1].lastCertificate)
        let found = try halts(of: pair) { pair in
            _ = try connect(&pair)
            // They have greeted each other before the fork.
            let hello = Message.hello(Hello(name: "rn", isRanger: true, head: 0, headHash: .zero, listen: ""))
            return [[hello], [hello, hasSeals ? .sealed(certificate) : .announced(BlockAnnouncement(certificate))]]
        }
        #expect(found == [2])
    }

    @Test(arguments: [false, true])
    func `do not confirm their link while one searches`(isFork: Bool) throws {
        var pair = try (0..<2).map { try BranchHolder(side: $0, shared: [0], own: isFork ? [9] : []) }
        var request = PositionRequest([pair[0].node.position])
        request.links = ["a:2"]
        for message in try connect(&pair)[1] { _ = pair[0].handle(.heard(message, from: 1)) }
        #expect((pair[0].node.progress(towards: request) == .reached) == !isFork)
    }

    @Test(arguments: [[], [0], [100], [100, 0, 7]] as [[UInt64]])
    func `find no fork if one only lags`(lead: [UInt64]) throws {
        let pair = [
            try BranchHolder(side: 0, shared: [0, 50], own: []), try BranchHolder(side: 1, shared: [0, 50], own: lead),
        ]
        #expect(try halts(of: pair, after: connect).isEmpty)
    }
}
