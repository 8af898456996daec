import ArgumentParser
import ChainClient
import Configuration
import Incidents
import JSON
import Launcher
import Load
import Primitives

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
        load.call = try call()
        load.crossingPercent = crossing
        load.zipfExponent = zipf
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
