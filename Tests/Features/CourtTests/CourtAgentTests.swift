import Chain
import ChainAccess
import CourtAgents
import CourtContracts
import Crypto
import Primitives
import Synchronization
import Testing
import Validation

@testable import CourtSimulator
@testable import Simulator

/// Reports that its first jobs took a minute, as on a machine that was suspended.
private final class StallingRunner: JobRunner {
    private struct Job<Value: Sendable>: BackgroundJob {
        let value: Value
        let duration: Duration

        func poll() -> (value: Value, duration: Duration)? { (value, duration) }
        func cancel() {}
    }

    private let slowRuns: Atomic<Int>

    init(slowRuns: Int) { self.slowRuns = Atomic(slowRuns) }

    func start<Value: Sendable>(_ kind: JobKind, _ work: @escaping @Sendable () -> Value) -> any BackgroundJob<Value> {
        Job(value: work(), duration: slowRuns.subtract(1, ordering: .relaxed).oldValue > 0 ? .seconds(60) : .zero)
    }
}

/// The loop of the solver and the challenger, in situations that are too rare to leave to a seed.
@Suite struct CourtAgentTests {
    @Test func `a challenger that restarts while its move is pending does not make the move again`() async throws {
        var claim = try await FalseClaim()
        var settings = FalseClaim.challenger
        settings.parts = 2
        var agent = claim.network.startAgent(settings)
        _ = try await claim.nextTransaction(of: &agent)

        claim.network.world.pause(0)
        agent = claim.network.startAgent(settings)
        try await claim.run(&agent, until: "checked claim 1: the result is wrong")
        for _ in 0..<10 { #expect(try await claim.step(&agent).isEmpty) }
        #expect(try await claim.verdicts() == [.open], "the challenge must still be pending")

        claim.network.world.resume(0)
        for _ in 0..<30 { #expect(try await claim.step(&agent).isEmpty) }
        #expect(try await claim.verdicts() == [.open, .open])
    }

    @Test func `a challenger sends a lost transaction again`() async throws {
        var claim = try await FalseClaim()
        var agent = claim.network.startAgent(FalseClaim.challenger)
        let lost = try await claim.nextTransaction(of: &agent, isDelivered: false)
        #expect(try await claim.nextTransaction(of: &agent).hash == lost.hash)
        try await claim.run(&agent, until: "refuted claim 1 by replaying")
        #expect(try await claim.verdicts() == [.fallen])
    }

    @Test func `a challenger reloads its state after a rollback, and the false claim still falls`() async throws {
        var claim = try await FalseClaim()
        let before = try await claim.view().height()
        var agent = claim.network.startAgent(FalseClaim.challenger)
        try await claim.run(&agent, until: "refuted claim 1 by replaying")

        claim.network.world.decide(at: 0, back: try await claim.view().height() - before)
        try await claim.run(&agent, until: "was rolled back")
        for _ in 0..<40 { try await claim.step(&agent) }
        #expect(try await claim.view().latestRecovery()?.height == before)
        #expect(try await claim.verdicts() == [.fallen])
    }

    @Test func `a challenger reprices a move that the base fee has passed`() async throws {
        // The gas target is so low that one large transaction multiplies the base fee.
        var claim = try await FalseClaim { $0.elasticity = 1_000 }
        var agent = claim.network.startAgent(FalseClaim.challenger)
        let first = try await claim.nextTransaction(of: &agent, isDelivered: false)

        var burner = TransactionSender(key: CourtNetwork.account(5))
        let view = try claim.view()
        // The INVALID opcode consumes all gas.
        try await burner.submit(ContractCall(to: nil, data: [0xfe]), gasLimit: TransactionSender.gasMax, on: view)
        claim.network.world.accept(view)
        for _ in 0..<20 where try claim.view().fees().baseFee <= first.maxFeePerGas { await claim.network.advance() }
        let baseFee = try claim.view().fees().baseFee
        try #require(baseFee > first.maxFeePerGas)

        let second = try await claim.nextTransaction(of: &agent)
        #expect(second.nonce == first.nonce && second.data == first.data && second.maxFeePerGas > baseFee)
        try await claim.run(&agent, until: "refuted claim 1 by replaying")
    }

    @Test(arguments: [(slowRuns: 2, line: "submitted a result for task 1"), (slowRuns: 3, line: "skipped task 1")])
    func `a solver skips a task only if three runs in a row are too slow`(slowRuns: Int, line: String) async throws {
        var claim = try await FalseClaim()
        var challenger = claim.network.startAgent(FalseClaim.challenger)
        try await claim.run(&challenger, until: "refuted claim 1 by replaying")
        let settings = CourtAgentSettings(key: CourtNetwork.account(4), solving: CourtAgentSettings.Solving())
        var solver = CourtAgent(settings, market: claim.network.market, jobs: StallingRunner(slowRuns: slowRuns))
        try await claim.run(&solver, until: line)
    }

    @Test func `an action that keeps failing is logged at failures 1, 2, 4 and 8`() async throws {
        var claim = try await FalseClaim()
        // This account has no balance.
        var agent = claim.network.startAgent(CourtAgentSettings(key: CourtNetwork.account(9)))
        try await claim.run(&agent, until: "could not refute claim 1")
        let first = try await claim.view().height()
        for _ in 0..<100 where try await claim.view().height() < first + 10 { try await claim.step(&agent) }
        #expect(claim.lines.count { $0.hasPrefix("could not refute claim 1") } == 4)
    }
}
