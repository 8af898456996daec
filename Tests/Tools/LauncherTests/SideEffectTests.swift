import FaultProofs
import Primitives
import Testing

@testable import Launcher
@testable import NodeAPI

struct SideEffectTests {
    private let node = Address(Bytes(repeating: 1, count: 20))

    private func flag(_ rule: String, at height: Height = 5, by guilty: Address = .zero) -> FaultLab.Flag {
        FaultLab.Flag(ranger: "rn1", fault: FaultReport(rule: rule, height: height, guilty: [guilty]))
    }

    @Test func `amnesia follows only from a double commit of that validator at that height`() {
        let causes = [flag("E1"), flag("E3"), flag("E6"), flag("E1", at: 6), flag("E1", by: node)]
        #expect(causes.map(flag("E4").follows) == [true, true, false, false, false])
        #expect(!flag("E6").follows(from: flag("E1")))
    }
}
