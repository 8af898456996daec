import ArgumentParser
import ChainAccess
import Configuration
import FaultCatalog
import FaultProofs
import IncidentClient
import Incidents
import JSON
import Launcher
import Misconduct
import NodeAPI
import Primitives
import Scenarios
import Waiting

struct FaultListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the faults that rangers have proven, and the guilty validators.",
        discussion: """
            With --expect, the exit code reports the result: 0 if exactly the expected faults are known, 1 if one is \
            missing or there are others, and 2 if the check is not possible, for example because no ranger is running. \
            The command asks every running node, after it has checked all that it has received.
            """)

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Fail unless exactly these faults are known: `none`, rules, or names from `inject --list`.",
            valueName: "fault"))
    var expect: [String] = []
    @Option(
        defaultAsFlag: DurationArgument.defaultWait, parsing: .next,
        help: ArgumentHelp("With --expect: how long to wait for the expected faults, such as 10s.", valueName: "time"))
    var wait: DurationArgument?
    @Option(
        help: ArgumentHelp(
            "With --expect: how to treat faults that a rollback has undone, or whose chain was replaced (default: "
                + "optional, which lets them match an expected name, and otherwise ignores them).", valueName: "mode"))
    var undone: UndoneFaults?
    @Flag(
        help: "With --expect: skip stopped nodes whose databases cannot be read from here, instead of exiting with 2.")
    var skipUnreadable: Bool = false
    @Option(help: ArgumentHelp("List only faults at this height or above.", valueName: "height"))
    var since: UInt64 = 0
    @Flag(help: "Print a JSON array with one object per fault and ranger. The field \"ranger\" names the ranger.")
    var json = false
    @OptionGroup var options: NetworkOptions

    /// What a test says that must be known.
    private var wanted: [ExpectedFault] {
        get throws {
            guard expect != ["none"] else { return [] }
            return try expect.map { name in
                guard let fault = FaultKind(rawValue: name) else {
                    let file: FaultFile? = try FaultFile.shipped.first { $0.name == name }.map(FaultFile.init)
                    if case let rule = file?.settings["expect.rule"] ?? name, ProvenFault.rules.contains(rule) {
                        return ExpectedFault(
                            name: name, proofs: FaultProof.Kind.allCases.map { .init($0, rules: [rule]) })
                    }
                    let hint = nearest(to: name, among: FaultKind.builtIn.map(\.rawValue))
                    throw ValidationError(
                        "--expect: expected `none` or fault names, found \(name)"
                            + (hint.map { "; did you mean \($0)?" } ?? ""))
                }
                guard fault.isProvable else {
                    throw ValidationError(
                        "--expect: \(name) produces no fault proof; use `inject \(name) --wait 10s` to see which "
                            + "nodes detect it")
                }
                return ExpectedFault(name: name, proofs: fault.proofs)
            }
        }
    }

    func validate() throws {
        let wanted = try self.wanted
        guard undone == nil || !expect.isEmpty else { throw ValidationError("--undone requires --expect") }
        guard !skipUnreadable || !expect.isEmpty else { throw ValidationError("--skip-unreadable requires --expect") }
        guard wait == nil || !wanted.isEmpty else {
            throw ValidationError("--wait requires --expect with at least one fault name")
        }
    }

    func run() async throws {
        guard !expect.isEmpty else {
            let network: any NetworkView = try await options.open()
            return try await show(flags(of: network, in: FaultLab(network)), in: network)
        }
        let verdict: FaultVerdict = try await answering {
            let network: any NetworkView = try await options.open()
            let (verdict, flags) = try await judge(network)
            try await show(flags, in: network)
            return verdict
        }
        // Beside a document, not in it.
        if json { Console.complain(verdict.text + "\n") } else { say(verdict.text) }
        guard verdict.isMet else { throw ExitCode.failure }
    }

    private func show(_ flags: [FaultLab.Flag], in network: any NetworkView) async throws {
        if json {
            sayJSON(.array(flags.map { $0.json(network.record.name(of:)) }))
        } else {
            let injections: [InjectionOutcome] = flags.isEmpty ? [] : try await FaultLab(network).inquiry().outcomes()
            for line in Reports.flags(flags, of: injections, network) { say(line) }
            guard !flags.isEmpty else { return }
            for line in Reports.droppedProofs(await NetworkStatus(of: network).nodes) { say(line) }
        }
    }

    private func flags(of network: any NetworkView, in lab: FaultLab) async throws -> [FaultLab.Flag] {
        let present: [FaultLab.Flag] = try await expect.isEmpty ? lab.flags() : lab.checkedFlags()
        let (replaced, unproven): ([FaultLab.Flag], Int) = try await network.replacedFaults(besides: present)
        if unproven > 0 {
            let problem: String = "cannot verify \(unproven.counted("fault")) of a replaced chain"
            guard undone != .count else { throw TestnetError.operation(problem, reason: ReplacedFault.unprovenReason) }
            Console.complain("note: \(problem): \(ReplacedFault.unprovenReason)\n")
        }
        return (present + replaced).filter { $0.height >= since }
    }

    /// A stopped or paused node cannot be asked, but its database shows whether it knows more than the others.
    private func requireNothingNew(onDisksOf network: any NetworkView) async throws {
        let absent: [NodeRecord] = network.record.nodes.filter { network.presence(of: $0) != .running }
        let known: [FaultLab.Flag] = absent.isEmpty ? [] : try await FaultLab(network).flags()
        for node in absent {
            let stored: [StoredConviction]?
            do {
                stored = try await network.storedConvictions(of: node)
            } catch {
                throw TestnetError.operation(
                    "cannot check for faults", reason: "\(network.describePresence(of: node)), and \(error)")
            }
            guard let stored else {
                // Behind a broken link, it may be the only node that has seen a fault.
                guard network.presence(of: node) == .stopped else {
                    throw TestnetError.operation("cannot check for faults", reason: "\(node.name) does not respond")
                }
                let problem: String = "\(node.name) is stopped, and its database cannot be read from here"
                guard skipUnreadable else {
                    throw TestnetError.operation(
                        "cannot check for faults",
                        reason: "\(problem). It may have the only proof of a fault: start it, or pass --skip-unreadable"
                    )
                }
                Console.complain("note: \(problem)\n")
                continue
            }
            for fault in stored where fault.height >= since {
                let guilty: [Address] = known.filter { $0.height == fault.height }.flatMap(\.fault.guilty)
                // The running nodes may have dropped it, and a later repetition leads to the same verdict.
                let isRepeated: Bool = known.contains {
                    $0.height > fault.height && $0.fault.rule == fault.rule && $0.fault.guilty == fault.guilty
                        && !$0.isUndone
                }
                guard isRepeated || fault.guilty.allSatisfy(guilty.contains) else {
                    throw TestnetError.operation(
                        "cannot check for faults",
                        reason:
                            "\(network.describePresence(of: node)), and has a proof for height \(fault.height) that no running node has"
                    )
                }
            }
        }
    }

    /// Asks until the answer is as expected, or the time is over.
    private func judge(_ network: any NetworkView) async throws -> (FaultVerdict, [FaultLab.Flag]) {
        let (lab, wanted) = (FaultLab(network), try self.wanted)
        let poll: Poll = Poll(every: .milliseconds(100), atMost: wait?.duration ?? .zero)
        while true {
            let flags = try await flags(of: network, in: lab)
            let verdict = FaultVerdict(wanted, flags, undone: undone ?? .optional)
            if !verdict.isFinal, await poll.next() {
                try await network.refresh()
                continue
            }
            try Task.checkCancellation()
            if verdict.isMet { try await requireNothingNew(onDisksOf: network) }
            return (verdict, flags)
        }
    }
}

