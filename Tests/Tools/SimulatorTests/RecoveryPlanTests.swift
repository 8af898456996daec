import Chain
import FaultProofs
import Incidents
import Plans
import Primitives
import Ranger
import Testing

/// Four validators and two rangers at block 12, which are all connected.
private struct Sample {
    static let names: [String] = ["cn1", "cn2", "cn3", "cn4", "rn1", "rn2"]
    static let all: [Address] = (1...6).map { Address(Bytes(repeating: $0, count: 20)) }
    static let block: Hash32 = UInt256(10).hash

    var nodes: [Survey.Node] = zip(names, all).map { name, address in
        var node: Survey.Node = .init(name: name, address: address, isRanger: name.hasPrefix("r"), process: .running)
        var status: WatchReport = .init(headHeight: 12)
        status.peers = all.filter { $0 != address }
        status.council = Array(all[..<4])
        status.committee = status.council
        status.quorum = 3
        node.status = status
        return node
    }
    var proofs: [FaultReport] = []
    var adjust: (inout RecoveryFacts) -> Void = { _ in }

    init(_ change: (inout Sample) -> Void = { _ in }) { change(&self) }

    /// cn1 to cn3 have sealed an invalid block 10, at which the others have halted.
    static let invalid: @Sendable (inout Sample) -> Void = {
        $0.halt([3, 4, 5], .invalidBlock, signers: [2, 0, 1], head: 9)
    }
    /// cn3 and cn4 have sealed two blocks at height 10.
    static let fork: @Sendable (inout Sample) -> Void = { $0.halt(Array(0..<6), .fork, signers: [2, 3], head: 12) }

    mutating func edit(_ indices: [Int], _ change: (inout WatchReport) -> Void) {
        for index in indices {
            guard var status = nodes[index].status else { continue }
            change(&status)
            nodes[index].status = status
        }
    }

    mutating func halt(_ indices: [Int], _ cause: Standstill.Cause, signers: [Int], head: Height) {
        var stop: StopReport = .init(lastGoodHeight: 9)
        stop.cause = cause
        stop.fault = Self.block
        stop.signers = signers.map { Self.all[$0] }
        edit(indices) { status in
            status.headHeight = head
            status.condition.stopped = stop
        }
    }

    mutating func stop(_ indices: [Int]) {
        for index in indices {
            nodes[index].status = nil
            nodes[index].process = .stopped
        }
        edit(Array(0..<6)) { $0.peers.removeAll(where: indices.map { Self.all[$0] }.contains) }
    }

    mutating func cutOff(_ index: Int) {
        edit([index]) { $0.disturbances = $0.peers.map { ActiveDisturbance(.partition, peer: $0) } }
    }

    mutating func prove(invalidBlockAt height: Height, by signers: [Int], isDiscarded: Bool = false) {
        var proof: FaultReport = .init(
            id: .zero, kind: .execution, rule: "stateRoot", era: 0, height: height, block: Self.block,
            guilty: signers.map { Self.all[$0] })
        proof.isDiscarded = isDiscarded
        proofs.append(proof)
    }

    var facts: RecoveryFacts {
        var facts: RecoveryFacts = .init(Diagnosis(Survey(nodes)))
        facts.proofs = proofs
        adjust(&facts)
        return facts
    }

    func plan(keep: Bool = false, without lost: [Int] = [], prefer: String? = nil) throws(PlanRefusal) -> RecoveryPlan?
    {
        try RecoveryPlan(
            RecoveryRequest(keepsValidators: keep, lost: lost.map { Self.all[$0] }, preferred: prefer), facts)
    }

    /// The last kept block and the removed validators, or else "nothing" or "refused".
    func outcome(keep: Bool = false, without lost: [Int] = [], prefer: String? = nil) -> String {
        do {
            guard let plan = try plan(keep: keep, without: lost, prefer: prefer) else { return "nothing" }
            return (["\(plan.height)"] + plan.removed.compactMap(Self.all.firstIndex).map { Self.names[$0] })
                .joined(separator: " ")
        } catch {
            return "refused"
        }
    }
}

