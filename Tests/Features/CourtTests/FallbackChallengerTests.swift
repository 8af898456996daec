import Chain
import ChainAccess
import CourtContracts
import Crypto
import Primitives
import Testing

@testable import CourtAgents
@testable import CourtSimulator
@testable import Simulator

/// The challenger that rangers run by default.
@Suite struct FallbackChallengerTests {
    private static let window: UInt64 = 20
    private var claim: FalseClaim
    private var ranger: CourtAgent
    /// The block of the false claim.
    private let start: Height

    init() async throws {
        claim = try await FalseClaim(window: Self.window)
        var settings = CourtAgentSettings(key: CourtNetwork.account(4))
        settings.isFallback = true
        ranger = claim.network.startAgent(settings)
        start = try await claim.view().height()
    }

    /// Steps the ranger until the claim is `age` blocks old, and returns how many transactions it has sent.
    private mutating func runRanger(untilAge age: Height) async throws -> Int {
        var sent = 0
        while try await claim.view().height() < start + age { sent += try await claim.step(&ranger).count }
        return sent
    }

    /// Has another account make one move of a bisection game and leave.
    private mutating func challengeOnce() async throws {
        var settings = FalseClaim.challenger
        settings.parts = 2
        var challenger = claim.network.startAgent(settings)
        try await claim.run(&challenger, until: "challenged claim 1")
    }

    @Test mutating func `checks and refutes an unchallenged claim at the middle of its period`() async throws {
        #expect(try await runRanger(untilAge: Self.window / 2 - 1) == 0)
        #expect(!claim.hasLogged("checked claim") && !ranger.isIdle)
        #expect(try await runRanger(untilAge: Self.window / 2 + 4) == 1)
        #expect(try await claim.verdicts() == [.fallen])
        #expect(ranger.isIdle)
    }

    @Test mutating func `never computes a claim that another challenger refutes early`() async throws {
        _ = try await runRanger(untilAge: 1)
        var challenger = claim.network.startAgent(FalseClaim.challenger)
        try await claim.run(&challenger, until: "refuted claim 1")
        let before = claim.lines
        #expect(try await runRanger(untilAge: Self.window) == 0)
        #expect(claim.lines == before)
    }

    @Test mutating func `leaves a challenged claim alone, and finalizes the challenge if nobody does`() async throws {
        try await challengeOnce()
        #expect(try await runRanger(untilAge: Self.window + 8) == 0)
        #expect(try await claim.verdicts() == [.open, .ripe])
        #expect(try await runRanger(untilAge: 2 * Self.window) == 1)
        #expect(try await claim.verdicts() == [.fallen, .upheld])
    }

    @Test mutating func `steps in if the challenger abandons its game`() async throws {
        try await challengeOnce()
        var cheater = claim.network.startAgent(FalseClaim.cheater)
        try await claim.run(&cheater, until: "answered challenge 2")
        _ = try await runRanger(untilAge: 2 * Self.window)
        #expect(try await claim.verdicts() == [.fallen, .upheld, .fallen])
    }

    @Test mutating func `is not held off by a challenge of a correct segment`() async throws {
        claim = try await FalseClaim(window: Self.window, stride: 8)
        let view = try claim.view()
        let entry = try await view.allCourtMoves()[0]
        let sham = CourtReply.challenge(segment: 0, parts: 2).data(to: entry)
        var accomplice = TransactionSender(key: CourtNetwork.account(5))
        try await accomplice.submit(
            ContractCall(to: SystemAddress.court, data: sham, value: entry.move.deposit), on: view)
        claim.network.world.accept(view)
        _ = try await runRanger(untilAge: Self.window - 4)
        #expect(try await claim.verdicts() == [.fallen, .open])
    }

    @Test func `starts a long check early, but still waits with its reply`() async throws {
        let view = try claim.view()
        var schedule = FallbackSchedule()
        try await schedule.read([1], on: view, at: start)
        let (entry, head) = (try await view.allCourtMoves()[0], try await view.head())
        #expect(!schedule.isTimeToCheck(entry, backlog: 1_000_000, at: head))
        #expect(schedule.isTimeToCheck(entry, backlog: CourtAgentSettings.defaultStepsMax, at: head))
        #expect(!schedule.isTimeToSend(.challenge(segment: 0, parts: 2), to: entry, at: head))
    }
}
