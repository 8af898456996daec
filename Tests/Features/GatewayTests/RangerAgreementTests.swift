import GatewayAgents
import Primitives
import Testing

/// Rangers on two branches, which share the blocks up to height 5.
private struct Rangers {
    var agreement: RangerAgreement
    private var branches: [UInt64]

    init(_ count: Int, threshold: Int) {
        agreement = RangerAgreement(rangerCount: count, threshold: threshold)
        branches = Array(repeating: 0, count: count)
    }

    static func block(_ height: Height, on branch: UInt64 = 0) -> RangerAgreement.Block {
        RangerAgreement.Block(height: height, hash: UInt256(height + (height > 5 ? branch << 32 : 0)).hash)
    }

    mutating func report(
        _ ranger: Int, at height: Height, on branch: UInt64 = 0, era: UInt64 = 0, genesis: UInt64 = 0,
        hasProvenFault: Bool = false, faultEra: UInt64? = nil
    ) {
        branches[ranger] = branch
        let report = RangerAgreement.Report(
            genesis: UInt256(genesis).hash, era: era, eraID: UInt256(genesis << 32 + era).hash,
            tip: Self.block(height, on: branch), hasProvenFault: hasProvenFault)
        agreement.record(report, of: ranger)
        while let (asked, height) = agreement.advance(faultEra: faultEra) {
            agreement.record(Self.block(height, on: branches[asked]), of: asked)
        }
    }

    mutating func stop(_ ranger: Int) { agreement.record(nil, of: ranger) }
}

struct RangerAgreementTests {
    @Test(arguments: [(1, 9), (2, 7), (3, 4)] as [(Int, Height)])
    func `the head is the highest block that enough rangers have`(threshold: Int, expected: Height) {
        var rangers = Rangers(3, threshold: threshold)
        for (ranger, height) in ([7, 4, 9] as [Height]).enumerated() { rangers.report(ranger, at: height) }
        #expect(rangers.agreement.head == Rangers.block(expected))
        #expect(rangers.agreement.obstacle == nil)
        #expect(rangers.agreement.holders.count == threshold)
    }

    @Test func `the head waits for a ranger that is down, and never falls within an era`() {
        var rangers = Rangers(2, threshold: 2)
        for ranger in 0...1 { rangers.report(ranger, at: 4) }
        rangers.stop(1)
        rangers.report(0, at: 9)
        #expect(rangers.agreement.obstacle == .tooFewRangers(1))
        rangers.report(1, at: 2)
        #expect(rangers.agreement.head == Rangers.block(4))
        rangers.report(1, at: 8)
        #expect(rangers.agreement.head == Rangers.block(8))
    }

    @Test(arguments: [true, false])
    func `a disagreement stops the head, even if the dissenter is outvoted and goes down`(isForked: Bool) {
        var rangers = Rangers(3, threshold: 2)
        for ranger in 0...2 { rangers.report(ranger, at: 5) }
        rangers.report(0, at: 9)
        rangers.report(2, at: 6, on: isForked ? 1 : 0)
        rangers.stop(2)
        rangers.report(1, at: 9)
        #expect(rangers.agreement.head == Rangers.block(isForked ? 5 : 9))
        #expect(rangers.agreement.obstacle == (isForked ? .disagreement(at: 6) : nil))
    }

    @Test func `the head never changes to another branch within an era`() {
        var rangers = Rangers(2, threshold: 1)
        rangers.report(0, at: 7)
        rangers.stop(0)
        rangers.report(1, at: 9, on: 1)
        #expect(rangers.agreement.head == Rangers.block(7))
        #expect(rangers.agreement.obstacle == .disagreement(at: 7))
    }

    @Test(arguments: [true, false])
    func `a fault stops the head until enough rangers are in the next era`(isRangers: Bool) {
        var rangers = Rangers(2, threshold: 2)
        for ranger in 0...1 { rangers.report(ranger, at: 4) }
        rangers.report(0, at: 5, hasProvenFault: isRangers, faultEra: isRangers ? nil : 0)
        rangers.report(1, at: 5)
        #expect(rangers.agreement.obstacle == .provenFault)
        rangers.report(0, at: 7, era: 1, faultEra: 0)
        #expect(rangers.agreement.head == Rangers.block(4))
        rangers.report(1, at: 7, era: 1, faultEra: 0)
        #expect(rangers.agreement.head == Rangers.block(7))
        #expect(rangers.agreement.obstacle == nil)
    }

    @Test(arguments: [true, false])
    func `a rollback lowers the head only if it has discarded it`(isDiscarded: Bool) {
        var rangers = Rangers(2, threshold: 2)
        for ranger in 0...1 { rangers.report(ranger, at: 8) }
        rangers.report(0, at: 9, on: isDiscarded ? 1 : 0, era: 1)
        rangers.report(1, at: 5, era: 1)
        #expect(rangers.agreement.head == Rangers.block(isDiscarded ? 5 : 8))
    }

    @Test(arguments: [(5, 0, false), (9, 1, false), (8, 0, true), (9, 0, true)] as [(Height, UInt64, Bool)])
    func `with a ranger down, a rollback leaves only a head that it has kept`(tip: Height, branch: UInt64, isKept: Bool)
    {
        var rangers = Rangers(2, threshold: 2)
        for ranger in 0...1 { rangers.report(ranger, at: 8) }
        rangers.stop(1)
        rangers.report(0, at: tip, on: branch, era: 1)
        #expect(rangers.agreement.head == (isKept ? Rangers.block(8) : nil))
        rangers.report(1, at: tip, on: branch, era: 1)
        #expect(rangers.agreement.head == Rangers.block(tip, on: branch))
    }

    @Test func `another genesis counts only once all rangers have it`() {
        var rangers = Rangers(2, threshold: 1)
        rangers.report(0, at: 8, era: 3)
        rangers.report(1, at: 20, genesis: 1)
        #expect(rangers.agreement.head == Rangers.block(8))
        rangers.report(0, at: 2, genesis: 1)
        #expect(rangers.agreement.head == Rangers.block(20))
    }
}
