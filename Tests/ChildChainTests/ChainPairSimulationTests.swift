import Primitives
import Testing

@testable import Simulator

/// Two chains with liars in either council, two relayers, and an attacker that corrupts their transactions.
@Suite struct ChainPairSimulationTests {
    @Test func `nobody has more or less money on two chains than he had, whoever lies`() async {
        var (letters, verdicts, rollbacks): (UInt64, UInt64, UInt64) = (0, 0, 0)
        for seed in UInt64(1)...12 {
            let family = await Simulator.Family.run(seed: Seed(seed))
            #expect(family.violation == nil, "seed \(seed)")
            letters += min(family.course.down, family.course.up)
            verdicts += family.course.era
            rollbacks += family.rollbackCount
        }
        #expect(letters > 50 && verdicts > 1, "\(letters) letters each way, \(verdicts) ways back")
        #expect(rollbacks > 4, "the parent has rolled back")
    }
}
