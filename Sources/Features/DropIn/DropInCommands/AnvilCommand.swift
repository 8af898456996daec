import ArgumentParser
import Chain
import ChainClient
import Commands
import Configuration
import DropInService
import JSON
import Launcher
import NodeAPI
import Primitives
import StateFiles
import ToolProfiles
import Waiting

/// `firetower anvil`, and the program if it is started under the name `anvil`.
struct AnvilCommand: AsyncParsableCommand {
    static let name = "anvil"
    static let configuration = CommandConfiguration(
        commandName: name, abstract: "Run a temporary network in the foreground, with anvil's options.",
        discussion: """
            It follows anvil \(ToolProfile.anvilRelease). \
            The nodes are stopped and their directory is deleted when this process ends, even if it is killed. \
            With a state file, the directory is kept until the last save has succeeded. \
            A link to this program with the name anvil runs this command, so test frameworks start it in anvil's place.
            """,
        version: "anvil (Firetower \(RootCommand.fullVersion))")

    @OptionGroup var options: AnvilOptions
    @Flag(name: [.customShort("q"), .long, .customLong("silent")], help: "Print nothing but errors and warnings.")
    var quiet = false
    @Flag(name: .customShort("V"), help: .hidden)
    var showsVersion: Bool = false
    @Argument(parsing: .allUnrecognized, help: .hidden)
    var unused: [String] = []

    func validate() throws { try UnusedAnvilOption.check(unused) }

    func run() async throws {
        guard !showsVersion else { return say(Self.configuration.version) }
        var plan: AnvilPlan = try options.plan()
        plan.hasOriginChainID =
            try options.fork.chainID != nil && options.chain ?? options.genesis.values()[given: \.chainID] == nil
        let writer: AnvilStateWriter? = try options.state.writer(
            recentBlocks: [options.transactionBlockKeeper, options.pruneHistory].compactMap(\.self).max())
        let executable: String = try ThisProgram.path()
        let loading: StateFileProgress? = quiet ? nil : options.state.loadingProgress()
        plan.state = try options.state.read()
        loading?.report("building a genesis of \((plan.state?.dump.accounts.count ?? 0).counted("account"))")
        let signals = StopSignals()
        if let writer {
            StopSignals.includeHangUp()
            for folder in TemporaryNetwork.unsaved(for: writer.file.path, purpose: Self.name) {
                warn("an earlier run has ended without saving to \(writer.file.path). \(Self.advice(about: folder))")
            }
        }
        let temporary = try await TemporaryNetwork(purpose: Self.name)
        var failure: (any Error)?
        do {
            let (network, initial): (LocalNetwork, ChainProgress) = try await interruptible { [plan] in
                let started: StartedChain = try await start(plan, in: temporary, executable: executable) {
                    loading?.report($0)
                }
                if let writer { try temporary.markUnsaved(for: writer.file.path) }
                if !quiet { say(started.banner) }
                return (started.network, started.initial)
            }
            plan = AnvilPlan()
            let periodic: Task<Void, Never> = Task { await writer?.writePeriodically(from: network, since: initial) }
            let progress: Task<Void, Never>? =
                quiet || options.fork.arguments.isEmpty ? nil : Task { await showFetching(by: network) }
            let notes: Task<Void, Never> = Task { await showLoadNotes(of: network) }
            _ = await signals.first()
            notes.cancel()
            await notes.value
            progress?.cancel()
            periodic.cancel()
            await periodic.value
            try await writer?.writeLast(from: temporary, since: initial, executable: executable, showsProgress: !quiet)
        } catch {
            failure = error
        }
        let kept: [String] = try await temporary.remove()
        if !kept.isEmpty { warn("\(temporary.folder.path) still has \(kept.joined(separator: ", "))") }
        if failure == nil, let path = options.ipc.map({ System.absolute($0) }), UserFile(path).isSocket {
            System.removeFile(path)
        }
        guard let failure else { return }
        guard temporary.isUnsaved else { throw failure }
        throw TestnetError.operation(failure.readableDescription, reason: Self.advice(about: temporary.folder))
    }

    private typealias StartedChain = (network: LocalNetwork, initial: ChainProgress, banner: String)

    private static func advice(about kept: NetworkFolder) -> String {
        "The chain is kept in \(kept.path). To get its state, run `\(Invocation.testnet("up", in: kept.path))` and call "
            + "anvil_dumpState. To delete it: \(Invocation.testnet("reset", in: kept.path))"
    }

    /// Clients can use a port before the step that opens it has ended. Interrupting it would lose their transactions.
    private func openingPort<Value: Sendable>(_ step: @escaping @Sendable () async throws -> Value) async throws
        -> Value
    {
        options.state.isSaved ? try await Task { try await step() }.value : try await step()
    }

