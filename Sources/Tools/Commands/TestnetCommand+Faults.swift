import ArgumentParser
import Chain
import ChainClient
import Configuration
import FaultProofs
import Incidents
import JSON
import Launcher
import Load
import NodeAPI
import Primitives

struct FaultsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "faults", abstract: "List, explain and save the faults that rangers have proven.",
        subcommands: [FaultListCommand.self, FaultShowCommand.self, FaultSaveCommand.self],
        defaultSubcommand: FaultListCommand.self)
}

struct FaultShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Explain a fault: what happened, how it is proven, and what to do.")

    @Argument(help: "The fault id or a prefix of it (default: the fault that halts the chain, or else the latest).")
    var id: String?
    @Flag(help: "Print the ranger's JSON response unchanged.")
    var json = false
    @OptionGroup var options: NetworkOptions

    func run() async throws {
        let network = try await options.open()
        if let id, let fault = try await network.replacedFault(matching: id) { return show(fault, of: network) }
        let (id, answer) = try await FaultLab(network).explanation(id)
        guard !json else { return sayJSON(answer.json) }
        say("fault \(id)")
        let advice: String? = await NetworkRollback(network).recoveryAdvice()
        // The node's own advice is general. That of the network names the validators, and replaces it.
        let text: [String] = answer.lines.filter { advice == nil || !$0.contains("`firetower recover`") }
        for line in Reports.explanation(text, network) { say(line) }
        if let advice { say("\n\(advice)") }
    }

    /// No node has the blocks that a full explanation needs.
    private func show(_ fault: ReplacedFault, of network: any NetworkView) {
        guard !json else { return sayJSON(fault.json) }
        let save: String = network.command("faults save \(fault.report.id.hex.prefix(10)) FILE")
        say("fault \(fault.report.id)")
        for line in Reports.explanation([fault.flag.summary + "."], network) { say(line) }
        say("\nNobody is slashed for it. To save its proof, run \(save).")
    }
}

struct FaultSaveCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "save",
        abstract: "Save a fault proof to a file that `\(Invocation.name) verify-fault` can check on any machine.")

    @Argument(help: "The fault id or a prefix of it.")
    var id: String
    @Argument(help: "The file to write.")
    var file: String
    @Flag(help: "Include the genesis, so that the proof can be verified without a genesis file.")
    var bundle = false
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let network = try await options.open()
        if let fault = try await network.replacedFault(matching: id) { return try save(fault, of: network) }
        let (id, evidence) = try await FaultLab(network).evidence(id)
        let saved: JSONValue = [
            "id": .string("\(id)"), "file": .string(file), "genesisHash": .string(network.record.genesisHash.hex),
        ]
        guard bundle else {
            try UserFile(file).write(evidence)
            say("wrote proof \(id) to \(file) (\(evidence.count.counted("byte")))")
            let genesis = Invocation.quoted(network.local?.folder.genesisPath ?? "genesis.json")
            let check = Invocation.alone("verify-fault \(Invocation.quoted(file)) --genesis \(genesis)")
            say("to verify it offline: \(check)")
            if network.local == nil { say("if you do not have the genesis file, save the proof with --bundle") }
            return saved
        }
        let genesis = try await network.loadGenesis()
        var whole = try FaultBundle(checking: evidence)
        whole.genesis = genesis
        let bytes = whole.rlp
        // A genesis may be too large for a bundle: better to say so here than on the empty machine.
        _ = try FaultBundle(checking: bytes)
        try UserFile(file).write(bytes)
        say(
            "wrote proof \(id) and the genesis to \(file) (\(bytes.count.counted("byte")), \(evidence.count.grouped) "
                + "of them for the proof)")
        let check = "verify-fault \(Invocation.quoted(file)) --genesis-hash \(genesis.hash)"
        say("to verify it on any machine: \(Invocation.alone(check))")
        return saved
    }

    /// The network's genesis may be another one by now, so the file includes its own if that fits.
    private func save(_ fault: ReplacedFault, of network: any NetworkView) throws -> JSONValue {
        let evidence: Bytes = fault.report.evidence ?? []
        var genesis: String = "--genesis-hash \(fault.genesisHash)"
        if try FaultBundle(checking: evidence).genesis == nil, let folder = network.local?.folder {
            genesis = "--genesis \(Invocation.quoted(ReplacedFaults(of: folder).genesisPath(of: fault)))"
            guard !bundle else { throw ValidationError("--bundle: the genesis of this fault's chain is too large") }
        }
        try UserFile(file).write(evidence)
        say("wrote proof \(fault.report.id) of a replaced chain to \(file) (\(evidence.count.counted("byte")))")
        say("to verify it offline: \(Invocation.alone("verify-fault \(Invocation.quoted(file)) \(genesis)"))")
        return [
            "id": .string("\(fault.report.id)"), "file": .string(file), "genesisHash": .string(fault.genesisHash.hex),
        ]
    }
}

