import Chain
import Crypto
import Primitives
import SampleChain
import Testing
import Validation

@testable import Node

/// A validator that is connected to the other three, and has missed the proposal of block 1.
struct MissingBlockTests {
    private var node: Node<P256>
    private let sealed: CertifiedBlock
    /// By peer number.
    private let validators: [Address]

    init() throws {
        var chain = try SampleChain(members: 4)
        let grown = try chain.grow([chain.transfer(from: 0)])
        sealed = CertifiedBlock(block: grown.block, certificate: grown.certificate)
        let keys = chain.nodeKeys.map(\.publicKey)
        let own = try #require(keys.first { !grown.certificate.signers.prefix(3).contains($0.address) })
        validators = keys.map(\.address)
        let settings = NodeSettings(
            name: "own", chain: chain.spec, publicKey: own, listen: "a:1", bootstrap: [], blockTime: .seconds(1),
            wallClockStart: 2_000)
        node = Node(
            settings: settings, scheme: P256(),
            memory: NodeMemory(tail: ChainHead(chain.genesis.block(), certificate: nil)))
        _ = node.handle(.started, at: .zero)
        for (number, key) in keys.enumerated() where key != own {
            _ = node.handle(.peerUp(PeerNumber(number), key: key, isInbound: true), at: .zero)
            let hello = Hello(
                name: "cn\(number)", isRanger: false, head: 0, headHash: node.tail.hash, listen: "b:\(number + 1)")
            _ = try receive(.hello(hello), from: key.address)
        }
    }

    private mutating func receive(_ message: Message, from validator: Address) throws -> [Action] {
        let number = try #require(validators.firstIndex(of: validator))
        return node.handle(.received(message.encoded, from: PeerNumber(number)), at: .zero)
    }

    @Test(arguments: [2, 3])
    mutating func `a quorum of commits makes it request the block`(commits: Int) throws {
        var requested: [Height] = []
        for commit in sealed.certificate.votes.prefix(commits) {
            for case .send(.getBlocks(let height, _), _) in try receive(.vote(commit), from: commit.validator) {
                requested.append(height)
            }
        }
        #expect(requested == (commits == 3 ? [1] : []))
    }

    /// Executing it would blame the signers of the header for a body that they have never seen.
    @Test(arguments: [false, true])
    mutating func `a block with another body is not executed, and its sender is dropped`(isForged: Bool) throws {
        let block = Block(
            header: sealed.block.header, transactions: isForged ? [] : sealed.block.transactions,
            extension: sealed.block.extension)
        let actions = try receive(
            .blocks([CertifiedBlock(block: block, certificate: sealed.certificate)]),
            from: sealed.certificate.signers[0])
        let isExecuted = actions.contains { if case .validate = $0 { true } else { false } }
        let isDropped = actions.contains { if case .disconnect = $0 { true } else { false } }
        #expect([isExecuted, isDropped] == [!isForged, isForged])
    }
}
