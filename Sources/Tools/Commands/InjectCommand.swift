import ArgumentParser
import ChainClient
import Configuration
import FaultCatalog
import FaultProofs
import IncidentClient
import Incidents
import JSON
import Lab
import LabRunner
import Launcher
import Misconduct
import NodeAPI
import Primitives
import Scenarios

struct InjectCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "inject", abstract: "Inject a fault: make a node misbehave in an upcoming block.",
        discussion: """
            Fault levels:
            \(Reports.levels.joined(separator: "\n"))

            With --wait, the exit code reports the result: 0 if the fault was detected as --require specifies; 1 if it \
            was not, did not occur, or an honest node was accused; 2 if it could not be injected.

            To reach a round above 0, the proposers of the earlier rounds stay silent.

            Example: `\(Invocation.testnet("inject wrong-state-root --level P --wait 10s"))`
            """)

    @Argument(help: "The name of the fault (see --list), custom, or random.", completion: .faults)
    var fault: String?
    @Option(
        help: ArgumentHelp(
            "The faulty node (default: the proposer of the block). "
                + "Censorship takes a list such as cn1,cn2 (default: all).", valueName: "name"),
        completion: .processes)
    var node: String?

    @Option(
        help: ArgumentHelp(
            "For censorship: the number of a development account, or any address.  "
                + "Without it, account 1 is censored, and --wait sends transfers from it.", valueName: "number"))
    var account: AccountArgument?
    @Option(
        help: ArgumentHelp(
            "For the levels sealed, availability and fork: how many validators take part, or a list such as cn1,cn2 "
                + "(default: as many as the fault needs). With too few, the verdict is failed.",
            valueName: "count or names"))
    var colluders: ColludersArgument?
    @Option(help: "A block number, or +N for the Nth block from now (default: +2).")
    var height: HeightArgument?
    @Option(help: "The fault level, by name or by code (default: the first level that --list shows for the fault).")
    var level: String?
    @Option(help: "The consensus round, at most 4 (default: depends on the fault).")
    var round: UInt64?
    @Option(
        help: ArgumentHelp("Selects a variant of the fault. The same seed gives the same variant.", valueName: "number")
    )
    var seed: UInt64 = 0
    @Option(
        defaultAsFlag: DurationArgument.defaultWait, parsing: .next,
        help: ArgumentHelp(
            "Wait up to this long after the fault occurs, such as 10s, and report which nodes detected it.",
            valueName: "time"))
    var wait: DurationArgument?
    @Option(
        help: ArgumentHelp(
            "With --wait: which honest nodes must detect the fault (default: any, which includes validators).",
            valueName: "nodes"))
    var require: RequirementArgument?
    @Flag(name: .customLong("repeat"), help: "Repeat the fault at every turn until it is cancelled.")
    var repeats: Bool = false
    @Flag(help: "Show what has come of each injection, the unresolved ones first.")
    var status: Bool = false
    @Flag(help: "Print the result as JSON.")
    var json = false
    @Flag(help: "List the faults that can be injected.")
    var list = false
    @Flag(
        name: .customLong("cancel"),
        help: "Cancel all injected faults that have not started yet, release withheld blobs, and correct skewed clocks."
    )
    var callOff = false
    @OptionGroup var edits: FaultFileOptions

    @Flag(help: "Inject nothing, and report which rule the edited block would break.")
    var dryRun: Bool = false

    @Flag(name: .customLong("print"), help: "Inject nothing, and print the fault as a file.")
    var printsFile: Bool = false

    @OptionGroup var options: NetworkOptions

    private var name: String? { fault ?? (edits.isGiven ? FaultKind.custom.rawValue : nil) }

    private var isRandom: Bool { fault == "random" && !edits.isGiven }

    func validate() throws {
        guard edits.file == nil || name == FaultKind.custom.rawValue else {
            throw ValidationError("expected either a fault name or --file")
        }
        guard [dryRun, printsFile, wait != nil].count(where: \.self) <= (name == nil && wait == nil ? 0 : 1) else {
            throw ValidationError("expected a fault with at most one of --dry-run, --print and --wait")
        }
        guard [name != nil, list, status, callOff].count(where: { $0 }) == 1 else {
            throw ValidationError("expected exactly one of a fault name, --list, --status and --cancel")
        }
        guard wait.map({ $0.duration > .zero }) ?? true else {
            throw ValidationError("--wait: expected more than 0")
        }

        guard account == nil || name == FaultKind.censorship.rawValue else {
            throw ValidationError("--account is only for censorship")
        }
        guard require == nil || wait != nil else { throw ValidationError("--require needs --wait") }
        guard name != nil || colluders == nil else { throw ValidationError("--colluders requires a fault name") }
        guard name != nil || !repeats else { throw ValidationError("--repeat requires a fault name") }
        guard name != nil || wait == nil else { throw ValidationError("--wait requires a fault name") }
    }

    var isCheck: Bool { dryRun || wait != nil }

    func verdict() async throws -> Verdict {
        if let name, dryRun { return try await preview(name) }
        if let name, let wait { return try await ask(name, for: wait.duration) }
        try await perform()
        return .yes
    }

    private func perform() async throws {
        if list {
            guard !json else {
                return sayJSON(
                    .array(
                        FaultKind.builtIn.map {
                            [
                                "name": .string($0.rawValue), "levels": .texts($0.levels.map(\.rawValue)),
                                "summary": .string($0.row.summary),
                            ]
                        }))
            }
            let files: [FaultDescription] = try ShippedFault.all().map { FaultDescription(name: $0.name, row: $0.row) }
            for line in Reports.faultKinds(FaultDescription.builtIn + files) { say(line) }
        } else if callOff {
            try await cancel()
        } else if status {
            try await showStatus()
        } else if let name {
            if printsFile {
                _ = try known(name)
                return sayJSON(
                    JSONValue(
                        valuesByPath: try edits.definition(named: name, seed: seed, level: level, in: nil).settings))
            }
            try await order(name)
        }
    }

    private func showStatus() async throws {
        let inquiry: NetworkInquiry = try await FaultLab(options.open()).inquiry()
        let injections: [Judgment] = try await inquiry.injections()
        guard !json else { return sayJSON(.array(injections.map(\.json))) }
        for (node, skew) in try await inquiry.skews() {
            say("The clock of \(node) is \(skew < .zero ? "\((.zero - skew).text) behind" : "\(skew.text) ahead").")
        }
        guard !injections.isEmpty else { return say("No running node knows of an injection.") }
        var table: Table = Table("FAULT", "LEVEL", "BLOCK", "CULPRITS", "RESULT")
        for judgment in injections {
            let injection: InjectionRecord = judgment.injection
            let all: [String] =
                judgment.activeCulprits.map(judgment.name)
                + judgment.silenced.map { "\(judgment.name(of: $0)) (stays silent)" }
            let culprits: String = all.isEmpty ? "-" : all.joined(separator: ", ")
            table.add(
                WatchFrame.cut(judgment.faultName, Self.valueLengthMax), injection.level?.rawValue ?? "",
                "\(injection.height)", culprits,
                judgment.text)
        }
        for line in table.lines { say(line) }
    }

    private func cancel() async throws {
        let network: any NetworkView = try await options.open()
        let count: UInt64 = try await FaultLab(network).callOff()
        let underWay: [Judgment] = try await FaultLab(network).inquiry().injections().filter(\.isArmed)
        let absent: [String] = network.record.council.filter { network.presence(of: $0) != .running }.map(\.name)
        guard !json else {
            return sayJSON([
                "cancelled": .integer(count), "underWay": .array(underWay.map(\.json)), "absent": .texts(absent),
            ])
        }
        say(count == 0 ? "no pending fault to cancel" : "cancelled \(count.counted("fault"))")
        for judgment in underWay {
            say("a turn of \(judgment.injection.fault) has already begun, and may still occur")
        }
        if count > 0 || !underWay.isEmpty, !absent.isEmpty {
            say("not reached, so not told: \(absent.joined(separator: ", ")); cancel again after their return")
        }
    }

    // MARK: Without an answer

    private func order(_ name: String) async throws {
        let (injection, network, lookout) = try await prepare(name)
        let isIdle = try await network.waitsForTransactions()
        let scheduled = try await FaultLab(network).inject(injection, at: wish(for: injection))
        guard !json else {
            return sayJSON([
                "fault": .string(name), "level": .string(scheduled.level.rawValue),
                "height": .integer(scheduled.height),
                "round": .integer(scheduled.round), "id": .integer(scheduled.id),
            ])
        }
        say(Self.announcement(of: scheduled))
        if let account = injection.censorship?.account {
            say("transactions from \(account.hex) are left out until \(network.command("inject --cancel"))")
            return say(
                lookout.caution
                    ?? "once they have waited through about four turns of a censor, \(network.command("status")) names it"
            )
        }
        if repeats { say("it repeats at every turn until \(network.command("inject --cancel"))") }
        if isIdle, injection.fault.row.duration != .instant {
            say("this chain reaches that block only with transactions or evm_mine")
        }
        guard injection.custom?.expectsProof ?? true else {
            return say("no fault proof is expected; \(network.command("inject --status")) shows the result")
        }
        let proof =
            injection.fault.isProvable
            ? "\(network.command("faults")) lists the fault proof"
            : "\(network.command("inject --status")) shows what the nodes report (this fault produces no proof)"
        say(lookout.caution ?? "\(network.command("watch")) shows when the fault is detected, and \(proof)")
    }

    /// Room for a hash.
    private static let valueLengthMax: Int = 66

    private static func announcement(of scheduled: Injection) -> String {
        let fault: FaultKind = scheduled.fault
        let custom: FaultDefinition? = scheduled.custom
        let place =
            fault.row.duration == .instant
            ? "now" : "at block \(scheduled.height)\(scheduled.mayMove ? " or later" : ""), round \(scheduled.round)"
        let summary: String =
            custom?.summary ?? custom?.derivedSummary(valueLengthMax: valueLengthMax) ?? fault.row.summary
        return WatchFrame.cut("\(scheduled.name) \(place): \(summary)", .max)
    }

    private func known(_ name: String) throws(TestnetError) -> FaultKind {
        if let fault = FaultKind(rawValue: name) { return edits.isGiven ? .custom : fault }
        if name == "random" || FaultFile.shipped.contains(where: { $0.name == name }) { return .custom }
        let names: [String] = FaultKind.builtIn.map(\.rawValue) + FaultFile.shipped.map(\.name)
        let isCommand: Bool = UsageHint.disturbances.contains(name)
        let hint: String =
            isCommand
            ? "that is a command of its own, see `\(Invocation.testnet("\(name) --help"))`; "
            : name.contains { "./".contains($0) }
                ? "pass a fault file as `--file \(Invocation.quoted(name))`; "
                : nearest(to: name, among: names).map { "did you mean \($0)? " } ?? ""
        let list = Invocation.testnet("inject --list")
        throw TestnetError.operation("unknown fault \(name)", reason: "\(hint)`\(list)` lists all faults")
    }

    /// The level that --level gives by name or by code, in any letter case.
    private func chosenLevel(of fault: FaultKind) throws(TestnetError) -> FaultLevel? {
        guard let level else { return nil }
        if let known = FaultLevel(named: level) { return known }
        throw .operation(
            "cannot inject \(fault.rawValue)", reason: "level: expected \(FaultLevel.format.expected), found \(level)")
    }

    private func wish(for injection: Injection) -> HeightWish {
        height?.wish ?? injection.custom?.height.flatMap(HeightWish.init) ?? .ahead(injection.censorship == nil ? 2 : 1)
    }

    private func injection(of fault: FaultKind, in network: any NetworkView) throws(TestnetError) -> Injection {
        let lab: FaultLab = .init(network)
        let custom: FaultDefinition? =
            fault == .custom ? try edits.definition(named: name, seed: seed, level: level, in: network) : nil
        var injection: Injection = try lab.injection(
            of: fault, level: custom == nil ? chosenLevel(of: fault) : nil, by: fault == .censorship ? nil : node,
            round: round, seed: seed, custom: custom)
        injection.repeats = repeats
        guard fault == .censorship else { return injection }
        let victim: Address?
        do { victim = try account?.address(in: network) } catch {
            throw .operation("invalid --account", reason: error.readableDescription)
        }
        let names: [String] = node == "all" ? [] : node?.split { $0 == "," || $0 == " " }.map(String.init) ?? []
        guard node ?? "all" == "all" || !names.isEmpty else {
            throw .operation("invalid --node", reason: "expected names such as cn1,cn2, or all")
        }
        let target: CensorshipTarget = try lab.censorship(of: victim, by: names)
        if let warning = try lab.shardWarning(forCensoring: target.account) {
            Console.complain("warning: \(warning)\n")
        }
        injection.censorship = target
        return injection
    }

    private func prepare(_ name: String) async throws -> (Injection, any NetworkView, FaultLookout) {
        let (fault, network): (FaultKind, any NetworkView) = try await (known(name), options.open())
        try await network.awaitReplacedPods(of: node?.split(separator: ",").map(String.init) ?? [])
        let lab: FaultLab = .init(network)
        var injection: Injection = try injection(of: fault, in: network)
        if isRandom { injection = try await lab.buildable(injection, keepingLevel: level != nil) }
        if let colluders {
            if let problem = injection.level.problemWithColluders(of: injection.custom) {
                throw ValidationError("--colluders: \(problem)")
            }
            injection.colluders = try lab.addresses(of: colluders.chosen)
        }
        let lookout: FaultLookout = try await .init(for: fault, named: injection.name, at: injection.level, in: network)
        return (injection, network, lookout)
    }

    private func preview(_ name: String) async throws -> Verdict {
        let network: any NetworkView = try await options.open()
        let injection: Injection = try injection(of: known(name), in: network)
        let result: DryRunResult = try await FaultLab(network).dryRun(injection)
        if json {
            sayJSON(result.json)
        } else if let reason = result.reason {
            say(
                result.verdict == .provable
                    ? "The block breaks the rule \(reason)."
                    : "The block is rejected, but that cannot be proven: \(reason).")
        } else {
            say("The block is still valid.")
        }
        let found: String? = result.verdict == .provable ? result.rule : "none"
        // A dry run builds the block, and applies no message rules.
        guard let expected = injection.custom?.expectedRule, expected != found,
            found != "none" || injection.custom?.messages.isEmpty == true
        else { return .yes }
        Console.complain("Not as expected: the fault file expects \(expected).\n")
        return .no
    }

    // MARK: With an answer

    private func ask(_ name: String, for patience: Duration) async throws -> Verdict {
        let (injection, network, lookout) = try await prepare(name)
        let requirement = require?.requirement ?? .any
        guard requirement == .any || !network.record.rangers.isEmpty else {
            throw TestnetError.operation(
                "cannot satisfy --require \(requirement.rawValue)",
                reason: "the network has no ranger; add one with \(network.command("add ranger"))")
        }
        try lookout.checkThatChainGoesOn()
        var trial = FaultTrial(
            injection, at: wish(for: injection), observers: try lookout.observers, requirement: requirement,
            patience: patience)
        if injection.fault == .censorship { trial.allowForCensorship(in: network, sendingTransfers: account == nil) }
        trial.isRandom = isRandom
        let isQuiet = json
        var answer: FaultAnswer = try await untilInterrupted { [trial] () async -> Result<FaultAnswer, TestnetError> in
            do throws(TestnetError) {
                return .success(
                    try await trial.run(in: network) { scheduled in
                        guard !isQuiet else { return }
                        say(Self.announcement(of: scheduled))
                        if let caution = lookout.caution { say(caution) }
                    })
            } catch {
                return .failure(error)
            }
        }.get()
        if !json { for line in answer.lines(in: network) { say(line) } }
        if let forged = await answer.askForForgery(in: network), !json { say(forged) }
        let kind: Verdict.Kind =
            answer.judgment.evidence.wait.ending == .interrupted
            ? .interrupted : answer.judgment.isAsExpected.map { $0 ? .yes : .no } ?? .unknown
        if json, kind != .unknown { sayJSON(answer.json) }
        return Verdict(kind, document: answer.json)
    }
}

struct RequirementArgument: ExpressibleByArgument {
    let requirement: DetectionRequirement

    static let allValueStrings = DetectionRequirement.allCases.map(\.rawValue)

    init?(argument: String) {
        guard let requirement = DetectionRequirement(rawValue: argument) else { return nil }
        self.requirement = requirement
    }
}

/// "2" or "cn1,cn3".
struct ColludersArgument: ExpressibleByArgument {
    let chosen: Colluders<String>

    init?(argument: String) {
        chosen = Int(argument).map { .count($0) } ?? .named(argument.split { $0 == "," || $0 == " " }.map(String.init))
        guard chosen.count > 0 else { return nil }
    }
}

/// "+2" or "120".
struct HeightArgument: ExpressibleByArgument {
    let wish: HeightWish

    init?(argument: String) {
        guard let wish = HeightWish(text: argument) else { return nil }
        self.wish = wish
    }

}
