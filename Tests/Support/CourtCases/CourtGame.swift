import Chain
import CourtAgents
import CourtContracts
import Primitives
import Wasm
import WasmCases

/// A dispute about a random program, drawn from a seed: one honest party, a liar who plays well and may fall silent, and a
/// vandal who moves for either side and calls the judge with anything.
public struct CourtGame {
    private static let honest = Courtroom.people[0], absent = Courtroom.people[1]
    private static let liar = Courtroom.people[2], vandal = Courtroom.people[3]
    private static let blocksMax: Height = 2_000
    private static let gasPrice: UInt256 = 2_000_000_000

    private var random: SeededGenerator
    private let court: Courtroom
    private let truth: Computation
    private let story: Computation
    private let window: UInt64
    private let solver: Address
    private let hasVandal: Bool
    /// Calls until each falls silent.
    private var left: (liar: UInt64, vandal: UInt64)
    /// What the honest party's calls took, but for those about its own first claim, which a task's reward pays for.
    private var gas: Gas = 0

    public init(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let (module, input) = (RandomProgram.module(seed: seed), Bytes(0..<UInt8(random.pick(0...200))))
        let program = try WasmProgram(module: module)
        (court, truth, story) = (
            try Courtroom(), Computation(program, input: input), Computation(program, input: input)
        )
        let (stride, place) = (random.oneOf([200, 3_000, UInt64.max]), random.next())
        guard let right = truth.solve(stepsMax: 1 << 30, stride: stride),
            let wrong = story.solve(
                stepsMax: 1 << 30, stride: stride, lieAt: { [1, $0, place % $0][min(2, Int(place >> 61))] })
        else { throw CourtBreach(description: "the program does not end") }
        (window, solver) = (random.pick(2...4), random.oneOf([Self.honest, Self.absent, Self.liar, Self.liar]))
        hasVandal = random.chance(70)
        left = (random.oneOf([0, random.pick(1...8), 30]), hasVandal ? random.pick(1...25) : 0)
        self.random = random
        let name: Hash32 = try court.ask(CourtCall.deploy(module))
        let claim = CourtCall.claim(
            solver == Self.liar ? wrong : right, of: name, on: input, window: window, owner: solver)
        let _: UInt64 = try court.ask(claim, from: solver, value: Courtroom.deposit)
    }

    /// Plays to the end.
    ///
    /// - Returns: How many moves there were.
    /// - Throws: `CourtBreach` where the honest side has lost anything, or something is stuck.
    public mutating func play() throws -> UInt64 {
        let honest = Advocate(Self.honest, manner: manner())
        let (liar, nap) = (Advocate(Self.liar, manner: manner()), random.pick(1...window))
        while case let dispute = try court.undecided(), !dispute.isEmpty {
            try require(court.height < Self.blocksMax, "the dispute does not end")
            // All see the last block, and the honest party comes last in the next.
            court.height += 1
            for (entry, reply) in liar.replies(in: dispute, knowing: story) where left.liar > 0 {
                left.liar -= 1
                court.send(reply, to: entry, from: Self.liar)
            }
            while left.vandal > 0, random.chance(60) { vandalize(random.oneOf(dispute)) }
            for entry in dispute where entry.verdict == .ripe && entry.move.owner != Self.honest {
                court.send(.finalize, to: entry, from: Self.vandal)
            }
            guard court.height % nap == 0 else { continue }
            for (entry, reply) in honest.replies(in: dispute, knowing: truth) {
                let answer = court.send(reply, to: entry, from: Self.honest)
                if entry.id != 1 || reply != .finalize { gas += answer.gas }
            }
        }
        return try judge()
    }

    private mutating func manner() -> Advocate.Manner {
        random.oneOf([.quick, .game(parts: 2), .game(parts: random.pick(CourtMove.partsAllowed))])
    }

    private mutating func vandalize(_ entry: DocketEntry) {
        left.vandal -= 1
        let (move, segment) = (entry.move, Int(random.pick(0...UInt64(entry.move.segmentCount))))
        let ends = move.boundaries.dropFirst(min(segment, move.segmentCount - 1)).prefix(2).map(\.self)
        let reply: CourtReply =
            switch (random.pick(0...9), move.isClaim != random.chance(5)) {
            case (0, _): .finalize
            case (1...3, true): .refute(segment: segment, witness: witness(of: ends[0]..<ends[1]))
            case (1...3, false): .settle(witness: witness(of: ends[0]..<ends[1]))
            case (_, true): .challenge(segment: segment, parts: random.oneOf([0, 1, 2, 2, 2, 3, 7, 64, 65]))
            case (_, false): .report(checkpoints(for: move))
            }
        court.send(reply, to: entry, from: Self.vandal)
    }

    /// True ones, the liar's, or such with some that are nobody's.
    private mutating func checkpoints(for move: CourtMove) -> [Hash32] {
        let steps = CourtMove.boundaries(
            of: move.first..<move.first + move.steps, segments: max(1, move.answerSegments))
        let (states, noise) = (random.oneOf([truth, story]).states(after: steps), random.oneOf([0, 0, 30 as UInt64]))
        return states.dropFirst().dropLast().map { random.chance(noise) ? RunEnding(status: 1).root : $0 }
    }

    private mutating func witness(of stretch: Range<UInt64>) -> Bytes {
        let other = random.oneOf([stretch, stretch, stretch.prefix(1), stretch.upperBound..<stretch.upperBound + 1])
        var witness = truth.witness(of: other) ?? [0]
        let place = Int(random.next() % UInt64(witness.count))
        switch random.pick(0...4) {
        case 0: witness[place] ^= 1 << random.pick(0...7)
        case 1: witness.removeSubrange(place...)
        case 2: witness = RunEnding(status: 1).witness
        default: break
        }
        return witness
    }

    private func judge() throws -> UInt64 {
        let count: UInt64 = try court.ask(CourtCall.count)
        let entries = try (1...count).map(court.entry)
        try require(
            entries[0].verdict == (solver == Self.liar ? .fallen : .upheld), "the claim is \(entries[0].verdict)")
        for entry in entries where entry.move.owner == Self.honest {
            try require(entry.verdict == .upheld, "the honest party's move \(entry.id) is \(entry.verdict)")
        }
        // A vandal that happens to be right can be quicker, and take a prize.
        let fees = hasVandal ? 0 : UInt256(gas) * Self.gasPrice
        try require(court.balance(of: Self.honest) >= Courtroom.wealth + fees, "the honest party is poorer")
        try require(court.balance(of: Self.absent) == Courtroom.wealth, "the absent solver is poorer")
        let burnt = UInt256(UInt64(entries.count { $0.verdict == .fallen })) * (Courtroom.deposit >> 2)
        let owned = (Courtroom.people + [court.rules.pocFund]).map(court.balance).reduce(0, +)
        try require(owned + burnt == 4 * Courtroom.wealth, "money was made or lost")
        try require(court.balance(of: SystemAddress.court).isZero, "the court has kept money")
        return count
    }

    private func require(_ condition: Bool, _ breach: @autoclosure () -> String) throws {
        guard condition else { throw CourtBreach(description: breach()) }
    }
}
