import ABI
import Chain
import CourtAgents
import CourtCases
import CourtContracts
import Primitives
import Testing

/// Each tries here what has gone wrong in Truebit or one of its successors. Leaves that pass for branches are in WasmTests.
struct `What broke other courts` {
    @Test
    func `nobody can ask for a part behind the last, which has no answer`() throws {
        let hearing = try Hearing()
        #expect(hearing.refusal(.challenge(segment: 1, parts: 2)).contains("expected 0 to 0 for the segment"))
        #expect(hearing.refusal(.challenge(segment: 0, parts: 65)).contains("2 to 64 parts"))
    }

    @Test
    func `two equal claims have two numbers and two fates`() throws {
        let hearing = try Hearing { $0 }
        #expect(try UInt64(answer: hearing.claim().output) == 2)
        #expect(hearing.refusal(.refute(segment: 0, witness: try hearing.wholeWitness()), to: 2) == "")
        #expect(try hearing.verdict(1) == .open && hearing.verdict(2) == .fallen)
    }

    @Test(arguments: [0, 50, 100] as [UInt64])
    func `nobody can drag a game on by cutting off one step a round`(percent: UInt64) throws {
        let hearing = try Hearing { $0 * percent / 100 }
        #expect(hearing.refusal(.challenge(segment: 0, parts: 1)).contains("2 to 64 parts"))
        let rounds = try hearing.play(.game(parts: 2)).count(where: \.reply.takesDeposit) / 2
        let bits = 64 - hearing.solution.steps.leadingZeroBitCount
        #expect(try bits - 1...bits ~= rounds && hearing.verdict() == .fallen)
    }

    @Test
    func `a liar who tells several stories pays for each`() throws {
        let hearing = try Hearing { $0 }
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2), to: 1, from: Hearing.challenger) == "")
        #expect(hearing.refusal(.report([]), to: 2).contains("expected 1 checkpoints"))
        for story in 1...3 as ClosedRange<UInt64> {
            #expect(hearing.refusal(.report([Hash32(0, 0, 0, story)]), to: 2, from: Hearing.solver) == "")
        }
        _ = try hearing.play()
        #expect(try [1, 3, 4, 5].map(hearing.verdict).allSatisfy { $0 == .fallen })
        #expect(hearing.court.balance(of: Hearing.challenger) >= Courtroom.wealth + 2 * Courtroom.deposit)
    }

    @Test
    func `anybody can step in for a solver who is away, and nobody can lose in its name`() throws {
        let hearing = try Hearing()
        #expect(
            hearing.refusal(.challenge(segment: 0, parts: 2)) == "" && hearing.refusal(.report([.zero]), to: 2) == "")
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2), to: 3) == "")
        #expect(hearing.refusal(.settle(witness: try hearing.wholeWitness()), to: 2, from: Hearing.challenger) == "")
        hearing.court.height += 4
        #expect(hearing.refusal(.finalize, to: 4) == "" && hearing.refusal(.finalize) == "")
        #expect(try (1...3).map(hearing.verdict) == [.upheld, .fallen, .fallen])
        #expect(hearing.court.balance(of: Hearing.solver) == Courtroom.wealth)
    }

    @Test(arguments: [0, 1, 2, 3] as [UInt256])
    func `no amount makes it pay out more than it was paid`(odd: UInt256) throws {
        let hearing = try Hearing { $0 }
        let deposit = 900 * Courtroom.deposit + odd
        #expect(hearing.claim(value: deposit).refusal == nil)
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2), to: 2).contains("expected a deposit of \(deposit)"))
        let refutation = CourtReply.refute(segment: 0, witness: try hearing.wholeWitness())
        #expect(hearing.refusal(refutation, to: 2) == "" && hearing.refusal(refutation, to: 2).contains("has fallen"))
        #expect(hearing.court.balance(of: Hearing.stranger) == Courtroom.wealth + deposit / 2)
        #expect(hearing.court.balance(of: SystemAddress.court) == Courtroom.deposit)
    }

    @Test(arguments: [1, 25, 750] as [UInt256])
    func `defending the truth earns more than any transaction costs`(gwei: UInt256) throws {
        let hearing = try Hearing()
        hearing.court.baseFee = gwei * 1_000_000_000
        let least: UInt256 = try hearing.court.ask(CourtCall.depositMin)
        #expect(least / 2 > hearing.court.baseFee * UInt256(hearing.court.rules.transactionGasMax))
        #expect(hearing.claim(value: least - 1).refusal != nil && hearing.claim(value: least).refusal == nil)
    }

    @Test
    func `a solver who tells a friend of a planted error loses, together with the friend`() throws {
        let hearing = try Hearing { $0 }
        _ = try hearing.play()
        let both = hearing.court.balance(of: Hearing.solver) + hearing.court.balance(of: Hearing.challenger)
        #expect(both == 2 * Courtroom.wealth - Courtroom.deposit / 2)
    }
}
