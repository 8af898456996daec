import ABI
import Chain
import ContractCases
import CourtAgents
import CourtCases
import CourtContracts
import Fixtures
import Foundation
import Primitives
import Testing
import Wasm
import WasmCases

/// A court with one program, and one claim about it: move 1.
struct Hearing {
    static let solver = Courtroom.people[0], challenger = Courtroom.people[1], stranger = Courtroom.people[2]
    let court: Courtroom
    let truth: Computation, story: Computation
    let name: Hash32, input: Bytes, solution: Solution

    init(
        _ module: Bytes = RandomProgram.module(seed: 1), on input: Bytes = [1, 2, 3], stride: UInt64 = .max,
        lieAt: ((UInt64) -> UInt64)? = nil
    ) throws {
        let program = try WasmProgram(module: module)
        (court, truth, story) = (
            try Courtroom(), Computation(program, input: input), Computation(program, input: input)
        )
        (name, self.input) = (try court.ask(CourtCall.deploy(module)), input)
        let solved = story.solve(stepsMax: 1 << 30, stride: stride, lieAt: lieAt)
        solution = try #require(solved)
        try #require(claim().refusal == nil)
    }

    static func dogecoin(stride: UInt64, lieAt: ((UInt64) -> UInt64)? = nil) throws -> Hearing {
        struct Sample: Decodable { let module, header: String }
        let file = Fixtures.checkout.appending(path: "configs/court/dogecoin.json").standardized
        let sample = try JSONDecoder().decode(Sample.self, from: Data(contentsOf: file))
        return try Hearing(Bytes(hex: sample.module), on: Bytes(hex: sample.header), stride: stride, lieAt: lieAt)
    }

    func claim(
        window: UInt64 = 3, value: UInt256 = Courtroom.deposit, _ change: (inout Solution) -> Void = { _ in }
    ) -> Courtroom.Answer {
        var solution = solution
        change(&solution)
        return court.call(
            CourtCall.claim(solution, of: name, on: input, window: window, owner: Self.solver), value: value)
    }

    /// Both sides play until nothing is open, and none of their calls fails.
    func play(_ manner: Advocate.Manner = .quick, by challengers: [Address] = [challenger]) throws -> [(
        reply: CourtReply, gas: Gas
    )] {
        var calls: [(CourtReply, Gas)] = []
        // A liar that was caught would tell its story again for as long as it may.
        var said: Set<Bytes> = []
        while try !court.undecided().isEmpty {
            court.height += 1
            try #require(court.height < 200)
            for (who, run) in challengers.map({ ($0, truth) }) + [(Self.solver, story)] {
                for (entry, reply) in Advocate(who, manner: manner).replies(in: try court.undecided(), knowing: run)
                where said.insert(who.bytes + reply.data(to: entry)).inserted {
                    let answer = court.send(reply, to: entry, from: who)
                    #expect(answer.refusal == nil)
                    calls.append((reply, answer.gas))
                }
            }
        }
        return calls
    }

    func refusal(_ reply: CourtReply, to id: UInt64 = 1, from caller: Address = stranger) -> String {
        do { return court.send(reply, to: try court.entry(id), from: caller).refusal ?? "" } catch { return "\(error)" }
    }

    func verdict(_ id: UInt64 = 1) throws -> MoveVerdict { try court.entry(id).verdict }

    func wholeWitness() throws -> Bytes { try #require(truth.witness(of: 0..<solution.steps)) }
}

struct `The court` {
    @Test(arguments: [0, 75, 100] as [UInt64])
    func `catches a lie about a header of Dogecoin in one transaction, without a deposit`(percent: UInt64) throws {
        let hearing = try Hearing.dogecoin(stride: Computation.strideUsual) { $0 * percent / 100 }
        let calls = try hearing.play()
        #expect(try calls.count == 1 && hearing.verdict() == .fallen)
        #expect(calls[0].gas <= 500_000 && !calls[0].reply.takesDeposit)
    }

    @Test
    func `narrows down what no transaction could replay`() throws {
        let hearing = try Hearing.dogecoin(stride: .max) { $0 / 3 }
        #expect(try hearing.play().map(\.reply.takesDeposit) == [true, true, false, false])
        #expect(try hearing.verdict() == .fallen)
    }

