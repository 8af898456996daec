import GatewayAgents
import Testing

@Suite struct FaultScheduleTests {
    private func strikes(of rule: GatewayRule, seed: UInt64, batch size: Int) -> [Int] {
        var schedule = FaultSchedule([rule], seed: seed)
        let methods = (0..<60).map { $0 % 3 == 0 ? "eth_call" : "eth_getLogs" }
        return stride(from: 0, to: methods.count, by: size).flatMap { start in
            let decisions = schedule.decide(onCalls: Array(methods[start..<start + size]), at: .zero) { _, _ in true }
            return decisions.filter { schedule.takeOccasion($0) }.map { start + $0.call }
        }
    }

    @Test(arguments: [1, 60])
    func `a rare rule strikes once within its first occasions, wherever its seed says`(batch: Int) {
        var rule = GatewayRule(.lostTransaction, words: [])
        rule.threshold = 1
        let found = Set((0..<100).map { strikes(of: rule, seed: $0, batch: batch) })
        #expect(found == Set((0..<Int(FaultSchedule.firstOccasions)).map { [$0] }))
        rule.threshold = 0
        #expect(strikes(of: rule, seed: 1, batch: batch) == [])
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a rule with a rate is not due before it strikes, and calls without an occasion do not count`(seed: UInt64) {
        var rule = GatewayRule(.missingLogs, words: [])
        rule.threshold = 1
        var schedule = FaultSchedule([rule], seed: seed)
        schedule.watchAllRules()
        let decisions = schedule.decide(onCalls: Array(repeating: "eth_getLogs", count: 60), at: .zero) { _, _ in true }
        var hasStruck = false
        for decision in decisions.suffix(Int(FaultSchedule.firstOccasions)) {
            hasStruck = schedule.takeOccasion(decision) || hasStruck
            #expect(schedule.due.isEmpty != hasStruck)
        }
        #expect(hasStruck)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `the same calls are struck however they are batched`(seed: UInt64) {
        var rule = GatewayRule(.lag, words: ["rate=25%"])
        rule.threshold /= 4
        let single = strikes(of: rule, seed: seed, batch: 1)
        #expect((3..<30).contains(single.count))
        for size in [2, 5, 60] { #expect(strikes(of: rule, seed: seed, batch: size) == single) }
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a rule per request draws once for a batch, and as before for single calls`(seed: UInt64) {
        var perCall = GatewayRule(.badGateway, words: ["rate=50%"])
        var perRequest = GatewayRule(.badGateway, words: ["rate=50%", "per=request"])
        (perCall.threshold, perRequest.threshold) = (perCall.threshold / 2, perCall.threshold / 2)
        perRequest.unit = .request
        #expect(strikes(of: perRequest, seed: seed, batch: 1) == strikes(of: perCall, seed: seed, batch: 1))
        let batched = strikes(of: perRequest, seed: seed, batch: 2)
        #expect((4..<27).contains(batched.count) && batched.allSatisfy { $0 % 2 == 0 })
    }

    @Test func `a method and an ordinal name the same request after shrinking`() {
        let requests = [["eth_call", "eth_getLogs", "eth_getLogs"], ["eth_getLogs"], ["eth_getLogs", "eth_call"]]
        func decisions(of rule: GatewayRule) -> [[FaultDecision]] {
            var schedule = FaultSchedule([rule], seed: 1)
            return requests.map { schedule.decide(onCalls: $0, at: .zero) { _, _ in true } }
        }
        var rule = GatewayRule(.badGateway, words: [])
        rule.unit = .request
        let second = decisions(of: rule)[1]
        (rule.methods, rule.ordinals) = (second.map { $0.method.lowercased() }, Set(second.map(\.ordinal)))
        #expect(decisions(of: rule).map(\.count) == [0, 1, 0])
    }

    @Test func `an ordinal counts the calls of each method, and the requests for a fault of batches`() {
        for (fault, expected) in [(GatewayFault.lostTransaction, [2, 3]), (.reorderBatch, [6])] {
            var rule = GatewayRule(fault, words: [])
            rule.ordinals = [2]
            #expect(strikes(of: rule, seed: 1, batch: 6) == expected)
        }
    }
}
