import Chain
import FaultCatalog
import Incidents
import Plans
import Primitives
import Testing

/// Validators and the ranger rn1, all connected and at one height.
private struct Surveyed {
    var survey: Survey
    var hasTwins: Bool = false

    init(validators count: Int, observers: Int = 0, committee: Int = 22) {
        let names: [String] = (1...count + observers).map { "cn\($0)" } + ["rn1"]
        var status: WatchReport = .init(headHeight: 9)
        status.council = names.prefix(count).map(address)
        status.committee = Array(status.council.prefix(committee))
        status.quorum = Committee.quorum(of: status.committee.count)
        survey = Survey(
            names.map { name in
                var node: Survey.Node = .init(
                    name: name, address: address(name), isRanger: name == "rn1", process: .running)
                node.status = status
                node.status?.peers = names.filter { $0 != name }.map(address)
                return node
            })
    }

    private func changing(_ change: (inout Survey.Node) -> Void) -> Surveyed {
        var copy: Surveyed = self
        for index in survey.nodes.indices { change(&copy.survey.nodes[index]) }
        return copy
    }

    func stopping(_ names: [String], isNoticed: Bool = true) -> Surveyed {
        (isNoticed ? disconnecting(names) : self).changing { node in
            guard names.contains(node.name) else { return }
            node.process = .stopped
            node.status = nil
        }
    }

    func disconnecting(_ names: [String]) -> Surveyed {
        changing { node in
            let isAffected: Bool = names.contains(node.name)
            node.status?.peers.removeAll { isAffected || names.map(address).contains($0) }
        }
    }

    /// The connections stay open.
    func cutting(_ name: String, from others: [String]? = nil, by kind: ActiveDisturbance.Kind = .partition)
        -> Surveyed
    {
        changing { node in
            guard node.name != name, others?.contains(node.name) != false else { return }
            node.status?.disturbances.append(ActiveDisturbance(kind, peer: address(name), amount: 100))
        }
    }

    private var rules: ChainRules {
        ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero, hasCouncilVotes: true, hasParameterVotes: true)
    }

    func plan(_ request: CouncilChange.Request) throws(PlanRefusal) -> CouncilChange {
        try CouncilChange(request, under: rules, hasTwins: hasTwins, in: Diagnosis(survey))
    }

    func refusal(_ request: CouncilChange.Request) -> PlanRefusal? {
        do { _ = try plan(request) } catch { return error }
        return nil
    }

    func isUnsettled(_ request: CouncilChange.Request) -> Bool {
        CouncilChange.isUnsettled(request, under: rules, in: Diagnosis(survey))
    }

    func audience(of fault: FaultKind = .hiddenMint, by name: String? = nil, outlasts: Bool = false)
        throws(PlanRefusal) -> InjectionAudience
    {
        try InjectionAudience(of: fault, by: name.map(address), outlastsPartition: outlasts, in: Diagnosis(survey))
    }
}

private func address(_ name: String) -> Address {
    Address(Bytes((name + String(repeating: " ", count: 20)).utf8.prefix(20)))
}
private func remove(_ names: String...) -> CouncilChange.Request { .remove(names.map(address)) }
private func add(_ name: String, size: Int? = nil) -> CouncilChange.Request { .add(address(name), committeeSize: size) }
private func validators(_ numbers: ClosedRange<Int>) -> [String] { numbers.map { "cn\($0)" } }

struct CouncilChangeTests {
    private let four: Surveyed = .init(validators: 4)

    @Test func `a removal needs a working quorum among the others`() {
        #expect(four.refusal(remove("cn2")) == nil)
        #expect(four.stopping(["cn4"]).refusal(remove("cn2"))?.remedy == .start("cn4"))
        #expect(four.cutting("cn4").refusal(remove("cn2"))?.remedy == .heal)
        #expect(four.cutting("cn4", by: .loss).refusal(remove("cn2"))?.remedy == .heal)
        #expect(four.cutting("cn4", by: .delay).refusal(remove("cn2")) == nil)
        #expect(four.cutting("cn4", from: ["cn1"]).refusal(remove("cn2")) != nil)
        #expect(four.disconnecting(["cn4"]).refusal(remove("cn2")) != nil)
        #expect(four.cutting("cn4").refusal(remove("cn4")) == nil)
    }

    @Test func `nothing is voted on while twins run`() {
        var twins: Surveyed = four
        twins.hasTwins = true
        for request in [remove("cn2"), add("rn1"), .addLater, .set(.committeeSize, [4])] {
            #expect(four.refusal(request) == nil && twins.refusal(request) != nil)
        }
        #expect(twins.refusal(remove("rn1")) == nil)
    }

    @Test func `a list is refused if one of its removals would be`() {
        let five: Surveyed = Surveyed(validators: 5).stopping(["cn5"])
        #expect(five.refusal(remove("cn1")) == nil && five.refusal(remove("cn5", "cn1", "cn2")) == nil)
        #expect(five.refusal(remove("rn1", "cn1", "cn2")) != nil)
        #expect(Surveyed(validators: 2).refusal(remove("cn1", "cn2")) != nil)
    }

