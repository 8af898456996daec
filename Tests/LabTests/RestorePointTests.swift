import Lab
import Testing

@Suite struct RestorePointTests {
    @Test func `a root keeps what all nodes have, and a child all that is valid`() {
        let heads: [(height: UInt64, isHalted: Bool)] = [(9, false), (4, false), (12, false)]
        #expect(RestorePoint.node(among: heads, isChild: false) == 1)
        #expect(RestorePoint.node(among: heads, isChild: true) == 2)
        #expect(RestorePoint.node(among: heads + [(7, true)], isChild: true) == 3)
        #expect(RestorePoint.node(among: [], isChild: true) == nil)
    }
}