struct RecoveryPlanTests {
    @Test func `a healthy chain has nothing to recover from`() {
        #expect(Sample().outcome() == "nothing")
        #expect(Sample().outcome(prefer: "cn1") == "refused" && Sample().outcome(without: [3]) == "refused")
    }

    @Test func `an invalid block is discarded, and its signers leave unless they are kept`() throws {
        var sample: Sample = .init(Sample.invalid)
        #expect(sample.outcome() == "9 cn1 cn2 cn3" && sample.outcome(keep: true) == "9")
        #expect(try sample.plan()?.coordinators == ["cn4", "rn1", "rn2", "cn1", "cn2", "cn3"])
        #expect(sample.outcome(prefer: "cn1") == "refused")
        #expect(sample.outcome(without: [3]) == "refused" && sample.outcome(keep: true, without: [3]) == "9 cn4")
        sample.halt([3, 4, 5], .invalidBlock, signers: [0, 1, 2, 3], head: 9)
        #expect(sample.outcome() == "refused" && sample.outcome(keep: true) == "9")
    }

    @Test func `a relayed accusation needs a proof`() {
        var sample: Sample = .init(Sample.invalid)
        sample.adjust = { $0.isRelayed = true }
        sample.prove(invalidBlockAt: 10, by: [0, 1, 2], isDiscarded: true)
        #expect(sample.outcome() == "refused" && sample.outcome(keep: true) == "9")
        #expect(!sample.facts.isComplete(for: RecoveryRequest()))
        sample.prove(invalidBlockAt: 10, by: [0, 1, 2])
        #expect(sample.outcome() == "9 cn1 cn2 cn3" && sample.facts.isComplete(for: RecoveryRequest()))
    }

    @Test func `a preferred branch stays up to the head of its node, which coordinates`() throws {
        let sample: Sample = .init(Sample.fork)
        #expect(sample.outcome() == "9 cn3 cn4" && sample.outcome(prefer: "rn2") == "12 cn3 cn4")
        let plan: RecoveryPlan? = try sample.plan(prefer: "rn2")
        #expect(plan?.common == 9 && plan?.coordinators == ["rn2"])
    }

    @Test func `a validator of the kept branch must remain`() {
        var sample: Sample = .init(Sample.fork)
        sample.adjust = { $0.headCouncils[Sample.all[4]] = [Sample.all[0], Sample.all[2], Sample.all[3]] }
        #expect(sample.outcome(without: [0], prefer: "rn1") == "refused")
        #expect(sample.outcome(without: [0], prefer: "rn2") == "12 cn3 cn4 cn1")
        #expect(sample.outcome(keep: true, without: [0], prefer: "rn1") == "12 cn1")
        #expect(sample.outcome(keep: true, without: [0, 2, 3], prefer: "rn1") == "refused")
    }

    @Test func `the last validator may have stopped, but must have its directory`() {
        var sample: Sample = .init(Sample.invalid)
        sample.stop([3])
        #expect(sample.outcome() == "9 cn1 cn2 cn3")
        sample.nodes[3].process = .lost
        #expect(sample.outcome() == "refused" && sample.outcome(keep: true, without: [3]) == "9 cn4")
    }

    @Test func `a branch is not kept without its node, or if a service may have acted on the other`() {
        let obstacles: [(inout Sample) -> Void] = [
            { $0.stop([5]) }, { $0.edit([5]) { $0.headHeight = 9 } }, { $0.edit([5]) { $0.condition.stopped = nil } },
            { $0.adjust = { $0.follower = "shop" } },
        ]
        for obstacle in obstacles {
            var sample: Sample = .init(Sample.fork)
            obstacle(&sample)
            #expect(sample.outcome(prefer: "rn2") == "refused" && sample.outcome() == "9 cn3 cn4")
        }
    }

