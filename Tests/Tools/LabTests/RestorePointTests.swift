import Lab
import Testing

@Suite struct RestorePointTests {
    @Test func `a chain keeps all blocks that are valid`() {
        let heads: [(height: UInt64, isHalted: Bool)] = [(9, false), (4, false), (12, false)]
        #expect(RestorePoint.node(among: heads) == 2)
        #expect(RestorePoint.node(among: heads + [(7, true)]) == 3)
        #expect(RestorePoint.node(among: []) == nil)
    }
}
