import FaultCatalog
import JSON
import NodeAPI
import Testing

@testable import Launcher

struct `An injection plan` {
    @Test
    func `takes only the levels that can be injected`() {
        #expect(["Q", "N", "S", "gossip"].map { FaultLevel(named: $0) } == [nil, nil, .sealed, .gossip])
    }
}
