import Configuration
import JSON
import Lab
import Markup
import Primitives
import Scenarios
import Testing

@testable import Studies

struct StudyTests {
    private func study(_ options: String..., seed: UInt64? = nil, seeds: UInt64 = 1) throws -> Study {
        try Study(of: "overspend", varying: options, firstSeed: seed, seeds: seeds)
    }

    @Test func `the first key varies slowest and the seed fastest, however the runs are scheduled`() async throws {
        let study = try study("validators=4,7", "links.all=5ms, 1s", seed: 8, seeds: 2)
        let results = await study.run(jobs: 5) { scenario, number in
            for _ in 0..<(9 - number) * 100 { await Task.yield() }
            return .init(nil, reasons: ["\(scenario.council) \(scenario.seed)"], document: .null)
        }
        let rows = results.runs.map(results.cells).map { "\($0[0]) \($0[1]) \($0[2]): \($0[11])" }
        let expected = [4, 7].flatMap { size in
            ["5ms", "1s"].flatMap { delay in [8, 9].map { "\(size) \(delay) \($0): \(size) \($0)" } }
        }
        #expect(rows == expected && results.isComplete)
    }

    @Test func `a cancelled sweep keeps only the runs that had finished`() async throws {
        let study = try study(seeds: 5)
        let results = await Task {
            await study.run(jobs: 1) { finished in
                if finished == 2 { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
            } perform: { _, _ in
                .init(nil, reasons: [], document: .null)
            }
        }.value
        #expect(results.runs.map(\.seed) == [1, 2] && !results.isComplete)
    }

    @Test func `values are JSON if they parse as that, and text otherwise`() throws {
        let study = try study(#"regions=["tokyo","seoul"],["london"]"#, #"summary=7,"a, \"b\"",plain text"#)
        #expect(study.combinations.map(\.scenario.summary).prefix(3) == ["7", #"a, "b""#, "plain text"])
        #expect(study.combinations.map { $0.values[0].json }.distinct == [["tokyo", "seoul"], ["london"]])
    }

    @Test func `a key replaces its synonym in the file`() throws {
        var document: JSONValue = ["council": 4]
        _ = try Variation("validators=7").apply("7", to: &document)
        #expect(document == ["validators": 7])
    }

    @Test(arguments: [
        ["validators"], ["=4"], ["validators=4,"], ["validators=4,4"], ["seed=1,2"], ["steps.9.do=heal"], ["name.x=1"],
        ["validators=4", "council=7"], ["links.all=1s", "links={}"], ["validators=4,0"], ["validatros=4"],
        ["regions=[\"a\",\"b\"]"],
    ])
    func `a sweep with one bad combination is refused`(options: [String]) {
        #expect(throws: (any Error).self) { try Study(of: "overspend", varying: options, firstSeed: nil, seeds: 1) }
    }

    @Test func `the number of runs and the last seed have limits`() throws {
        #expect(try study("validators=4,7", seeds: 5_000).runCount == Study.runsMax)
        #expect(throws: StudyError.self) { try study("validators=4,7", seeds: 5_001) }
        #expect(throws: StudyError.self) { try study(seeds: 0) }
        #expect(throws: StudyError.self) { try study(seed: .max, seeds: 2) }
    }

    @Test(arguments: [
        ("50ms", "50ms"), ("-1", "-1"), ("=1+1", "'=1+1"), (" @SUM(A1)", "' @SUM(A1)"), ("-1+1", "'-1+1"),
        ("a,\"b\"", "\"a,\"\"b\"\"\""), ("a\r\nb", "\"a\r\nb\""), ("a;=1", "\"a;=1\""),
        ("\"\u{301}", "\"\"\"\u{301}\""),
    ])
    func `a CSV field stays one field and is no formula`(text: String, field: String) {
        #expect(StudyResults.csvField(text) == field)
    }

    @Test func `interpolated text is escaped once, also before a combining mark`() {
        let inner: Markup = "<b title=\"\("\"'")\">\("<\u{338}i>&")</b>"
        let outer: Markup = "<p>\([inner])\(7)</p>"
        #expect(Array(outer.source.utf8) == Array("<p><b title=\"&#34;&#39;\">&#60;\u{338}i&#62;&#38;</b>7</p>".utf8))
    }

    @Test(arguments: [UInt64(0), 1, 5, 6, 99, 100, 2_499, 86_400_000])
    func `an axis has a few round ticks, and room for its greatest value`(value: UInt64) {
        let axis = TimeAxis(upTo: value, from: 300, to: 0)
        #expect((2...7).contains(axis.ticks.count) && (1...300).contains(axis.position(of: value)))
        #expect(["1", "2", "5"].contains(String(axis.ticks[1]).replacing("0", with: "")))
    }
}
