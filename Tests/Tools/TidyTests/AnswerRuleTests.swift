import Testing

struct AnswerRuleTests {
    private func lines(_ rule: AnswerRules.Rule, _ source: String..., in module: String = "Launcher") -> [Int] {
        let file = SourceFile(path: "Sources/Tools/\(module)/A.swift", source: source.joined(separator: "\n"))
        return AnswerRules.violations(of: rule, in: file).map(\.line)
    }

    @Test func `an ignored failure needs a reason of its own`() {
        let (rule, call) = (AnswerRules.ignoredFailures, "try? await stop()")
        #expect(lines(rule, call) == [1])
        #expect(lines(rule, "// It has stopped either way.", call, call, "close()", call) == [5])
        #expect(lines(rule, "try await stop()").isEmpty)
    }

    @Test func `only the modules that own time sleep without a reason`() {
        #expect(lines(AnswerRules.sleeps, "await pause(rest)") == [1])
        #expect(lines(AnswerRules.sleeps, "await pause(rest)", in: "Load").isEmpty)
    }

    @Test func `no reason makes a missing number zero`() {
        #expect(lines(AnswerRules.missingNumbers, "// It is rare.", "value.quantity ?? 0") == [2])
    }
}