struct LoadCommand: CheckCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "load", abstract: "Send transactions at a given rate and measure throughput and latency.")

    @Option(help: "Transactions per second, spread over the validators; 0 sends as many as blocks can include.")
    var tps = 500.0
    @Option(help: ArgumentHelp("How long to send transactions.", valueName: "time"))
    var duration = DurationArgument(.seconds(30))
    @Option(
        help:
            """
            The kind of transaction: transfer (KLAY), fee-delegated (KLAY, with a fee payer), erc20 (a token) or call \
            (the contract given with --to).
            """
    )
    var kind = "transfer"
    @Option(help: ArgumentHelp("With --kind call: the contract to call.", valueName: "address"))
    var to: String?
    @Option(help: ArgumentHelp("With --kind call: the calldata, as 0x-prefixed hex.", valueName: "hex"))
    var data: String?
    @Option(help: "The number of sending accounts. They are funded first.")
    var senders = 200
    @Option(
        help: ArgumentHelp(
            "Send KLAY to this many generated accounts in turn (default: the senders pay each other).",
            valueName: "number"))
    var recipients: Int?
    @Option(
        help: ArgumentHelp(
            "With shards: the share of transfers to another shard (default: random recipients).", valueName: "percent"))
    var crossing: Int?
    @Option(
        help: ArgumentHelp(
            "With shards: draw senders by Zipf's law with this exponent. The busiest start on shard 1.",
            valueName: "exponent"))
    var zipf: Double?
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard tps >= 0, tps <= 1_000_000 else { throw ValidationError("--tps: expected 0 to 1,000,000, found \(tps)") }
        guard duration.duration > .zero else { throw ValidationError("--duration: expected more than 0") }
        guard (1...LoadOptions.sendersMax).contains(senders) else {
            throw ValidationError("--senders: expected 1 to \(LoadOptions.sendersMax.grouped), found \(senders)")
        }
        guard LoadOptions.Kind(rawValue: kind) != nil else {
            let known = LoadOptions.Kind.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("--kind: expected one of \(known), found \(kind)")
        }
        try checkOption(recipients, 1...LoadOptions.transactionsMax, "recipients")
        guard recipients == nil || [.transfer, .feeDelegated].contains(LoadOptions.Kind(rawValue: kind)) else {
            throw ValidationError("--recipients requires --kind transfer or fee-delegated")
        }
        try checkOption(crossing, 0...100, "crossing")
        try checkOption(zipf, 0...4, "zipf")
        _ = try call()
    }

    private func call() throws -> LoadOptions.Call? {
        guard kind == LoadOptions.Kind.call.rawValue else {
            guard to == nil, data == nil else { throw ValidationError("--to and --data require --kind call") }
            return nil
        }
        guard let to, let contract = try? Address(hex: to) else {
            throw ValidationError("--to: expected the address of a contract, found \(to ?? "nothing")")
        }
        guard let input = try? Bytes(hex: data ?? "0x") else {
            throw ValidationError("--data: expected 0x and hex digits, found \(data ?? "")")
        }
        return LoadOptions.Call(contract, input)
    }

    func verdict() async throws -> Verdict {
        var load = LoadOptions(
            transfersPerSecond: tps > 0 ? tps : nil, duration: duration.duration,
            kind: LoadOptions.Kind(rawValue: kind) ?? .transfer, senders: senders)
        (load.call, load.crossingPercent, load.zipfExponent) = (try call(), crossing, zipf)
        load.strangers = recipients.map { 0..<$0 }
        let network: any NetworkView = try await options.open()
        guard await isSound(network) else { return Verdict(.no, [:]) }
        let summary: LoadSummary = try await send(load, to: network)
        for line in summary.lines { say(line) }
        return Verdict(isTrue: await isSound(network) && summary.hasSucceeded, summary.fields)
    }

    /// The signers of an invalid block keep including transactions, in blocks that a recovery will discard.
    private func isSound(_ network: any NetworkView) async -> Bool {
        let diagnosis: Diagnosis = await network.diagnosis()
        if diagnosis.fault != nil { Console.complain("Error: \(network.pastable(diagnosis.text))\n") }
        return diagnosis.fault == nil
    }

    private func send(_ load: LoadOptions, to network: any NetworkView) async throws -> LoadSummary {
        for hook in Feature.installed.compactMap(\.load) {
            if let summary = try await hook(network, load) { return summary }
        }
        guard crossing == nil, zipf == nil else {
            throw ValidationError("--crossing and --zipf require a network with shards")
        }
        return LoadSummary(try await LoadGenerator(network, load).run { say($0) })
    }
}