/// How `--expect` treats the faults that a rollback has undone.
enum UndoneFaults: String, CaseIterable, ExpressibleByArgument {
    /// They may be expected, but need not be.
    case optional
    case ignore
    /// They count like all other faults.
    case count
}

/// Whether the faults that are known are those that a test expects.
struct FaultVerdict {
    /// Faults without a proof.
    let missing: [String]
    /// Proofs that belong to none of the faults, each once.
    let surplus: [String]
    /// The expected faults in words.
    private let expected: [String]

    init(_ wanted: [ExpectedFault], _ flags: [FaultLab.Flag], undone mode: UndoneFaults) {
        // A ranger that was down during the rollback may not know of it yet.
        let undone = Set(flags.filter(\.isUndone).map(\.id))
        let standing = flags.filter { !undone.contains($0.id) }
        expected = wanted.map { $0.name + (standing.contains(where: $0.fits) ? "" : " (undone by a rollback)") }
        missing = wanted.filter { !(mode == .ignore ? standing : flags).contains(where: $0.fits) }.map(\.name)
        var surplus: [String] = []
        for flag in mode == .count ? flags : standing where !wanted.contains(where: { $0.fits(flag) }) {
            if flags.contains(where: { cause in flag.follows(from: cause) && wanted.contains { $0.fits(cause) } }) {
                continue
            }
            let name = "\(flag.fault.kind.name) \(flag.fault.rule) at height \(flag.height)"
            if !surplus.contains(name) { surplus.append(name) }
        }
        self.surplus = surplus
    }

    var isMet: Bool { missing.isEmpty && surplus.isEmpty }

    /// Whether waiting for more faults cannot change the verdict.
    var isFinal: Bool { missing.isEmpty || !surplus.isEmpty }

    var text: String {
        guard !isMet else {
            return "As expected: \(expected.isEmpty ? "no fault" : expected.joined(separator: ", "))."
        }
        let parts = [("missing", missing), ("not expected", surplus)].filter { !$0.1.isEmpty }
        return "Not as expected: " + parts.map { "\($0.0): \($0.1.joined(separator: ", "))" }.joined(separator: "; ")
            + "."
    }
}

/// A fault or a rule that `--expect` names.
struct ExpectedFault {
    let name: String
    let proofs: [FaultRow.ProofSort]
    /// Whether the flag may come of this fault.
    fileprivate func fits(_ flag: FaultLab.Flag) -> Bool {
        proofs.contains { $0.fits(kind: flag.fault.kind.name, rule: flag.fault.rule) }
    }
}

/// Does what a test asks for. Where that cannot be done the program exits with 2, so that it is no answer.
package func answering<Value>(_ work: () async throws -> Value) async throws -> Value {
    do {
        return try await work()
    } catch let error as TestnetError {
        Console.complain("Error: \(error)\n")
        throw ExitCode(2)
    } catch let error as ChainError {
        Console.complain("Error: \(error)\n")
        throw ExitCode(2)
    }
}