    @Test func `a stalled chain refuses only the votes that change its quorum`() {
        let stalled: Surveyed = Surveyed(validators: 5, observers: 1).stopping(["cn4", "cn5"])
        for request in [remove("cn5"), add("cn6"), .addLater, .set(.committeeSize, [5])] {
            #expect(stalled.refusal(request)?.remedy == .start("cn4"))
        }
        #expect(stalled.refusal(.set(.gasLimit, [90_000_000])) == nil)
        #expect(stalled.refusal(remove("rn1")) == nil && stalled.refusal(add("cn1")) == nil)
    }

    @Test func `an absent validator joins only a council that tolerates it`() {
        let three: Surveyed = Surveyed(validators: 3, observers: 1)
        #expect(three.stopping(["cn4"]).refusal(add("cn4")) == nil)
        #expect(
            three.stopping(["cn4"]).refusal(add("cn4", size: 3)) != nil && three.refusal(add("cn4", size: 3)) == nil)
        #expect(Surveyed(validators: 2, observers: 1).cutting("cn3").refusal(add("cn3"))?.remedy == .heal)
    }

    @Test func `a council above 22 tolerates only as many absent validators as one committee`() {
        // The committee of the next block has none of them, and two thirds of the council work.
        let seven: Surveyed = Surveyed(validators: 30, observers: 1).stopping(validators(24...30))
        #expect(seven.refusal(remove("cn1")) == nil && seven.refusal(add("cn31")) == nil)
        #expect(seven.stopping(["cn31"]).refusal(add("cn31")) != nil)
        let eight: Surveyed = seven.stopping(["cn23"])
        #expect(eight.refusal(remove("cn1")) != nil)
        #expect(eight.refusal(.set(.committeeSize, [30])) == nil && seven.refusal(.set(.committeeSize, [10])) != nil)
    }

    @Test func `a large council that is at risk accepts the changes that lower the risk`() {
        let ten: Surveyed = Surveyed(validators: 40, observers: 1).stopping(validators(31...40))
        #expect(ten.refusal(remove("cn40")) == nil && ten.refusal(add("cn41")) == nil)
    }

    @Test func `votes enter at another node, on the side that seals blocks`() throws {
        #expect(try four.plan(remove("cn1")).entry == "cn2")
        #expect(try four.cutting("cn1").plan(.set(.gasLimit, [90_000_000])).entry == "cn2")
        let needless: CouncilChange = try four.plan(remove("rn1"))
        #expect(needless.entry == nil && needless.redundancy != nil)
    }

    @Test func `only a ranger is removed from a network that is down`() {
        let down: Surveyed = four.stopping(validators(1...4) + ["rn1"])
        #expect(down.refusal(remove("rn1")) == nil && down.refusal(remove("cn1"))?.remedy == .up)
    }

    @Test func `an answer is unsettled while connections may still open or close`() {
        #expect(four.disconnecting(["cn4"]).isUnsettled(remove("cn2")))
        #expect(four.stopping(["cn4"], isNoticed: false).isUnsettled(remove("cn2")))
        for settled in [four, four.stopping(["cn4"]), four.cutting("cn4")] {
            #expect(!settled.isUnsettled(remove("cn2")))
        }
    }

    @Test func `a change is not confirmed if the quorum was lost during the vote`() throws {
        try CouncilChange.confirm(remove("cn5"), in: Diagnosis(four.stopping(["cn4"]).survey))
        #expect(throws: PlanRefusal.self) {
            try CouncilChange.confirm(remove("cn5"), in: Diagnosis(four.stopping(["cn3", "cn4"]).survey))
        }
    }
}

struct InjectionAudienceTests {
    private let four: Surveyed = .init(validators: 4)

    @Test func `every node that responds gets the order`() throws {
        let audience: InjectionAudience = try four.stopping(["cn4"]).audience()
        #expect(audience.responding == ["cn1", "cn2", "cn3", "rn1"].map(address))
        #expect(audience.preferred == nil && audience.actor == nil)
    }

    @Test func `the largest side of a partition is preferred, unless the fault needs another`() throws {
        let divided: Surveyed = four.cutting("cn1").cutting("rn1")
        #expect(try divided.audience().preferred == ["cn2", "cn3", "cn4"].map(address))
        #expect(try divided.audience(by: "cn1").preferred == nil)
        #expect(try divided.audience(outlasts: true).preferred == nil)
    }

    @Test func `one ranger commits a fault of rangers`() throws {
        let fault: FaultKind = try #require(FaultKind.allCases.first { $0.row.author == .ranger })
        #expect(try four.audience(of: fault).actor == address("rn1"))
    }

    @Test func `a named node must respond`() {
        let refusal: PlanRefusal? = #expect(throws: PlanRefusal.self) { try four.stopping(["cn4"]).audience(by: "cn4") }
        #expect(refusal?.remedy == .start("cn4"))
    }
}
