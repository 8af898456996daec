import Testing

struct PlanRuleTests {
    private func lines(_ source: String..., in path: String) -> [Int] {
        PlanRules.decisions(SourceFile(path: "Sources/Tools/\(path)", source: source.joined(separator: "\n")))
            .map(\.line)
    }

    @Test(arguments: ["Launcher/Operations/A.swift", "LabRunner/LabHands+A.swift", "Simulator/LabRun+Council.swift"])
    func `code that carries out a plan reads no quorum and no presence`(path: String) {
        #expect(lines("count < council.whole.quorum", "let plan = try Plan(diagnosis)", in: path) == [1])
        #expect(lines("network.presence(of: node)", "network.reachableNodes", in: path) == [1, 2])
        #expect(lines("// The plan has checked the quorum.", #"say("no quorum")"#, in: path).isEmpty)
    }

    @Test func `only the simulator's steps on processes ask whether one runs`() {
        #expect(lines("running.count > 2", in: "Simulator/LabRun+Council.swift") == [1])
        #expect(lines("running.contains(index)", in: "Simulator/LabRun+Disruptions.swift").isEmpty)
    }

    @Test func `a plan may count votes`() {
        #expect(lines("count < status.quorum", in: "Plans/A.swift").isEmpty)
    }
}
