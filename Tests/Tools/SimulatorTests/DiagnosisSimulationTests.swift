import Testing

@testable import Simulator

struct DiagnosisSimulationTests {
    @Test func `every finding is true, every caused condition is found, and the advice does no harm`() {
        var checked: Set<String> = []
        for seed in 0..<24 as Range<UInt64> {
            let report = Simulation.runDiagnosis(seed: Seed(seed))
            #expect(report.violation == nil, "\(report.plan ?? "")")
            checked.formUnion(report.figures.map(\.0))
        }
        let kinds = ["branches", "cutOff", "down", "elsewhere", "fault", "keyClash", "missedRollback", "stalled"]
        #expect(checked.isSuperset(of: kinds.map { "diagnoses with \($0)" }))
    }
}
