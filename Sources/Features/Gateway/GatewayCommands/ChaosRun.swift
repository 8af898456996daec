import Chain
import Configuration
import GatewayAgents
import GatewayService
import Launcher
import Primitives

/// Writes to standard error, because the output belongs to the user's command.
func tellUser(_ text: String) { Console.complain("chaos: \(text)\n") }

/// Runs the user's command, each time against a new network and gateway.
struct ChaosRun: Sendable {
    struct Outcome: Sendable {
        let code: Int32
        /// The latest ones.
        let disturbances: [GatewayDisturbance]
        let requestCount: UInt64
        /// The rules that have had an effect.
        let struck: Set<String>
        /// The rules that should have had one.
        let due: Set<String>
    }

    private let command: [String]
    private let upOptions: [String]
    private let entry: EntryPointOptions
    private let validatedBy: Int?
    private let executable: String
    private let network: TemporaryNetwork
    /// Makes later runs fork the same block as the first, although the origin moves on.
    private let pinOptions: Memo<Int, [String]> = Memo(generationMax: 1)

    init(_ command: [String], upOptions: [String], entry: EntryPointOptions, validatedBy: Int?) async throws {
        (self.entry, self.validatedBy) = (entry, validatedBy)
        // A lag and finality are measured in blocks, so blocks must come by themselves.
        let hasOwnTime: Bool = upOptions.contains { ["--manifest", "--like"].contains(where: $0.hasPrefix) }
        (self.command, self.upOptions) = (command, (hasOwnTime ? [] : ["--block-time", "200ms"]) + upOptions)
        executable = try ThisProgram.path()
        network = try await TemporaryNetwork(purpose: "chaos")
    }

    func run(_ rules: [GatewayRule], seed: UInt64, showsOutput: Bool) async throws -> Outcome {
        let outcome: Result<Outcome, any Error>
        do { outcome = .success(try await runOnNewNetwork(rules, seed: seed, showsOutput: showsOutput)) } catch {
            outcome = .failure(error)
        }
        // A task of its own, because this one may be cancelled.
        _ = try await Task { try await network.remove() }.value
        try Task.checkCancellation()
        return try outcome.get()
    }

    private func runOnNewNetwork(_ rules: [GatewayRule], seed: UInt64, showsOutput: Bool) async throws -> Outcome {
        let (path, log) = (network.folder.path, network.folder.path + ".log")
        if !System.exists(path) { try System.makeDirectory(path, mode: 0o700) }
        defer { System.removeFile(log) }
        let options: [String] = ["--dir", path, "--base-port", "0"] + upOptions + (pinOptions[0] ?? [])
        guard try await Spawn.run([executable, "up"] + options, adding: network.environment, log: log) == 0 else {
            throw TestnetError.operation(
                "cannot start a network", reason: String(decoding: try SettingsFile.read(log), as: UTF8.self))
        }
        if pinOptions[0] == nil, let number = try LocalNetwork(network.folder).genesis().origin?.pin.number {
            let isPinned: Bool = upOptions.contains { $0.hasPrefix("--fork-transaction-hash") }
            _ = pinOptions.value(for: 0) { isPinned ? [] : ["--fork-block-number=\(number)"] }
            tellUser("forked block \(number)")
        }
        let served: EntryPoint? = try entry.chosen(in: LocalNetwork(network.folder))
        var settings: Gateway.Settings = try Gateway.Settings(
            for: LocalNetwork(network.folder), through: served, listen: Endpoint(host: "127.0.0.1", port: 0))
        settings.validatedBy = validatedBy
        let gateway = Gateway(settings, rules: rules, seed: seed) { line in
            if showsOutput, line.hasPrefix("cannot") { tellUser(line) }
        }
        await gateway.watchForOccasions()
        let variables: [String: String] = try networkVariables()
        let code: Int32 = try await gateway.serving(for: path) { [command] url in
            var own: [String: String] = [
                "RPC_URL": url, "WS_URL": "ws" + url.dropFirst("http".count),
                "NODE_RPC_URL": variables["RPC_URL"] ?? "",
                "CHAOS_SEED": String(seed), "CHAOS_DIR": path,
            ]
            if let served {
                (own["NODE_RPC_URL"], own["CHAIN_ID"]) = (served.url, String(served.chainID))
                for name in ["RPC_URL", "WS_URL"] { own[served.prefix + name] = own[name] }
            }
            return try await Spawn.run(
                command, adding: variables.merging(own) { $1 }, log: showsOutput ? nil : "/dev/null")
        }
        return await Outcome(
            code: code, disturbances: gateway.disturbances, requestCount: gateway.requestCount, struck: gateway.struck,
            due: gateway.due)
    }

    private func networkVariables() throws -> [String: String] {
        let variables: [EnvironmentVariable] = try network.folder.record().environment(in: network.folder)
        return Dictionary(variables.map { ($0.name, $0.value) }) { $1 }
    }
}
