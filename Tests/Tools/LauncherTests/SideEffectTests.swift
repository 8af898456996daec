import FaultProofs
import Incidents
import Primitives
import Testing

struct SideEffectTests {
    private let node = Address(Bytes(repeating: 1, count: 20))

    private func report(_ rule: String, at height: Height = 5, by guilty: Address = .zero) -> FaultReport {
        FaultReport(id: .zero, kind: .pair, rule: rule, era: 0, height: height, block: .zero, guilty: [guilty])
    }

    @Test func `amnesia follows only from a double commit of that validator at that height`() {
        let causes = [report("E1"), report("E3"), report("E6"), report("E1", at: 6), report("E1", by: node)]
        #expect(causes.map(report("E4").follows) == [true, true, false, false, false])
        #expect(!report("E6").follows(from: report("E1")))
    }
}
