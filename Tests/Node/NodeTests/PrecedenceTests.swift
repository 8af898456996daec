import Chain
import Consensus
import Crypto
import Primitives
import SampleChain
import Testing
import Validation

@testable import Node

struct `A validator that executes a proposal` {
    let chain: SampleChain
    var node: Node<P256>
    var block: ValidatedBlock?
    var timers: [Duration] = []

    static let large = Node<P256>.largeBlockTransactionsMin

    init() throws {
        chain = try SampleChain()
        node = try Self.validator(of: chain, blockTime: .seconds(1))
    }

    static func validator(of chain: SampleChain, blockTime: Duration) throws -> Node<P256> {
        let proposer = try chain.proposer().publicKey
        let settings = NodeSettings(
            name: "cn", chain: chain.spec, publicKey: try chain.proposer(round: 1).publicKey, listen: "a:1",
            bootstrap: [], blockTime: blockTime, wallClockStart: chain.request().timestampMilliseconds)
        let genesis = ChainHead(chain.genesis.block(), certificate: nil)
        var node = Node(settings: settings, scheme: P256(), memory: NodeMemory(tail: genesis))
        let hello = Hello(name: "other", isRanger: false, head: 0, headHash: .zero, listen: "b:2")
        for event: Event in [.started, .peerUp(1, key: proposer, isInbound: true), .heard(.hello(hello), from: 1)] {
            _ = node.handle(event, at: .zero)
        }
        return node
    }

    /// - Returns: The transactions that the host is to look at because of it.
    mutating func admitted(after event: Event) -> [Bytes] {
        var envelopes: [Bytes] = []
        for action in node.handle(event, at: .zero) {
            if case .admit(let batch, from: 1) = action { envelopes += batch }
            if case .setTimer(.precedence, let wait) = action { timers.append(wait) }
        }
        return envelopes
    }

    mutating func gossip(_ envelopes: [Bytes]) -> [Bytes] { admitted(after: .heard(.transactions(envelopes), from: 1)) }

    mutating func hearProposal(of count: Int) throws {
        let built = try chain.build((0..<UInt64(count)).map { try chain.transfer(from: 0, nonce: $0) })
        let proposal = Proposal(
            vote: try chain.proposal(of: built.block), block: built.block, roundChanges: [], prepares: [])
        _ = admitted(after: .heard(.proposal(proposal), from: 1))
        block = built
    }

    @Test mutating func `lets gossip wait for a large block, and takes all of it in order once that is sealed`() throws
    {
        try hearProposal(of: Self.large)
        let block = try #require(block)
        #expect(gossip([[1], [2]]) + gossip([[3]]) == [])
        #expect(admitted(after: .validated(.candidate, block: block.hash, .valid(block))).isEmpty)
        #expect(admitted(after: .heard(.sealed(try chain.certificate(of: block.block)), from: 1)) == [[1], [2], [3]])
        #expect(gossip([[4]]) == [[4]])
    }

    @Test mutating func `lets it wait no longer than a quarter of the block time`() throws {
        try hearProposal(of: Self.large)
        #expect(timers == [.milliseconds(250)])
        #expect(gossip([[1]]).isEmpty)
        #expect(admitted(after: .timer(.precedence)) == [[1]])
        #expect(gossip([[2]]) == [[2]])
    }

    @Test(arguments: [(1, PostponedGossip.batchesMax), (PostponedGossip.bytesMax / 64, 64)])
    mutating func `lets no more wait than its limits allow, and loses nothing`(bytes: Int, count: Int) throws {
        try hearProposal(of: Self.large)
        let envelope = Bytes(repeating: 1, count: bytes)
        for _ in 1..<count { #expect(gossip([envelope]).isEmpty) }
        #expect(gossip([envelope]).count == count)
    }

    @Test(arguments: [(Self.large - 1, Duration.seconds(1)), (Self.large, .zero)])
    mutating func `lets nothing wait for a small block, or without a block time`(count: Int, time: Duration) throws {
        node = try Self.validator(of: chain, blockTime: time)
        try hearProposal(of: count)
        #expect(node.buffer.proposal(of: try #require(block).hash) != nil)
        #expect(gossip([[1]]) == [[1]])
    }
}
