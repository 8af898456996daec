import ChainAccess
import Node
import NodeAPI
import Primitives
import Testing

@testable import ChainClient
@testable import Launcher
@testable import Load

/// The load generator recognizes some messages of a node by their text. Rewording one must fail a test.
struct `Wording that tools match on` {
    @Test func `makes a load try another node`() {
        #expect(
            LoadRefusal(.init(code: -32000, message: PoolRefusal.stopped("block 5 is invalid").description)) == .byNode)
        #expect(LoadRefusal(.init(code: -32000, message: PoolRefusal.syncing.description)) == .byNode)
    }
}
