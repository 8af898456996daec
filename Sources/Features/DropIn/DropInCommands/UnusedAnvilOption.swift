import ArgumentParser

/// An option of anvil that has no effect here, or that is refused.
struct UnusedAnvilOption {
    let names: [String]
    /// Whether a value follows it.
    var hasValue: Bool = false
    /// Why it is refused. Nil if it only tunes anvil's internals or output.
    var refusal: String?

    private static let all: [UnusedAnvilOption] = [
        UnusedAnvilOption(names: [
            "--no-cors", "--disable-console-log",
            "--no-console-log", "--print-traces", "--enable-trace-printing", "--verbosity", "--json", "--format-json",
            "--md", "--markdown", "--no-rate-limit", "--no-rpc-rate-limit", "--no-bal",
        ]),
        UnusedAnvilOption(
            names: [
                "--max-persisted-states", "--cache-path", "--memory-limit",
                "--color", "-j", "--threads", "--jobs", "--compute-units-per-second",
                "--cups",
            ], hasValue: true),
        UnusedAnvilOption(
            names: [
                "-n", "--network", "--optimism", "--celo", "--tempo", "--monad", "--base", "--odyssey", "--alphanet",
                "--tempo.fee-payer", "--tempo.epoch-length", "--tempo.consensus-seed", "--base-activation-admin",
            ], refusal: "the chain has only Ethereum's and Klaytn's transactions"),
        UnusedAnvilOption(names: ["--profile"], refusal: "name the profile in the variable FOUNDRY_PROFILE"),
        UnusedAnvilOption(
            names: ["completions", "com", "generate-fig-spec"], refusal: "use `firetower --generate-completion-script`"),
    ]

    /// Throws unless all of these words are options without an effect, and their values.
    static func check(_ words: [String]) throws {
        var rest: ArraySlice<String> = words[...]
        while let word = rest.popFirst() {
            // -v can be repeated.
            if word.count > 1, word.hasPrefix("-"), word.dropFirst().allSatisfy({ $0 == "v" }) { continue }
            let name: String = String(word.prefix { $0 != "=" })
            guard let option = all.first(where: { $0.names.contains(name) }) else {
                throw ValidationError(
                    word.hasPrefix("-") ? "Unknown option '\(name)'" : "Unexpected argument '\(word)'")
            }
            // This network is the default.
            if name == "-n" || name == "--network",
                (name == word ? rest.popFirst() : String(word.dropFirst(name.count + 1))) == "ethereum"
            {
                continue
            }
            if let refusal = option.refusal { throw ValidationError("\(name) is not supported: \(refusal)") }
            if option.hasValue, name == word, rest.popFirst() == nil {
                throw ValidationError("Missing value for '\(name)'")
            }
        }
    }
}
