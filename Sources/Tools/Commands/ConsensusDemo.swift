import ArgumentParser
import ChainAccess
import ChainClient
import Configuration
import FaultCatalog
import IncidentClient
import Incidents
import Lab
import LabRunner
import Launcher
import Misconduct
import NodeAPI
import Primitives
import Waiting

/// The story of how-it-works.md: what one, two and three faulty validators out of four can do.
struct ConsensusDemo {
    static let demo: Demo = .init(
        "consensus",
        summary: "How four validators agree, and why two can fork the chain but one cannot. Under a minute."
    ) { try await ConsensusDemo($0).run() }

    private static let timeout: Duration = DurationArgument.defaultWait.duration
    private static let pollInterval: Duration = .milliseconds(250)
    /// It leads every provable fault, so that the validator that remains at the end has never been convicted.
    private static let culprit: String = "cn1"

    private let network: LocalNetwork
    private let narrator: DemoNarrator

    private init(_ stage: Demo.Stage) async throws {
        var wishes: Up.Wishes = .init()
        // Censorship takes a dozen blocks to show, which then come as fast as its transfers.
        (wishes.blockTime, wishes.basePort) = (.zero, stage.basePort)
        network = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }.0
        narrator = stage.narrator
    }

    private func run() async throws {
        narrator.showDashboard(of: network)
        narrator.say(
            """
            Four validators, cn1 to cn4, vote on blocks. A decision needs a quorum, which is three of the four.
            Two rangers, rn1 and rn2, have no vote. They check every block and every vote.
            Each line that starts with $ is a command that you can also run on a network of your own.
            """)
        try await normalRound()
        try await silentProposer()
        try await equivocation()
        try await partition()
        try await censorship()
        try await fork()
        try await invalidBlock()
        narrator.say(
            """
            One faulty validator out of four can only cause delays. Two can stall or fork the chain.
            Three can also seal an invalid block. Their own signatures prove a fork or an invalid block.
            """)
    }

    // MARK: The steps

    private func normalRound() async throws {
        try await narrator.step("A normal round")
        narrator.say(
            """
            The validators take turns to propose a block. Each one checks it and sends its first vote, a prepare.
            A validator that has three prepares sends its second vote, a commit. Three commits seal the block: it is final.
            """)
        try await explain(nil, "three validators seal a block in its first round") {
            $0.ending == .sealed && $0.rounds.count == 1 && $0.quorum == 3
        }
    }

    private func silentProposer() async throws {
        try await narrator.step("A proposer stays silent")
        narrator.say("If no block arrives in time, the validators start a new round with the next proposer.")
        let height: Height = try await inject(.silentProposer, convicting: 0)
        try await explain(height, "a later round seals the block") {
            $0.ending == .sealed && $0.rounds.count > 1
        }
        narrator.say("The block was only delayed. Nobody is convicted, because a broken link would look the same.")
    }

    private func equivocation() async throws {
        try await narrator.step("One faulty validator cannot fork the chain")
        narrator.say(
            """
            A fork is two sealed blocks with the same block number, or height.
            \(Self.culprit) tries to cause one by proposing different blocks to different validators. This is called equivocation.
            """)
        let height: Height = try await inject(.equivocatingProposer, convicting: 1)
        try await explain(height, "only one block is sealed") { $0.ending == .sealed }
        narrator.say(
            """
            Only one block is sealed. Two blocks would need three votes each, so six in all.
            \(Self.culprit) can vote for both, but each of the three honest validators votes for only one. That makes five.
            """)
    }

    /// Heals within the step, because rounds would get longer while the user pauses.
    private func partition() async throws {
        try await narrator.step("The network splits in half")
        narrator.say("Neither half has three votes, so the chain stalls instead of forking.")
        try await perform(PartitionCommand.self, "partition cn1,cn2 / cn3,cn4")
        let stall: HeightExplanation = try await explain(nil, "a round fails without a quorum") {
            $0.ending == .noQuorum && $0.rounds.count > 1
        }
        try await perform(HealCommand.self, "heal")
        try await explain(stall.height, "the chain resumes") { $0.ending == .sealed }
        narrator.say("The chain has resumed by itself.")
    }

    private func censorship() async throws {
        try await narrator.step("The validators censor an account")
        narrator.say(
            """
            All four leave one account's transfers out of their blocks. These blocks are still valid.
            Rangers report it, but cannot prove it: a validator could claim that the transfers never arrived.
            """)
        try await inject(.censorship, convicting: 0)
        let chain: ChainClient = network.chainClient()
        let account: Address = network.record.accounts[FaultLab.censoredAccount].address
        let nonce: UInt64 = try await chain.nonce(of: account, at: .latest)
        try await perform(InjectCommand.self, "inject --cancel")
        try await wait(until: "a censored transfer is included") {
            try await chain.nonce(of: account, at: .latest) > nonce
        }
        narrator.say("The account's transfers get into blocks again. One honest proposer is enough for that.")
    }

    private func fork() async throws {
        try await narrator.step("Two faulty validators fork the chain")
        narrator.say(
            """
            Two validators vote for both blocks, which gives four of the six votes.
            They show each honest validator a different block, while the messages between those two are held back.
            """)
        let height: Height = try await inject(.fork, convicting: 2)
        try await explain(height, "two blocks are sealed") {
            $0.ending == .forked && $0.rounds.flatMap(\.sealed).count == 2
        }
        try await waitForHalt()
        narrator.say(
            """
            Each block has three votes, although the honest validators broke no rule. Nodes halt when they see both.
            Any two quorums have two validators in common. Those two have signed the evidence against themselves.
            """)
        try await narrator.step("The operators recover from the fork")
        narrator.say("Recovery discards both blocks. This time it keeps the guilty validators, for the next step.")
        try await recover("recover --keep-validators", at: height, leaving: 4)
    }

    private func invalidBlock() async throws {
        try await narrator.step("Three faulty validators seal an invalid block")
        narrator.say("Three validators are a quorum by themselves. They seal a block that creates money from nothing.")
        let height: Height = try await inject(.hiddenMint, convicting: 3)
        try await explain(height, "the honest nodes reject the sealed block") { $0.ending == .invalid }
        narrator.say(
            """
            Votes could not stop this block. But the rangers executed it, got a different result, and halted.
            Anyone with the genesis file can verify their proof.
            """)
        try await narrator.step("The operators remove the guilty validators")
        narrator.say("Recovery discards the invalid block. The chain continues with the one honest validator.")
        try await recover("recover", at: height, leaving: 1)
    }

    // MARK: The commands

    private func show(_ command: String) { say("$ \(Invocation.name) \(command)") }

    private func perform<Command: AsyncParsableCommand>(_ type: Command.Type, _ line: String) async throws {
        show(line)
        let arguments: [String] = line.split(separator: " ").dropFirst().map(String.init)
        var command: Command = try type.parse(["--dir", network.folder.path] + arguments)
        try await command.run()
        say("")
    }

    /// Runs the trial of `inject --wait`, checks how many validators it convicts, and returns its height.
    @discardableResult
    private func inject(_ fault: FaultKind, convicting count: Int) async throws -> Height {
        // A node that lags behind would miss its part in the fault.
        try await network.barrier()
        let lab: FaultLab = .init(network)
        let node: String? = fault == .censorship ? nil : Self.culprit
        var injection: Injection = try lab.injection(of: fault, by: node)
        if fault == .censorship { injection.censorship = try lab.censorship(of: nil, by: []) }
        show("inject \(fault.rawValue)\(node.map { " --node \($0)" } ?? "") --wait")
        let lookout: FaultLookout = try await .init(for: fault, named: fault.rawValue, at: nil, in: network)
        var trial: FaultTrial = .init(
            injection, at: .ahead(fault == .censorship ? 1 : 2), observers: try lookout.observers, requirement: .any,
            patience: Self.timeout)
        if fault == .censorship { trial.allowForCensorship(in: network, sendingTransfers: true) }
        let answer: FaultAnswer = try await trial.run(in: network) { _ in }
        try Task.checkCancellation()
        narrator.say(answer.lines(in: network).joined(separator: "\n"))
        try check(answer.judgment.isAsExpected == true, "the fault is detected, and no honest node is accused")
        try check(answer.judgment.convicted.count == count, "it convicts \(count.counted("validator"))")
        return answer.judgment.outcome.injection.height
    }

    /// Prints what `explain` reports once that supports the claim, or else its last report.
    @discardableResult
    private func explain(_ height: Height?, _ claim: String, holds: (HeightExplanation) -> Bool) async throws
        -> HeightExplanation
    {
        show("explain" + (height.map { " \($0)" } ?? ""))
        let poll: Poll = .init(every: Self.pollInterval, atMost: Self.timeout)
        while true {
            let explanation: HeightExplanation = try await FaultLab(network).inquiry().explanation(of: height)
            if !holds(explanation), await poll.next() { continue }
            narrator.say(explanation.lines.joined(separator: "\n"))
            try check(holds(explanation), claim)
            return explanation
        }
    }

    private func recover(_ command: String, at height: Height, leaving validators: Int) async throws {
        try await perform(RecoverCommand.self, command)
        try await wait(until: "a council of \(validators) seals a new block \(height)") {
            let explanation: HeightExplanation = try await FaultLab(network).inquiry().explanation(of: height)
            return explanation.ending == .sealed && explanation.committee.count == validators
        }
        try await wait(until: "the chain is live") { await network.diagnosis().isLive }
        narrator.say("The chain is live again, with a new block \(height) and \(validators.counted("validator")).")
    }

    private func waitForHalt() async throws {
        try await wait(until: "the nodes halt") { await network.diagnosis().stop?.witness.status?.stopped != nil }
    }

    private func wait(until claim: String, holds: () async throws -> Bool) async throws {
        try check(try await Poll(every: Self.pollInterval, atMost: Self.timeout).until(holds), claim)
    }
}
