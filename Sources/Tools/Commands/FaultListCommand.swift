import ArgumentParser
import ChainAccess
import ChainClient
import Configuration
import Coordination
import FaultCatalog
import FaultProofs
import IncidentClient
import Incidents
import JSON
import Launcher
import Misconduct
import NodeAPI
import Primitives
import Ranger
import Scenarios
import Waiting

struct FaultListCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the faults that rangers have proven, and the guilty validators.",
        discussion: """
            With --expect, the exit code reports the result: 0 if exactly the expected faults are known, 1 if one is \
            missing or there are others, and 2 if the check is not possible, for example because no ranger is running. \
            The command asks every running node, also of child chains, after it has checked all that it has received. \
            An injected fault that a rollback has undone may be expected, but need not be.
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
                if name == ExpectedFault.inventedOverride.name { return .inventedOverride }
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
        guard !skipUnreadable || !expect.isEmpty else { throw ValidationError("--skip-unreadable requires --expect") }
        guard wait == nil || !wanted.isEmpty else {
            throw ValidationError("--wait requires --expect with at least one fault name")
        }
    }

    var isCheck: Bool { !expect.isEmpty }

    /// The faults of the selected chain or of one of its descendants.
    private struct ChainFaults {
        /// Nil for the selected chain.
        let child: String?
        let network: any NetworkView
        var reports: [FaultReport] = []
    }

    func verdict() async throws -> Verdict {
        let network: any NetworkView = try await options.open()
        guard isCheck else {
            let own: ChainFaults = .init(child: nil, network: network)
            try await show([ChainFaults(child: nil, network: network, reports: faults(of: own))])
            if !json { for line in await unrequestedOverrides(in: own) { say(line + ".") } }
            return .yes
        }
        let (comparison, chains): (FaultComparison, [ChainFaults]) = try await judge(network)
        try await show(chains)
        // Beside a document, not in it.
        if json { Console.complain(comparison.text + "\n") } else { say(comparison.text) }
        return Verdict(isTrue: comparison.isMet)
    }

    private func show(_ chains: [ChainFaults]) async throws {
        guard !json else {
            let documents: [JSONValue] = chains.flatMap { chain in
                let place: [String: JSONValue] = chain.child.map { ["child": .string($0)] } ?? [:]
                return chain.reports.map { $0.listedJSON(chain.network.record.name(of:)).setting(place) }
            }
            return sayJSON(.array(documents))
        }
        for chain in chains where chain.child == nil || !chain.reports.isEmpty {
            let reports: [FaultReport] = chain.reports
            let network: any NetworkView = chain.network
            if let child = chain.child { say("\nOn the child chain \(child):") }
            let injections: [InjectionOutcome] = reports.isEmpty ? [] : try await FaultLab(network).inquiry().outcomes()
            let diagnosis: Diagnosis = await network.diagnosis()
            if diagnosis.branches == nil || !reports.isEmpty {
                for line in Reports.faults(reports, of: injections, network) { say(line) }
            }
            if diagnosis.branches != nil { say(network.pastable(diagnosis.faultSentences.joined(separator: " "))) }
            if let doubt = diagnosis.forkDoubt { say("A fork is not ruled out, because \(doubt).") }
            guard !reports.isEmpty else { continue }
            for line in Reports.droppedProofs(await NetworkStatus(of: network).nodes) { say(line) }
        }
    }

    /// Heights of different chains cannot be compared.
    private func firstHeight(of chain: ChainFaults) -> Height { chain.child == nil ? since : 0 }

    private func faults(of chain: ChainFaults) async throws -> [FaultReport] {
        let lab: FaultLab = .init(chain.network)
        let present: [FaultReport] = try await isCheck ? lab.checkedFaults() : lab.faults()
        let (replaced, unproven): ([FaultReport], [FaultReport]) = try await chain.network.replacedFaults(
            besides: present)
        if !unproven.isEmpty {
            let problem: String = "cannot verify \(unproven.count.counted("fault")) of a replaced chain"
            guard !isCheck || unproven.allSatisfy(\.isInjected) else {
                throw TestnetError.operation(problem, reason: ReplacedFault.unprovenReason)
            }
            Console.complain("note: \(problem): \(ReplacedFault.unprovenReason)\n")
        }
        return (present + replaced).filter { $0.height >= firstHeight(of: chain) }
    }

    /// Asks the validators too, because a ranger that was cut off may not have heard of one yet.
    private func unrequestedOverrides(in chain: ChainFaults) async -> [String] {
        let (survey, responses) = await chain.network.surveyor().ask(.blocks) { _ in [RangerAPI.conduct().raw] }
        return CouncilConduct(responses, in: Diagnosis(survey)).validators.flatMap { conduct -> [String] in
            let name: String = chain.network.record.name(of: conduct.score.validator.hex)
            return conduct.score.observed.filter {
                $0.kind == .unrequestedOverride && $0.last >= firstHeight(of: chain)
            }
            .map {
                "\(name)\(chain.child.map { " of \($0)" } ?? "") \($0.text.printable(atMost: 600)) (observed, not proven)"
            }
        }
    }

    /// The ids of the injected faults that a rollback has undone, or whose chain was replaced.
    private func excused(in chain: ChainFaults) async throws -> Set<Hash32> {
        // A ranger that was down during the rollback may not know of it yet.
        let undone: [FaultReport] = chain.reports.filter(\.isUndone)
        let unmarked: [FaultReport] = undone.filter { !$0.isInjected && !$0.isReplaced }
        // The nodes that have a proof may have missed the order, which its culprits still know.
        let injections: [InjectionOutcome] =
            unmarked.isEmpty ? [] : try await FaultLab(chain.network).inquiry().outcomes()
        let explained: [FaultReport] = unmarked.filter { injections.explain($0) }
        return Set((undone.filter(\.isInjected) + explained).map(\.id))
    }

    /// A stopped or paused node cannot be asked, but its database shows whether it knows more than the others.
    private func requireNothingNew(onDisksOf chain: ChainFaults) async throws {
        let network: any NetworkView = chain.network
        let absent: [NodeRecord] = network.record.nodes.filter { network.presence(of: $0) != .running }
        let known: [FaultReport] = absent.isEmpty ? [] : try await FaultLab(network).faults()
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
            for fault in stored where fault.height >= firstHeight(of: chain) {
                let guilty: [Address] = known.filter { $0.height == fault.height }.flatMap(\.guilty)
                // The running nodes may have dropped it, and a later repetition leads to the same verdict.
                let isRepeated: Bool = known.contains {
                    $0.height > fault.height && $0.rule == fault.rule && $0.guilty == fault.guilty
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
    private func judge(_ network: any NetworkView) async throws -> (FaultComparison, [ChainFaults]) {
        let wanted: [ExpectedFault] = try self.wanted
        var chains: [ChainFaults] =
            try [ChainFaults(child: nil, network: network)]
            + network.descendantNames.map { ChainFaults(child: $0, network: try network.descendant($0)) }
        let poll: Poll = Poll(every: .milliseconds(100), atMost: wait?.duration ?? .zero)
        while true {
            var known: [FaultComparison.Chain] = []
            var gap: TestnetError?
            for index in chains.indices {
                do { chains[index].reports = try await faults(of: chains[index]) } catch {
                    guard let child = chains[index].child else { throw error }
                    gap = gap ?? .operation("cannot check the child chain \(child)", reason: error.readableDescription)
                }
                let chain: ChainFaults = chains[index]
                known.append(
                    (chain.child, chain.reports, try await excused(in: chain), await unrequestedOverrides(in: chain)))
            }
            let comparison: FaultComparison = .init(wanted, known)
            if !comparison.isFinal, await poll.next() {
                try await network.refresh()
                continue
            }
            try Task.checkCancellation()
            // An unexpected fault decides it, whatever the other chains have.
            if let gap, comparison.surplus.isEmpty { throw gap }
            for chain in chains where comparison.isMet { try await requireNothingNew(onDisksOf: chain) }
            if comparison.isMet, let fork = await network.diagnosis().openFork {
                throw TestnetError.operation("cannot check for faults", reason: fork.description.printable(atMost: 600))
            }
            return (comparison, chains)
        }
    }
}
