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

    @Test
    func `without an id sends only the fields that earlier releases know`() {
        let order: FaultOrder = .init(fault: .wrongStateRoot, level: .sealed, node: nil, height: .ahead(2), seed: 7)
        let plan = InjectionPlan(order: order, actor: nil, nodes: [], all: [])
        let expected: JSONValue = ["fault": "wrong-state-root", "level": "S", "height": "0x9", "seed": "0x7"]
        #expect(plan.request(at: 9, onlyChecking: false).json.json() == expected.json())
    }
}