    private func start(
        _ plan: AnvilPlan, in temporary: TemporaryNetwork, executable: String,
        report: @escaping @Sendable (String) -> Void
    ) async throws
        -> StartedChain
    {
        var (manifest, late): (TestnetManifest, [String]) = (
            try await plan.continuedManifest(in: temporary), options.hosts
        )
        // Most frameworks wait only until the port answers, so it opens after the setup.
        if options.port == 0 || !plan.hasSetup, late.contains(manifest.rpcHost) {
            manifest.firstRPCPort = options.port == 0 ? nil : options.port
            late.removeAll { $0 == manifest.rpcHost }
        }
        for host in late { try await TemporaryNetwork.requireFree(Endpoint(host: host, port: options.port)) }
        let network: LocalNetwork =
            plan.hasSetup
            ? try await temporary.start(manifest, executable: executable, report: report)
            : try await openingPort { [manifest] in
                try await temporary.start(manifest, executable: executable, report: report)
            }
        try await manifest.pinned?.prefix?.replay(on: network, warn: warn)
        try await plan.apply(to: network)
        let initial: ChainProgress =
            plan.hasSetup ? try await .init(of: network.record.nodes[0], in: network) : try .init(atGenesisOf: network)
        let port: Int = options.port == 0 ? network.record.basePort : options.port
        let ipcPath: String? = options.ipc.map { System.absolute($0) }
        if !late.isEmpty || ipcPath != nil {
            try await openingPort { [late] in
                try await temporary.open(
                    late.map { Endpoint(host: $0, port: port) }, ipcPath: ipcPath, executable: executable)
            }
        }
        if let path = options.configOut {
            if !network.record.mnemonic.isPublic { try GitIgnore.add(UserFile(path)) }
            try UserFile(path).write(try configuration(of: network, manifest).json(pretty: true), isPrivate: true)
        }
        return (network, initial, quiet ? "" : try banner(of: network, port: port, fork: manifest.pinned))
    }

    /// Prints a line for each interval in which the nodes of a fork have fetched something.
    private func showFetching(by network: LocalNetwork) async {
        let (client, poll): (RPCClient, Poll) = (network.client(network.record.nodes[0]), Poll(every: .seconds(2)))
        var shown: UInt64?
        repeat {
            let count: UInt64
            // The node does not answer while it is reset, or stopped on purpose.
            do { count = try await client.call(ForkAPI.status()).cachedValues } catch { continue }
            if let shown, count > shown { say("fetched \((count - shown).counted("value")) from the origin") }
            shown = count
        } while await poll.next()
    }

    /// A test framework may never read the pipe that the warnings go to.
    private static let loadNotesMax: Int = 64

    /// Prints each note once, until it is cancelled.
    private func showLoadNotes(of network: LocalNetwork) async {
        var (shown, isRunning): (Set<String>, Bool) = ([], true)
        while isRunning {
            // The nodes write the file, which sends no event.
            isRunning = await Poll(every: .milliseconds(500)).next()
            let notes: [String]
            do { notes = try LoadNotes(in: network.folder.path).all() } catch { notes = [error.readableDescription] }
            for note in notes where shown.count < Self.loadNotesMax && shown.insert(note).inserted { warn(note) }
        }
    }

    /// What anvil writes for --config-out.
    private func configuration(of network: LocalNetwork, _ manifest: TestnetManifest) throws -> JSONValue {
        let (record, genesis): (NetworkRecord, Genesis) = (network.record, try network.genesis())
        let profile: ToolProfile = manifest.emulation.profile
        let price: UInt256 =
            (genesis.rules.hardfork < .london ? manifest.gasPrice ?? profile.legacyGasPrice : nil) ?? genesis
            .baseFeePerGas &+ (profile.suggestedTip ?? 0)
        return [
            "available_accounts": .texts(record.accounts.map(\.address.hex)),
            "private_keys": .texts(record.accounts.map(\.secret.revealed.hex)),
            "wallet": [
                "derivation_path": .string("\(record.wallet.path)/"), "mnemonic": .string(record.wallet.words.revealed),
            ],
            "base_fee": .string(genesis.baseFeePerGas.description), "gas_price": .string(price.description),
            "gas_limit": .string(String(genesis.gasLimit)),
            "genesis_timestamp": .string(String(genesis.timestampMilliseconds / 1_000)),
        ]
    }

    /// In anvil's layout, from which tools read the keys, the chain id and the address. They wait for the last line.
    private func banner(of network: LocalNetwork, port: Int, fork: PinnedFork?) throws -> String {
        func section(_ title: String, _ lines: [String]) -> [String] {
            [title, "==================", ""] + lines + [""]
        }
        let (record, accounts) = (network.record, network.record.accounts.enumerated())
        var lines = ["Firetower \(Release.version), in the place of anvil", ""]
        lines += section("Nodes", Reports.nodes(network))
        lines += ["To see their state: \(Invocation.testnet("status", in: network.folder.path))", ""]
        lines += section("Available Accounts", accounts.map { "(\($0)) \($1.address) (\($1.balance.formattedKLAY))" })
        lines += section("Private Keys", accounts.map { "(\($0)) \($1.secret.revealed.hex)" })
        lines += section(
            "Wallet",
            ["Mnemonic:          \(record.wallet.words.revealed)", "Derivation path:   \(record.wallet.path)/"])
        if let fork { lines += section("Fork", ["Block number:   \(fork.origin.pin.number)"] + fork.notes) }
        lines += ["Chain ID: \(record.chainID)", ""]
        let genesis: Genesis = try network.genesis()
        lines += section("Base Fee", ["\(genesis.baseFeePerGas)"]) + section("Gas Limit", ["\(genesis.gasLimit)"])
        lines += section("Genesis Timestamp", ["\(genesis.timestampMilliseconds / 1_000)"])
        if let path = options.ipc { lines += ["IPC path: \(path)"] }
        lines += ["Listening on " + options.hosts.map { "\(Endpoint(host: $0, port: port))" }.joined(separator: ", ")]
        return lines.joined(separator: "\n")
    }
}
