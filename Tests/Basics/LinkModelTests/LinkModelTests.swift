import LinkModel
import Primitives
import Testing

struct LinkDirectionTests {
    private let own = Address(Bytes(repeating: 9, count: 20))
    private let peer = Address(Bytes(repeating: 7, count: 20))

    /// The delay of each frame, or nil if it is lost.
    private func outcomes(_ rule: LinkRule, seed: UInt64 = 1, reversed: Bool = false) -> [Duration?] {
        var link = LinkDirection(rule, from: reversed ? peer : own, to: reversed ? own : peer, seed: seed)
        return (0..<1_000).map { _ in link.losesFrame(isFirst: false, isVital: false) ? nil : link.nextDelay() }
    }

    @Test func `the seed and the direction determine delays and losses, within their bounds`() {
        let rule = LinkRule(delay: .milliseconds(100), jitter: .milliseconds(50), lossPercent: 30)
        let first = outcomes(rule)
        #expect(first == outcomes(rule) && first != outcomes(rule, seed: 2) && first != outcomes(rule, reversed: true))
        let delays = first.compactMap(\.self)
        #expect((600...800).contains(delays.count) && Set(delays).count > 100)
        #expect(delays.allSatisfy { (.milliseconds(100) ... .milliseconds(150)).contains($0) })
    }

    @Test func `first and vital frames are never lost`() {
        var link = LinkDirection(LinkRule(lossPercent: 100), from: own, to: peer, seed: 1)
        let lost = [(true, false), (false, true), (false, false)].map { link.losesFrame(isFirst: $0, isVital: $1) }
        #expect(lost == [false, false, true])
    }

    @Test func `a rule has limits`() {
        #expect(LinkRule(delay: .seconds(30), jitter: .seconds(30), lossPercent: 100).isPossible)
        #expect(!LinkRule(delay: .seconds(30), jitter: .milliseconds(30_001)).isPossible)
        #expect(!LinkRule(delay: .milliseconds(-1)).isPossible && !LinkRule(lossPercent: 101).isPossible)
    }
}

struct LinkTableTests {
    @Test func `a partition replaces the previous one and keeps delays, and healing removes everything`() {
        var table = LinkTable()
        table.delay(LinkChoice.of("cn1").edges(among: ["cn1", "cn2", "cn3"]), by: .seconds(1), jitter: .zero)
        table.partition(cutting: [LinkEdge("cn2", "cn1"), LinkEdge("cn2", "cn3")])
        table.partition(cutting: [LinkEdge("cn1", "cn3")])
        #expect(table["cn1", "cn2"] == LinkRule(delay: .seconds(1)) && table["cn3", "cn2"] == nil)
        #expect(table["cn3", "cn1"] == LinkRule(isCut: true, delay: .seconds(1)))
        table.heal()
        #expect(table.isEmpty)
    }
}

struct GeographyTests {
    private func rule(_ milliseconds: Int) -> LinkRule { LinkRule(delay: .milliseconds(milliseconds)) }

    @Test func `validators and rangers each take the regions in turn, and a twin has that of its node`() {
        let geography = Geography(regions: ["virginia", "tokyo"])
        let regions = ["cn1", "cn2", "cn3", "rn1", "twin-cn2", "gateway"].map(geography.region)
        #expect(regions == ["virginia", "tokyo", "virginia", "virginia", "tokyo", nil])
        #expect(geography.latency(between: "cn1", and: "cn2") == rule(76))
        #expect(geography.latency(between: "cn1", and: "rn1") == nil)
    }

    @Test func `a pair overrides all links, which override the built-in delays`() {
        let geography = Geography(
            regions: ["virginia", "tokyo", "office"], links: ["all": rule(40), "tokyo-office": rule(5)])
        let delays = [("cn1", "cn2"), ("cn3", "cn2"), ("cn1", "cn4")].map(geography.latency)
        #expect(delays == [rule(40), rule(5), rule(40)] && geography.problem == nil)
        #expect(Geography(links: ["all": rule(7)]).latency(between: "cn1", and: "rn2") == rule(7))
    }

    @Test func `a link without a delay, with two, or to an unknown region is a problem`() {
        #expect(Geography(regions: Geography.builtInRegions).problem == nil)
        #expect(Geography(regions: ["east", "west"], links: ["east-west": rule(1)]).problem == nil)
        #expect(Geography(regions: ["east", "west"]).problem != nil)
        #expect(
            Geography(regions: ["east", "west"], links: ["east-west": rule(1), "west-east": rule(2)]).problem != nil)
        #expect(Geography(regions: ["east"], links: ["east-wset": rule(1)]).problem != nil)
    }
}
