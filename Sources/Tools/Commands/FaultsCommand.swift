import ArgumentParser
import Chain
import ChainClient
import Configuration
import FaultProofs
import Incidents
import JSON
import Launcher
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
        for line in Reports.explanation([fault.report.labeledHeadline + "."], network) { say(line) }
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
