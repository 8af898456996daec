import ArgumentParser
import Configuration
import FaultCatalog
import Launcher
import Misconduct
import Scenarios

/// The options that define a custom fault.
struct FaultFileOptions: ParsableArguments {
    @Option(help: ArgumentHelp("A fault file with block edits and message rules.", valueName: "file"))
    var file: String?

    @Option(
        help: ArgumentHelp("Set one value of the fault, such as header.gasUsed=+1. Repeatable.", valueName: "key=value")
    )
    var set: [String] = []

    var isGiven: Bool { file != nil || !set.isEmpty }

    /// The named fault or the file, with the values of --set.
    ///
    /// - Parameter network: Nil if the names of nodes are not to be checked.
    func definition(named name: String?, seed: UInt64, level: String? = nil, in network: (any NetworkView)?)
        throws(TestnetError) -> FaultDefinition
    {
        var source: FaultFile?
        do {
            source =
                try file.map(FaultFile.init(path:)) ?? FaultFile.shipped.first { $0.name == name }.map(FaultFile.init)
            var settings: FaultSettings = try source?.settings ?? Self.settings(named: name, seed: seed)
            for assignment in set + (level.map { ["level=\($0)"] } ?? []) {
                guard let sign = assignment.firstIndex(of: "=") else {
                    throw FaultFileError("--set", "expected key=value, found \(assignment.debugDescription)")
                }
                let path: String = assignment[..<sign].split { ".[]".contains($0) }.joined(separator: ".")
                settings = settings.filter { $0.key.lowercased() != path.lowercased() }
                settings[path] = String(assignment[sign...].dropFirst())
            }
            let definition: FaultDefinition = try FaultDefinition(settings)
            return try network.map(definition.resolved) ?? definition
        } catch {
            throw .operation(
                "invalid fault",
                reason: (error as? FaultFileError).flatMap { source?.placed($0)?.description } ?? "\(error)")
        }
    }

    private static func settings(named name: String?, seed: UInt64) throws(FaultFileError) -> FaultSettings {
        if name == "random" { return FaultDefinition(drawnFrom: seed).tolerantSettings }
        guard let fault = name.flatMap(FaultKind.init), fault != .custom else { return [:] }
        guard var settings = Injection(fault: fault, level: fault.levels[0], height: 1, seed: seed).definition?.settings
        else {
            throw FaultFileError("", "\(fault.rawValue) is not an edit of a block, so it has no file")
        }
        (settings["name"], settings["summary"]) = (fault.rawValue, fault.row.summary)
        return settings
    }
}
