import ArgumentParser
import ChainClient
import Commands
import GatewayAgents
import GatewayService
import Launcher
import Primitives

struct ChaosCommand: VerdictCommand {
    static let configuration = CommandConfiguration(
        commandName: "chaos", abstract: "Run your tests against a new network, behind a gateway with faults.",
        discussion: """
            The command gets RPC_URL and WS_URL of the gateway, NODE_RPC_URL of a node, CHAOS_SEED, CHAOS_DIR, and the \
            other variables of a network's .env. The exit code is the command's. It is \(notChecked) if the network could not \
            start, or if the command passes although it sent no request to the gateway or a fault never struck. A \
            profile's fault counts only if it had enough occasions, or if none struck.
            """)

    @OptionGroup var faults: ProviderFaultOptions
    @OptionGroup var validation: ValidatedByOptions
    @OptionGroup var entry: EntryPointOptions
    @OptionGroup(title: "Fork") var fork: ForkOptions
    @Option(help: ArgumentHelp("Run so many seeds, from --seed on, until one fails.", valueName: "count"))
    var seeds: Int = 1
    @Flag(help: "After a failure, find the smallest set of faults with which the command still fails.")
    var shrink: Bool = false
    @Option(
        parsing: .unconditionalSingleValue,
        help: ArgumentHelp(
            "Options for `firetower up`, such as '--rangers 1'. The block time is 200ms by default.",
            valueName: "options"))
    var up: [String] = []
    @Argument(parsing: .postTerminator, help: "The command, after --.")
    var command: [String] = []

    /// The command may exit with 2 itself.
    private static let notChecked: Int32 = 125
    private static let (seedsMax, shownMax): (Int, Int) = (100_000, 15)

    func verdict() async throws -> Verdict {
        guard !command.isEmpty else { throw ValidationError("expected a command after --, such as: -- pytest") }
        try checkOption(seeds, 1...Self.seedsMax, "seeds")
        let (rules, first) = (try faults.rules(), faults.chosenSeed())
        let threshold: Int? = try validation.threshold(with: entry)
        StopSignals.includeHangUp()
        return await untilInterrupted { [self] () async -> Verdict in
            do {
                let options: [String] = up.flatMap { $0.split(separator: " ") }.map { String($0) } + fork.arguments
                let runner: ChaosRun = try await ChaosRun(
                    command, upOptions: options, entry: entry, validatedBy: threshold)
                let code: Int32 = try await run(runner, rules, from: first)
                return code == 0 ? .yes : Verdict(.passedOn(code))
            } catch {
                guard !Task.isCancelled else { return .interrupted }
                tellUser(error.readableDescription)
                return Verdict(.passedOn(Self.notChecked))
            }
        }
    }

    private func run(_ runner: ChaosRun, _ rules: [GatewayRule], from first: UInt64) async throws -> Int32 {
        var (count, requestCount, struck): (UInt64, UInt64, Set<String>) = (0, 0, [])
        // The rules of --fault come last, and must strike whatever the command does.
        var expected: Set<String> = Set(rules.suffix(faults.fault.count).map(\.description))
        for seed in (0..<UInt64(seeds)).map({ first &+ $0 }) {
            let result: ChaosRun.Outcome = try await runner.run(rules, seed: seed, showsOutput: true)
            count += result.disturbances.last?.number ?? 0
            (requestCount, struck) = (requestCount + result.requestCount, struck.union(result.struck))
            expected.formUnion(result.due)
            guard result.code != 0 else { continue }
            report(result, seed: seed)
            if shrink {
                try await ChaosShrinker(runner, seed: seed).explain(
                    result, under: rules)
            }
            return result.code
        }
        let which: String = seeds == 1 ? "seed \(first)" : "\(seeds) seeds from \(first)"
        let unused: [GatewayRule] = rules.filter { !struck.contains($0.description) }
        // A run without any fault has tested nothing, so a lack of occasions is no excuse.
        if struck.isEmpty { expected.formUnion(rules.map(\.description)) }
        let gaps: [String] =
            requestCount == 0
            ? ["no request reached the gateway: the command must use RPC_URL or WS_URL"]
            : unused.filter { expected.contains($0.description) }.map { "this fault never struck: \($0)" }
        let idle: [String] = unused.filter { !expected.contains($0.description) }.map(\.fault.rawValue)
        let remark: String = idle.isEmpty ? "" : "; too few occasions for " + idle.joined(separator: ", ")
        tellUser("\(gaps.isEmpty ? "" : "the command ")passed with \(which), under \(count.counted("fault"))\(remark)")
        for gap in gaps { tellUser("not checked: \(gap)") }
        return gaps.isEmpty ? 0 : Self.notChecked
    }

    private func report(_ result: ChaosRun.Outcome, seed: UInt64) {
        let count: UInt64 = result.disturbances.last?.number ?? 0
        let last: [String] = result.disturbances.suffix(Self.shownMax).map { "  " + $0.line }
        let headline: String =
            "failed with exit code \(result.code) and seed \(seed), under \(count.counted("fault"))"
        let advice: String =
            "chaos: repeat it with --seed \(seed)" + (shrink ? "" : ", and add --shrink to find the cause")
        tellUser(([headline + (last.isEmpty ? "" : ". The last:")] + last + [advice]).joined(separator: "\n"))
    }
}
