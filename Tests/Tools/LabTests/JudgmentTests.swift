import FaultCatalog
import FaultProofs
import Incidents
import Primitives
import Testing

/// cn2 is told to misbehave at height 9. cn1 has the order too, and rn1 watches.
struct JudgmentTests {
    private static let cn1 = address(1)
    private static let cn2 = address(2)
    private static let rn1 = address(3)

    private static func address(_ byte: UInt8) -> Address { Address(Bytes(repeating: byte, count: 20)) }

    private func record(
        _ fault: FaultKind, at node: Address = cn1, _ status: InjectionRecord.Status = .bystander, height: Height = 9
    ) -> InjectionRecord {
        var record = InjectionRecord(node: node, fault: fault.rawValue, height: height, status: status)
        (record.id, record.era, record.level, record.culprits) = (7, 0, fault.levels.last, [Self.cn2])
        return record
    }

    private func proof(height: Height = 9, era: UInt64 = 0, against guilty: Address = cn2) -> FaultReport {
        FaultReport(id: .zero, kind: .pair, rule: "E1", era: era, height: height, block: .zero, guilty: [guilty])
    }

    private func verdict(
        _ records: [InjectionRecord], proofs: [FaultReport] = [], signs: [FaultSign] = [], from witness: Address = rn1,
        heads: [Address: Height] = [cn1: 8]
    ) throws -> InjectionVerdict {
        var evidence = FaultEvidence()
        (evidence.proofs, evidence.signs) = (proofs.map { ($0, witness) }, signs.map { .init($0, by: witness) })
        evidence.heads = heads
        return Judgment(try #require(InjectionOutcome(records)), evidence).verdict
    }

    @Test(arguments: [nil, .waiting, .applied, .missed("it denies it", .cancelled)] as [InjectionRecord.Status?])
    func `a proof holds whatever its culprit says`(status: InjectionRecord.Status?) throws {
        let records = [record(.doubleCommit)] + (status.map { [record(.doubleCommit, at: Self.cn2, $0)] } ?? [])
        #expect(try verdict(records, proofs: [proof()]) == .proven)
        for other in [proof(height: 8), proof(era: 1), proof(against: Self.cn1)] {
            #expect(try verdict(records, proofs: [other]) != .proven)
        }
    }

    @Test func `a proof of another kind of fault does not count`() throws {
        for fault in [FaultKind.silentProposer, .overspend] {
            #expect(
                try verdict([record(fault), record(fault, at: Self.cn2, .applied)], proofs: [proof()]) == .occurred)
        }
    }

    @Test func `a fork has failed once all honest nodes are past its height without a second block`() throws {
        var records = [record(.fork), record(.fork, at: Self.rn1), record(.fork, at: Self.cn2, .applied)]
        records[2].blocks = [.zero]
        var fork = FaultReport(
            id: .zero, kind: .fork, rule: "fork", era: 0, height: 9, block: .zero, guilty: [Self.cn2])
        fork.isSealed = true
        let passed: [Address: Height] = [Self.cn1: 10, Self.rn1: 10]
        #expect(try verdict(records, proofs: [proof()], heads: passed) == .failed)
        #expect(try verdict(records, proofs: [proof(), fork], heads: passed) == .proven)
        // The ranger may be on the second branch.
        #expect(try verdict(records, proofs: [proof()], heads: [Self.cn1: 20, Self.rn1: 9]) == .occurred)
    }

    @Test func `the proof of a proposal does not show that its colluders have sealed the block`() throws {
        var order = record(.overspend)
        order.level = .sealed
        var proof = FaultReport(
            id: .zero, kind: .execution, rule: "balance", era: 0, height: 9, block: .zero, guilty: [Self.cn2])
        var proposer = order
        proposer.node = Self.cn2
        proposer.status = .waiting
        proposer.blocks = [.zero]
        #expect(try verdict([order, proposer], proofs: [proof]) == .occurred)
        #expect(try verdict([order, proposer], proofs: [proof], heads: [Self.cn1: 10]) == .failed)
        proof.isSealed = true
        #expect(try verdict([order, proposer], proofs: [proof]) == .proven)
    }

    @Test func `a height that has passed is not armed`() throws {
        let (gone, behind) = ([record(.amnesia)], [record(.amnesia), record(.amnesia, at: Self.cn2, .waiting)])
        #expect(try verdict(gone) == .armed && verdict(gone, heads: [Self.cn1: 9]) == .missed)
        #expect(try verdict(behind, heads: [Self.cn1: 9, Self.cn2: 8]) == .armed)
        #expect(try verdict(behind, heads: [Self.cn1: 13, Self.cn2: 8]) == .missed)
    }

    @Test func `a repeating order explains the turns that no node has kept`() throws {
        let records = [Height(9), 40].map { height in
            var turn = record(.doubleCommit, height: height)
            (turn.repeats, turn.actor) = (true, Self.cn2)
            return turn
        }
        let order = try #require(InjectionOutcome(records))
        #expect(try verdict(records, proofs: [proof(height: 20)]) == .proven)
        #expect([8, 20, 41].map { order.excuses(Self.cn2, for: proof(height: $0)) } == [false, true, false])
        #expect(!order.excuses(Self.cn1, for: proof(height: 20, against: Self.cn1)))
    }

    @Test func `a sign counts only for its own kind, culprit and height`() throws {
        let records = [record(.silentValidator), record(.silentValidator, at: Self.cn2, .applied)]
        let own = FaultSign(.score(.unheard), about: Self.cn2, height: 9)
        let others = [
            FaultSign(.score(.missedProposals), about: Self.cn2, height: 9),
            FaultSign(.score(.unheard), about: Self.cn1, height: 9),
            FaultSign(.score(.unheard), about: Self.cn2, height: 10),
        ]
        #expect(try verdict(records, signs: [own]) == .observed && verdict(records, signs: others) == .occurred)
        #expect(try verdict(records, signs: [own], from: Self.cn2) == .occurred)
    }

    @Test func `a culprit that was down before its turn has not been silent on purpose`() throws {
        var sign = FaultSign(.score(.missedProposals), about: Self.cn2, height: 9)
        #expect(try verdict([record(.silentProposer)], signs: [sign]) != .observed)
        sign.isOnset = true
        #expect(try verdict([record(.silentProposer)], signs: [sign]) == .observed)
    }

    @Test func `an order that the committee rules out is missed without the word of its removed culprit`() throws {
        var records = [
            record(.doubleCommit, .missed("not in the committee", .impossible)),
            record(.doubleCommit, at: Self.cn2, .waiting),
        ]
        (records[0].culprits, records[1].culprits) = (nil, nil)
        #expect(try verdict(records) == .missed)
    }

    @Test func `a report of censorship counts only for its own account`() throws {
        var (order, sign) = (record(.censorship), FaultSign(.score(.censorship), about: Self.cn2, height: 20))
        (order.repeats, order.culprits, order.account, sign.account) = (true, nil, Self.address(9), Self.address(9))
        #expect(try verdict([order], signs: [sign]) == .observed)
        sign.account = Self.address(8)
        #expect(try verdict([order], signs: [sign]) == .armed)
    }

    @Test func `an edited block that an honest validator has sealed is harmless without its proposer`() throws {
        var order = record(.custom)
        (order.level, order.sealedRound) = (.proposal, 0)
        #expect(try verdict([order], heads: [Self.cn1: 9]) == .harmless)
        order.sealedRound = 1
        #expect(try verdict([order], heads: [Self.cn1: 9]) == .missed)
    }
}
