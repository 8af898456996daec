package import ArgumentParser
import Chain
package import Configuration
import Launcher

/// The options that `up`, `prepare` and `anvil` share.
package struct GenesisOptions: ParsableArguments {
    @OptionGroup var settings: GenesisSettingOptions
    /// It is not in the table, because it takes anvil's names, some of which also set the blob schedule.
    @Option(
        help: ArgumentHelp(
            "Ethereum's rules: a name from istanbul to osaka (the default), bpo1, bpo2 or amsterdam.",
            valueName: "name"))
    var hardfork: HardforkArgument?

    package init() {}

    package func values() throws(ValidationError) -> SettingValues {
        var values: SettingValues = try settings.values()
        values[given: \.hardfork] = hardfork?.fork
        if let schedule = hardfork?.blobSchedule { values[given: \.blobSchedule] = schedule }
        return values
    }
}

/// Launchers of anvil take any text on standard error for a failure, unless one write has this word.
package func warn(_ text: String) { Console.complain("Warning: \(text)\n") }

/// Any of anvil's names of a supported hardfork.
struct HardforkArgument: ExpressibleByArgument {
    let fork: Hardfork
    let blobSchedule: BlobSchedule?

    /// These differ from Osaka only in blobs.
    private static let blobForks: [String: BlobSchedule] = ["bpo1": .firstBlobFork, "bpo2": .secondBlobFork]

    init?(argument: String) {
        let name: String = String(argument.lowercased().trimmingPrefix("ethereum:").trimmingPrefix("eth:"))
        blobSchedule = Self.blobForks[name]
        guard let fork = blobSchedule == nil ? Hardfork(anvilName: name) : .osaka else { return nil }
        self.fork = fork
    }
}