    @Test(arguments: [true, false])
    func `an open invalid block on one branch convicts its signers, and no branch is kept`(isDiscarded: Bool) {
        var sample: Sample = .init(Sample.fork)
        sample.prove(invalidBlockAt: 11, by: [0, 2, 3], isDiscarded: isDiscarded)
        #expect(sample.outcome() == (isDiscarded ? "9 cn3 cn4" : "9 cn1 cn3 cn4"))
        #expect(sample.outcome(keep: true, prefer: "cn2") == (isDiscarded ? "12" : "refused"))
    }

    @Test func `an open fork holds up a recovery`() {
        var twins: Sample = .init(Sample.invalid)
        twins.adjust = { $0.hasTwins = true }
        let branches: Sample = .init { $0.edit([1, 5]) { $0.headHash = Sample.block } }
        #expect(twins.outcome(keep: true) == "refused" && branches.outcome() == "refused")
    }

    @Test func `only a ranger that is up to date answers for a silent node`() {
        #expect(Sample { $0.stop([3, 4]) }.outcome() == "nothing")
        #expect(Sample { $0.stop([3, 4, 5]) }.outcome() == "refused")
        #expect(Sample { $0.edit([0, 1, 2, 3]) { $0.headHeight = 76 } }.outcome() == "nothing")
        #expect(Sample { $0.edit([0, 1, 2, 3]) { $0.headHeight = 77 } }.outcome() == "refused")
    }

    @Test func `lost validators are removed if the others then have a quorum`() {
        var sample: Sample = .init { $0.stop([2, 3]) }
        #expect(sample.outcome(without: [3, 2]) == "12 cn3 cn4")
        for lost in [[3], [2, 3, 4], [0, 1, 2, 3]] { #expect(sample.outcome(without: lost) == "refused") }
        sample.cutOff(1)
        #expect(sample.outcome(without: [2, 3]) == "refused")
    }

    @Test(arguments: [true, false])
    func `a chain that has lost its quorum keeps no block that a proof refutes`(isOnChain: Bool) {
        var sample: Sample = .init { $0.stop([2, 3]) }
        sample.prove(invalidBlockAt: 10, by: [0])
        sample.adjust = { $0.blocks[10] = isOnChain ? Sample.block : .zero }
        #expect(sample.facts.accusedHeights == [10])
        #expect(sample.outcome(without: [2, 3]) == (isOnChain ? "9 cn3 cn4" : "12 cn3 cn4"))
    }

    @Test func `the side with the most validators of the present era rolls back at once`() throws {
        func side(_ sample: Sample) throws -> [String] {
            try RecoveryPlan(rollingBackTo: 3, keepsTransactions: false, sample.facts).side
        }
        var sample: Sample = .init { $0.cutOff(0) }
        sample.stop([5])
        #expect(try side(sample) == ["cn2", "cn3", "cn4", "rn1"])
        sample.edit([0]) { status in
            status.era = 1
            status.eraID = Sample.block
        }
        #expect(try side(sample) == ["cn1"])
    }

    @Test func `a child chain leaves the decision to its parent`() {
        var survey: Survey = .init(Sample(Sample.invalid).nodes)
        survey.hasParent = true
        let facts: RecoveryFacts = .init(Diagnosis(survey))
        #expect(throws: PlanRefusal.self) { try RecoveryPlan(RecoveryRequest(), facts) }
        #expect(throws: PlanRefusal.self) { try RecoveryPlan(rollingBackTo: 3, keepsTransactions: false, facts) }
    }

    @Test func `the advice has the exact commands that recover the network`() throws {
        func commands(signers count: Int) throws -> [Substring] {
            let sample: Sample = .init { $0.halt([4, 5], .invalidBlock, signers: Array(0..<count), head: 9) }
            let advice: String = try sample.plan(keep: true)?.fault?.advice { "`\($0)`" } ?? ""
            return advice.split(separator: "`").filter { $0.hasPrefix("recover") }
        }
        #expect(try commands(signers: 0) == ["recover"])
        #expect(try commands(signers: 3) == ["recover", "recover --keep-validators"])
        #expect(try commands(signers: 4) == ["recover --keep-validators"])
    }
}
