import GatewayAgents
import Testing

@Suite struct FaultScheduleTests {
    private func strikes(of rule: GatewayRule, seed: UInt64, batch size: Int) -> [Int] {
        var schedule = FaultSchedule([rule], seed: seed)
        let methods = (0..<60).map { $0 % 3 == 0 ? "eth_call" : "eth_getLogs" }
        return stride(from: 0, to: methods.count, by: size).flatMap { start in
            schedule.decide(onCalls: Array(methods[start..<start + size]), at: .zero) { _, _ in true }.map {
                start + $0.call
            }
        }
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `the same calls are struck however they are batched`(seed: UInt64) {
        var rule = GatewayRule(.lag, words: ["rate=25%"])
        rule.threshold /= 4
        let single = strikes(of: rule, seed: seed, batch: 1)
        #expect((3..<30).contains(single.count))
        for size in [2, 5, 60] { #expect(strikes(of: rule, seed: seed, batch: size) == single) }
    }

    @Test func `an ordinal counts the calls of each method, and the requests for a fault of batches`() {
        for (fault, expected) in [(GatewayFault.lostTransaction, [2, 3]), (.reorderBatch, [6])] {
            var rule = GatewayRule(fault, words: [])
            rule.ordinals = [2]
            #expect(strikes(of: rule, seed: 1, batch: 6) == expected)
        }
    }
}
