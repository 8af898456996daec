import ArgumentParser
import Chain
import Configuration
import Coordination
import Incidents
import JSON
import Launcher
import NodeAPI
import Plans
import Primitives
import Waiting

struct RecoverCommand: ActionCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Recover from an invalid sealed block, a fork or a lost quorum.",
        discussion: """
            The chain is rolled back to the last good block. Validators that are proven guilty are removed from the \
            council and continue as observers. `add validator NAME` votes one back in. Transactions from the discarded \
            blocks run again, and those that cannot are listed with the reason. The exit code is 2 if some are still \
            undecided after 30 s without progress, or if the chain is stalled afterwards. Run the command again to \
            continue waiting.
            """)

    @Flag(
        name: .customLong("keep-validators"),
        help: "Keep the guilty validators in the council, for example after an injected fault.")
    var keep = false
    @Option(
        help: ArgumentHelp(
            "Also remove these validators, such as cn3,cn4. This resumes a chain whose quorum is lost for good.",
            valueName: "nodes"))
    var without: [String] = []
    @Option(
        help: ArgumentHelp(
            "After a fork, keep this node's branch instead of returning to the common block.", valueName: "node"),
        completion: .processes)
    var prefer: String?
    @Flag(help: "Print what would be done, and change nothing.")
    var dryRun = false
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        let network = try await options.open()
        let way = NetworkRollback(network)
        let lost: [Address] = try without.flatMap { $0.split { $0 == "," || $0 == " " } }.map {
            try network.record.member(String($0))
        }
        let request: RecoveryRequest = .init(
            keepsValidators: keep, lost: lost, preferred: try prefer.map(network.record.node)?.name)
        guard let plan = try await way.plan(request) else { return try await reportEarlierRecovery(way, in: network) }
        let guilty: [NodeRecord] = way.records(of: plan.removed)
        let height: Height = plan.height
        announce(plan, removing: guilty)
        try warnOfOlderChildren(in: network)
        let removed: JSONValue = .texts(guilty.map(\.name))
        guard !dryRun else {
            var dropped: [Hash32] = []
            if let prefer { dropped = try await way.conflicts().losers(preferring: prefer, through: height) }
            for hash in dropped { say("transaction \(hash) would lose a double spend") }
            return Verdict(
                .yes,
                document: [
                    "recovered": false, "height": .integer(height), "removed": removed, "dropped": .texts(dropped),
                ])
        }
        let outcome = try await interruptible { () throws(TestnetError) in try await way.carryOut(plan) }
        return try await report(outcome, removing: guilty, in: network)
    }

    private func announce(_ plan: RecoveryPlan, removing guilty: [NodeRecord]) {
        if let fault = plan.fault {
            say("\(fault.reason)\(fault.signers.isEmpty ? "" : "; signed by \(fault.signerNames.listing)")")
        }
        let action: String =
            plan.branch.map { "\(dryRun ? "would keep" : "keeping") the branch of \($0.node) up to block \($0.head)" }
            ?? "\(dryRun ? "would roll back" : "rolling back") to block \(plan.height)"
        let removal: String = " and \(dryRun ? "remove" : "removing") \(guilty.map(\.name).listing) from the council"
        say(action + (guilty.isEmpty ? "" : removal))
        for warning in plan.warnings { Console.complain("\(warning)\n") }
    }

    /// An earlier command may have ended before its replay did.
    private func reportEarlierRecovery(_ way: NetworkRollback, in network: any NetworkView) async throws -> Verdict {
        say("nothing to recover from: \(PlanRefusal.nothingToRecover.reason)")
        let diagnosis: Diagnosis = await network.diagnosis()
        if diagnosis.cause != nil { say(network.pastable(diagnosis.text)) }
        let document: JSONValue = ["recovered": false, "height": .null, "removed": .array([]), "dropped": .array([])]
        guard !dryRun, diagnosis.isLive else { return Verdict(dryRun ? .yes : .no, document: document) }
        guard diagnosis.era > 0 else { return Verdict(.yes, document: document) }
        let replay: ReplayAccount = try await interruptible { () throws(TestnetError) in try await way.awaitReplay() }
        replay.tell(of: "the latest rollback", in: network)
        let fields: [String: JSONValue] = replay.discarded > 0 ? replay.fields : [:]
        return Verdict(replay.isComplete ? .yes : .unknown, document: document.setting(fields))
    }

    private func warnOfOlderChildren(in network: any NetworkView) throws {
        for name in network.descendantNames where try !network.descendant(name).rules().hasTreeRules {
            Console.complain(
                "warning: the child chain \(name) has the rules of an older version, and will receive no more "
                    + "messages. Withdraw its funds afterwards with \(try network.descendant(name).location.command("reset"))\n"
            )
        }
    }

    private func report(_ outcome: NetworkRollback.Outcome, removing guilty: [NodeRecord], in network: any NetworkView)
        async throws -> Verdict
    {
        say(
            outcome.hasNextBlock
                ? "block \(outcome.height + 1) reached \(outcome.nodes) after \(outcome.duration.seconds(digits: 2)) s"
                : outcome.text(of: prefer == nil ? "rolled back to" : "kept the branch up to"))
        outcome.replay.tell(of: "the discarded blocks", in: network)
        await network.updateDisruptionBudget { say($0) }
        let lost: [NodeRecord] = try network.local?.forgetLost(among: guilty) ?? []
        if !lost.isEmpty { say("took \(lost.map(\.name).enumeration) off the list of nodes, for lack of a directory") }
        let known: [NodeRecord] = guilty.filter { network.record.nodes.contains($0) && !lost.contains($0) }
        if known.count > Self.advicesMax { say("the following applies to each of \(known.map(\.name).enumeration)") }
        for node in known.prefix(known.count > Self.advicesMax ? 1 : Self.advicesMax) {
            say("to add \(node.name) to the council again: \(network.command("add validator \(node.name)"))")
        }
        let document: JSONValue = JSONValue.object(outcome.fields).setting([
            "recovered": true, "removed": .texts(guilty.map(\.name)),
        ])
        guard outcome.replay.isComplete else { return Verdict(.unknown, document: document) }
        // On a chain that mines on request, no next block has shown that the council works.
        guard !outcome.hasNextBlock, case let diagnosis = await diagnosisOnceVoting(of: network),
            diagnosis.stall?.canAgree == false
        else { return Verdict(.yes, document: document) }
        say(network.pastable(diagnosis.text))
        return Verdict(.unknown, document: document)
    }

    /// A validator whose vote log is a copy could not ask its peers while it was halted, and does so after the rollback.
    private func diagnosisOnceVoting(of network: any NetworkView) async -> Diagnosis {
        var diagnosis: Diagnosis = await network.diagnosis()
        // No single node's event says that all have finished.
        let poll: Poll = .init(every: .milliseconds(100), atMost: Self.recollectionTimeout)
        while diagnosis.stall?.canAgree == false,
            diagnosis.current.contains(where: { $0.status?.silentThrough != nil }),
            await poll.next()
        {
            diagnosis = await network.diagnosis()
        }
        return diagnosis
    }

    private static let recollectionTimeout: Duration = .seconds(10)
    /// With more removed validators, one stands for all in the advice.
    private static let advicesMax: Int = 8
}
