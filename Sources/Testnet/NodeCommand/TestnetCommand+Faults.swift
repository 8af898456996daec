import ArgumentParser
import Chain
import Client
import Configuration
import FaultProofs
import Misconduct
import Primitives
import Testnet

struct FaultsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "faults", abstract: "Lists, explains and saves the faults that rangers have proven.",
        subcommands: [FaultListCommand.self, FaultShowCommand.self, FaultSaveCommand.self],
        defaultSubcommand: FaultListCommand.self)
}

struct FaultShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Explains a fault: who did what, how it is proven, and what to do.")

    @Argument(help: "The fault's id, or how it begins; the gravest fault without.")
    var id: String?
    @Flag(help: "Print the ranger's answer as it is.")
    var json = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let network = try options.network()
        let (id, answer) = try await FaultLab(network).explanation(id)
        guard !json else { return sayJSON(answer) }
        say("fault \(id)")
        let text = (answer["text"]?.items ?? []).compactMap(\.text)
        for line in Reports.explanation(text, network) { say(line) }
    }
}

struct FaultSaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "save",
        abstract: "Writes a proof to a file that `\(Invocation.name) verify-fault` checks on any machine.")

    @Argument(help: "The fault's id, or how it begins.")
    var id: String
    @Argument(help: "The file to write.")
    var file: String
    @Flag(help: "Put the genesis into the file as well, so that it can be checked with nothing else.")
    var bundle = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let network = try options.network()
        let (id, evidence) = try await FaultLab(network).evidence(id)
        guard bundle else {
            try SettingsFile.write(evidence, to: file)
            say("wrote \(evidence.count) bytes of proof \(id) to \(file)")
            let genesis = Invocation.quoted(network.folder.genesisPath)
            let check = Invocation.alone("verify-fault \(Invocation.quoted(file)) --genesis \(genesis)")
            return say("check it offline: \(check)")
        }
        let genesis = try GenesisFile(file: network.folder.genesisPath).genesis
        var whole = try FaultBundle(checking: evidence)
        whole.genesis = genesis
        let bytes = whole.rlp
        // A genesis may be too large for a bundle: better to say so here than on the empty machine.
        _ = try FaultBundle(checking: bytes)
        try SettingsFile.write(bytes, to: file)
        say("wrote \(bytes.count) bytes, with \(evidence.count) of proof \(id) and the genesis, to \(file)")
        let check = "verify-fault \(Invocation.quoted(file)) --genesis-hash \(genesis.hash)"
        say("check it anywhere: \(Invocation.alone(check))")
    }
}

struct LoadCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "load", abstract: "Sends many transfers and measures how fast they get into blocks.")

    @Option(help: "Transfers a second, spread over all nodes; 0 is as many as blocks take.")
    var tps = 500.0
    @Option(help: "How long to send.")
    var duration = DurationArgument(.seconds(30))
    @Option(
        help:
            "transfer (of KLAY), fee-delegated (the same, and others pay the fees), erc20 (of a token) or call (of the contract --to)."
    )
    var kind = "transfer"
    @Option(help: ArgumentHelp("With --kind call: the contract that all senders call.", valueName: "address"))
    var to: String?
    @Option(help: ArgumentHelp("With --kind call: what they call it with: 0x and hex digits.", valueName: "hex"))
    var data: String?
    @Option(help: "Accounts that send; they are funded first.")
    var senders = 200
    @OptionGroup var options: FolderOptions

    func validate() throws {
        guard tps >= 0, tps <= 1_000_000 else { throw ValidationError("--tps: expected 0 to 1000000, found \(tps)") }
        guard duration.duration > .zero else { throw ValidationError("--duration: expected more than 0") }
        guard (1...LoadOptions.sendersMax).contains(senders) else {
            throw ValidationError("--senders: expected 1 to \(LoadOptions.sendersMax), found \(senders)")
        }
        guard LoadOptions.Kind(rawValue: kind) != nil else {
            let known = LoadOptions.Kind.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("--kind: expected one of \(known), found \(kind)")
        }
        _ = try call()
    }

    private func call() throws -> LoadOptions.Call? {
        guard kind == LoadOptions.Kind.call.rawValue else {
            guard to == nil, data == nil else { throw ValidationError("--to and --data go with --kind call") }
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

    func run() async throws {
        var load = LoadOptions(
            transfersPerSecond: tps > 0 ? tps : nil, duration: duration.duration,
            kind: LoadOptions.Kind(rawValue: kind) ?? .transfer, senders: senders)
        load.call = try call()
        let report = try await Load(try options.network(), load).run { say($0) }
        for line in report.lines { say(line) }
        // A transfer that was taken and never came is the network's failure, and the command's.
        guard report.included == report.sent, report.failedCount == 0, report.sent > 0 else { throw ExitCode.failure }
    }
}
