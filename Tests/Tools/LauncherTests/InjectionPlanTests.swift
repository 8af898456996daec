import JSON
import NodeAPI
import Testing

@testable import Launcher

struct `An injection plan` {
    private func plan(level: String) throws -> InjectionPlan {
        let order: FaultOrder = .init(fault: "wrong-state-root", level: level, node: nil, height: .ahead(2), seed: 7)
        return try InjectionPlan(order: order, actor: nil, nodes: [], all: [])
    }

    @Test
    func `rejects an unknown level`() {
        #expect(throws: TestnetError.self) { try plan(level: "Q") }
    }

    @Test
    func `without an id sends only the fields that earlier releases know`() throws {
        let expected: JSONValue = ["fault": "wrong-state-root", "level": "S", "height": "0x9", "seed": "0x7"]
        #expect(try plan(level: "S").request(at: 9, onlyChecking: false).json.json() == expected.json())
    }
}