    @Test
    func `lets a solver that comes back end what others have begun for it`() throws {
        let hearing = try Hearing.dogecoin(stride: .max)
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2)) == "")
        #expect(hearing.refusal(.report(hearing.truth.states(after: [hearing.solution.steps / 2])), to: 2) == "")
        hearing.court.height += 4
        #expect(try hearing.play().map(\.reply) == [.finalize] && hearing.verdict() == .upheld)
    }

    @Test
    func `gives two honest challengers a game each, and not twice as many in each round`() throws {
        let (alone, both) = (try Hearing { $0 }, try Hearing { $0 })
        let one = try alone.play(.game(parts: 2)).count(where: \.reply.takesDeposit)
        let two = try both.play(.game(parts: 2), by: [Hearing.challenger, Hearing.stranger])
        #expect(try two.count(where: \.reply.takesDeposit) == 2 * one && both.verdict() == .fallen)
    }

    @Test
    func `has a claim checked as far as its first false state, or as the steps reach`() throws {
        let hearing = try Hearing(stride: 20) { _ in 1 }
        let claim = try hearing.court.entry(1).move
        #expect(hearing.truth.check(claim, stepsMax: 1) == .undecided)
        #expect(hearing.truth.check(claim, stepsMax: 20) == .wrong(1) && claim.steps > 40)
    }

    @Test
    func `upholds a claim when its window is over, once, and no sooner`() throws {
        let hearing = try Hearing()
        hearing.court.height += 3
        #expect(hearing.refusal(.finalize).contains("is not over"))
        #expect(hearing.refusal(.refute(segment: 0, witness: try hearing.wholeWitness())).contains("is right"))
        hearing.court.height += 1
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2)).contains("has stood its time"))
        #expect(hearing.refusal(.finalize) == "" && hearing.refusal(.finalize).contains("is decided"))
        #expect(hearing.court.balance(of: Hearing.solver) == Courtroom.wealth)
    }

    @Test
    func `lets no late challenge keep a claim waiting`() throws {
        let hearing = try Hearing()
        hearing.court.height += 3
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2)) == "")
        hearing.court.height += 1
        #expect(hearing.refusal(.challenge(segment: 0, parts: 2)).contains("window of move 1 is over"))
    }

    @Test
    func `decides nothing by a witness that is short, or of another state`() throws {
        let hearing = try Hearing { $0 }
        let (short, later) = (hearing.truth.witness(of: 0..<1) ?? [], hearing.truth.witness(of: 5..<6) ?? [])
        for (witness, words) in [(short, "lacks"), (later, "of state"), ([], "malformed"), ([0, 0], "of state")] {
            #expect(hearing.refusal(.refute(segment: 0, witness: witness)).contains(words))
        }
        #expect(try hearing.verdict() == .open)
    }

    @Test
    func `takes no deposit for a move that had the same number before the chain went back`() throws {
        let (before, now) = (try Hearing { $0 }, try Hearing())
        let challenge = CourtReply.challenge(segment: 0, parts: 2)
        #expect(before.refusal(challenge) == "" && now.refusal(challenge) == "")
        for (reply, id) in [(challenge, 1), (.report([.zero]), 2 as UInt64)] {
            let answer = now.court.send(reply, to: try before.court.entry(id), from: Hearing.challenger)
            #expect(answer.refusal?.contains("something else") == true)
        }
    }

    @Test
    func `knows that a program which has ended stays so`() throws {
        let hearing = try Hearing()
        let real = hearing.solution
        _ = hearing.claim {
            $0 = Solution(steps: 2 * real.steps, ending: RunEnding(status: 99), checkpoints: [real.ending.root])
        }
        _ = hearing.claim { $0.steps = CourtMove.stepsMax }
        _ = hearing.claim { $0.steps -= 1 }
        _ = try hearing.play()
        #expect(try (2...4).map(hearing.verdict) == [.fallen, .upheld, .fallen])
    }

    @Test
    func `names what is wrong with a claim or a program`() throws {
        let hearing = try Hearing()
        let refusals = [
            "steps, found 0": hearing.claim { $0.steps = 0 }, "steps, found 1844": hearing.claim { $0.steps = .max },
            "0 to 0 checkpoints": hearing.claim { ($0.steps, $0.checkpoints) = (1, [.zero]) },
            "bytes of output": hearing.claim { $0.ending = RunEnding(output: Bytes(repeating: 1, count: 1_025)) },
            "in a window": hearing.claim(window: 1), "a deposit of": hearing.claim(value: Courtroom.deposit - 1),
            "starts with": hearing.court.call(CourtCall.deploy([1])),
            "no program": hearing.court.call(CourtCall.program(Hash32(0, 0, 0, 1))),
            "no move 0": hearing.court.call(encodedCall("finalize(uint64)", [.uint(0)])),
        ]
        for (words, answer) in refusals { #expect(answer.refusal?.contains(words) == true, "\(words)") }
    }

    @Test(arguments: [0, 24_574, 24_575, 24_576, 65_536])
    func `keeps an input for all to read`(count: Int) throws {
        let hearing = try Hearing(on: (0..<count).map { UInt8($0 % 251) })
        #expect(try hearing.court.ask(CourtCall.input(1)) == hearing.input)
    }

    @Test(arguments: 1...24 as ClosedRange<UInt64>)
    func `lets the honest side lose nothing, whatever others do`(seed: UInt64) throws {
        var game = try CourtGame(seed: seed)
        #expect(throws: Never.self) { try game.play() }
    }
}
