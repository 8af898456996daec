import Chain
import Crypto
import Primitives
import SampleChain
import Testing
import Validation

@testable import Node

struct `A node that catches up` {
    @Test
    func `asks for more blocks as soon as it has room for them, and waits for no timer`() throws {
        var chain = try SampleChain(members: 1)
        let sealed = try (0..<SyncState.queueMax).map { _ in try chain.grow() }
        let settings = NodeSettings(
            name: "rn1", chain: chain.spec, publicKey: try NodeKey(keccak256([1])).publicKey, listen: "a:1",
            bootstrap: [], blockTime: .seconds(1), wallClockStart: 2_000)
        let genesis = ChainHead(chain.genesis.block(), certificate: nil)
        var node = Node(settings: settings, scheme: P256(), memory: NodeMemory(tail: genesis))
        var asked: [Height] = []
        func handle(_ event: Event) {
            for case .send(.getBlocks(let from, _), _) in node.handle(event, at: .zero) { asked.append(from) }
        }
        handle(.started)
        handle(.peerUp(1, key: chain.nodeKeys[0].publicKey, isInbound: true))
        let hello = Hello(name: "cn1", isRanger: false, head: 1_000, headHash: .zero, listen: "b:2")
        handle(.received(Message.hello(hello).encoded, from: 1))
        for batch in [sealed[..<64], sealed[64...]] {
            let blocks = batch.map { CertifiedBlock(block: $0.block, certificate: $0.certificate) }
            handle(.received(Message.blocks(blocks).encoded, from: 1))
        }
        #expect(asked == [1, 65])
        for block in sealed[..<64] {
            handle(.validated(.sealed(block.certificate), block: block.hash, .valid(block.validated)))
        }
        #expect(asked == [1, 65, 129])
    }
}
