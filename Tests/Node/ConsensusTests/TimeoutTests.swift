import Chain
import Consensus
import Primitives
import Testing

@Suite struct TimeoutTests {
    @Test func `timeouts double and stop at the cap`() {
        let policy = TimeoutPolicy(base: .milliseconds(500), cap: .seconds(10))
        let expected: [Duration] = [
            .milliseconds(500), .seconds(1), .seconds(2), .seconds(4), .seconds(8), .seconds(10), .seconds(10),
        ]
        for (round, timeout) in expected.enumerated() { #expect(policy.timeout(of: UInt64(round)) == timeout) }
        #expect(policy.timeout(of: .max) == .seconds(10))
    }

    @Test func `a dead proposer costs at most two block periods`() {
        for blockTime in [Duration.seconds(1), .seconds(2), .seconds(5)] {
            let policy = TimeoutPolicy(blockTime: blockTime)
            // The period itself, then the timer of round 0; round 1 proposes at once.
            #expect(blockTime + policy.timeout(of: 0) < blockTime * 2)
        }
    }

    @Test func `the timer of round 0 starts after the block period`() throws {
        var assembly = try Assembly(count: 4)
        let actions = assembly.validators[0].begin(1, committee: assembly.committee, patience: .seconds(1))
        guard case .startTimer(0, let after) = actions.first else {
            Issue.record("expected a timer, found \(actions)")
            return
        }
        #expect(after == .milliseconds(1_500))
    }

    @Test func `what ends an idle wait starts the timer of round 0 anew`() throws {
        var assembly = try Assembly(count: 4)
        _ = assembly.validators[0].begin(1, committee: assembly.committee, patience: .seconds(60))
        let first = assembly.validators[0].blockIsDue(restartTimer: true)
        guard case .startTimer(0, let after) = first.first else {
            Issue.record("expected a timer, found \(first)")
            return
        }
        #expect(after == .milliseconds(500))
        // Once: a stream of transactions must not put the timer off for ever.
        #expect(assembly.validators[0].blockIsDue(restartTimer: true).isEmpty)
    }

    @Test func `a new height starts with a short timer again`() throws {
        var assembly = try Assembly(count: 4)
        assembly.begin()
        for _ in 0..<6 { assembly.timeout(0) }
        #expect(assembly.timers[0]?.after == .seconds(10))
        assembly.begin(height: 2)
        #expect(assembly.timers[0]?.after == .milliseconds(500))
    }

    @Test func `rounds last as long as blocks take to build and to execute`() {
        let policy = TimeoutPolicy(base: .milliseconds(500), cap: .seconds(10))
        #expect(policy.timeout(of: 0, work: .milliseconds(200)) == .milliseconds(500))
        #expect(policy.timeout(of: 0, work: .seconds(3)) == .seconds(6))
        #expect(policy.timeout(of: 1, work: .seconds(3)) == .seconds(12))
        #expect(policy.timeout(of: 9, work: .seconds(3)) == .seconds(12))
    }

    @Test func `a round goes on while its proposal is being executed, but not for ever`() throws {
        var assembly = try Assembly(count: 4)
        assembly.begin()
        let proposer = assembly.proposer(0)
        let listener = (proposer + 1) % 4
        _ = assembly.validators[proposer].blockIsDue(restartTimer: false)
        let block = Assembly.block("slow")
        let vote = assembly.sign(.proposal(of: block, round: 0), by: proposer)
        let proposal = try VerifiedProposal(
            checking: Proposal(vote: vote, block: block), in: assembly.context, scheme: Assembly.scheme)
        let asked = assembly.validators[listener].receive(proposal)
        guard case .validate = asked.first else {
            Issue.record("expected an execution, found \(asked)")
            return
        }
        var waited = Duration.zero
        while assembly.validators[listener].round == 0 {
            for case .startTimer(_, let after) in assembly.validators[listener].timeout(round: 0, height: 1) {
                waited += after
            }
        }
        #expect(waited >= TimeoutPolicy.overtimeMax && waited < TimeoutPolicy.overtimeMax + .seconds(2))
    }

    @Test func `a validator ahead of the others waits for them, but not for ever`() throws {
        var assembly = try Assembly(count: 4)
        assembly.begin()
        assembly.fireTimer(of: 0)
        for _ in 0..<TimeoutPolicy.roundsAwaited { assembly.fireTimer(of: 0) }
        #expect(assembly.validators[0].round == 1)
        assembly.fireTimer(of: 0)
        #expect(assembly.validators[0].round == 2)
    }

    @Test func `a validator that enters a round alone starts its timer`() throws {
        var assembly = try Assembly(count: 4)
        assembly.begin()
        assembly.fireTimer(of: 0)
        #expect(assembly.timers[0]?.round == 1)
        #expect(assembly.timers[0]?.after == .seconds(1))
    }

    @Test func `a round has its full time once enough others have come to it`() throws {
        var assembly = try Assembly(count: 4)
        assembly.begin()
        for validator in 0..<3 { assembly.timeout(validator) }
        assembly.timers[0] = nil
        try assembly.pass(from: 1, to: [0])
        #expect(assembly.timers[0] == nil)
        try assembly.pass(from: 2, to: [0])
        #expect(assembly.timers[0]?.round == 1 && assembly.timers[0]?.after == .seconds(1))
        assembly.fireTimer(of: 0)
        #expect(assembly.validators[0].round == 2)
    }

    @Test func `a timer of a round that is over changes nothing`() throws {
        var assembly = try Assembly(count: 4)
        assembly.begin()
        assembly.timeout(0)
        let stale = assembly.validators[0].timeout(round: 0, height: 1)
        #expect(stale.isEmpty && assembly.validators[0].round == 1)
    }
}
