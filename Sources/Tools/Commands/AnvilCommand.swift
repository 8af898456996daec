import ArgumentParser
import Chain
import Configuration
import Launcher
import NodeHost
import Primitives

/// `firetower anvil`, and the program if it is started under the name `anvil`.
struct AnvilCommand: AsyncParsableCommand {
    static let name = "anvil"
    static let configuration = CommandConfiguration(
        commandName: name, abstract: "Run a temporary network in the foreground, with anvil's options.",
        discussion: """
            The nodes are stopped and their directory is deleted when this process ends, even if it is killed. \
            A link to this program with the name anvil runs this command, so test frameworks start it in anvil's place.
            """,
        version: "anvil (Firetower \(RunningNode.version))")

    @OptionGroup var options: AnvilOptions
    @Flag(name: [.customShort("q"), .long, .customLong("silent")], help: "Print nothing but errors and warnings.")
    var quiet = false

    func run() async throws {
        let (manifest, executable) = (options.manifest, try ThisProgram.path())
        if let warning = options.warning { Console.complain("warning: \(warning)\n") }
        let signals = StopSignals()
        let temporary = try await TemporaryNetwork(executable: executable)
        do {
            let network = try await interruptible { () throws(TestnetError) in
                try await temporary.start(manifest, executable: executable)
            }
            if !quiet { say(banner(of: network, manifest)) }
        } catch {
            try await temporary.remove()
            throw error
        }
        _ = await signals.first()
        try await temporary.remove()
    }

    /// In anvil's layout, from which tools read the keys, the chain id and the address. They wait for the last line.
    private func banner(of network: LocalNetwork, _ manifest: TestnetManifest) -> String {
        func section(_ title: String, _ lines: [String]) -> [String] {
            [title, "==================", ""] + lines + [""]
        }
        let (record, accounts) = (network.record, network.record.accounts.enumerated())
        var lines = ["Firetower \(RunningNode.version), in the place of anvil", ""]
        lines += section("Nodes", Reports.nodes(network))
        lines += ["To see their state: \(Invocation.testnet("status", in: network.folder.path))", ""]
        lines += section("Available Accounts", accounts.map { "(\($0)) \($1.address) (\($1.balance.formattedKLAY))" })
        lines += section("Private Keys", accounts.map { "(\($0)) \($1.secret.hex)" })
        lines += section(
            "Wallet", ["Mnemonic:          \(record.mnemonic)", "Derivation path:   \(AnvilOptions.derivationPath)/"])
        lines += ["Chain ID: \(record.chainID)", ""]
        lines += ["Listening on \(manifest.rpcHost):\(manifest.firstRPCPort ?? record.basePort)"]
        return lines.joined(separator: "\n")
    }
}

/// The watchdog of `AnvilCommand`.
struct RemoveAfterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: TemporaryNetwork.watchdogCommand, abstract: "Delete a network as soon as a process has ended.",
        shouldDisplay: false)

    @Argument(help: "The id of the process.") var process: Int32
    @Argument(help: "The start time of the process.") var started: String
    @Argument(help: "The network's directory.") var directory: String

    func run() async throws {
        try await TemporaryNetwork(NetworkFolder(directory))
            .remove(after: ProcessIdentity(id: process, started: started))
    }
}
