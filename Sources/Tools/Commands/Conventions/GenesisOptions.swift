package import ArgumentParser
import Chain
package import Configuration
import Launcher

/// The options that `up`, `prepare` and `anvil` share.
package struct GenesisOptions: ParsableArguments {
    @OptionGroup var settings: GenesisSettingOptions
    /// It is not in the table, because the warning about a substitute needs the name as it was typed.
    @Option(
        help: ArgumentHelp(
            "Ethereum's rules: a name from istanbul to osaka (the default), bpo1 or bpo2.", valueName: "name"))
    var hardfork: HardforkArgument?

    package init() {}

    package func values() throws(ValidationError) -> SettingValues {
        var values: SettingValues = try settings.values()
        values[given: \.hardfork] = hardfork?.fork
        if let schedule = hardfork?.blobSchedule { values[given: \.blobSchedule] = schedule }
        return values
    }

    /// Warns if the chain runs other rules than those that were asked for.
    package func warnOfHardfork() {
        guard let hardfork, hardfork.isSubstitute else { return }
        warn("--hardfork \(hardfork.name) is not supported, so the chain runs \(hardfork.fork)")
    }
}

/// Launchers of anvil take any text on standard error for a failure, unless one write has this word.
package func warn(_ text: String) { Console.complain("Warning: \(text)\n") }

/// Any of anvil's names of a hardfork.
struct HardforkArgument: ExpressibleByArgument {
    let name: String
    let fork: Hardfork
    let isSubstitute: Bool

    private static let earlier: [String] = [
        "frontier", "homestead", "dao", "tangerine", "tangerinewhistle", "spurious", "spuriousdragon", "byzantium",
        "constantinople", "petersburg",
    ]
    /// The glaciers changed only the difficulty.
    private static let aliases: [String: Hardfork] = [
        "muirglacier": .istanbul, "arrowglacier": .london, "grayglacier": .london, "merge": .paris,
        "latest": .osaka,
    ]
    /// These differ from Osaka only in blobs. The last three have no schedule of their own yet.
    private static let blobForks: [String: BlobSchedule] = [
        "bpo1": .firstBlobFork, "bpo2": .secondBlobFork, "bpo3": .secondBlobFork, "bpo4": .secondBlobFork,
        "bpo5": .secondBlobFork,
    ]

    var blobSchedule: BlobSchedule? { Self.blobForks[name] }

    init?(argument: String) {
        name = String(argument.lowercased().trimmingPrefix("ethereum:").trimmingPrefix("eth:"))
        isSubstitute = Self.earlier.contains(name)
        let exact: Hardfork? = Self.aliases[name] ?? Hardfork(rawValue: name)
        guard let fork = isSubstitute ? .shanghai : Self.blobForks[name] != nil ? .osaka : exact
        else { return nil }
        self.fork = fork
    }
}
