import ArgumentParser
import ChainClient
import Configuration
import Examples
import JSON
import Launcher
import Platform
import Primitives

/// `firetower example NAME`: the embedded manifests, scenarios and samples, for users without a checkout.
struct ExampleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "example",
        abstract: "Print or write a sample manifest, scenario, contract or program; list them all without a name.",
        discussion: """
            A single file is printed to standard output. Save a manifest or a scenario, edit it, and pass it to \
            `\(Invocation.testnet("up --manifest FILE"))` or `\(Invocation.testnet("run-scenario NAME.json"))`.

            A sample of several files (such as shop) is written to a directory of its name. Existing files are \
            never overwritten.
            """)

    @Argument(help: "For example default, overspend, court.h or shop.")
    var name: String?
    @Option(help: ArgumentHelp("Write the example's files to this directory.", valueName: "directory"))
    var output: String?
    @Flag(help: "List each scenario with its summary. This is the default in a terminal.")
    var summaries: Bool = false

    private static let groups: [(title: String, examples: [Example])] = [
        ("manifests", configurations(areScenarios: false)), ("scenarios", configurations(areScenarios: true)),
        ("files", Example.singleFiles), ("directories", Example.directories),
    ]

    private static func configurations(areScenarios: Bool) -> [Example] {
        ShippedFile.all.filter { areScenarios ? $0.isScenario : $0.directory.isEmpty }.map { file in
            Example(name: file.name, files: [Example.File(name: "\(file.name).json", text: file.text)])
        }
    }

    func validate() throws {
        guard output != "" else { throw ValidationError("--output: expected a directory, found an empty string") }
        guard output == nil || name != nil else { throw ValidationError("--output needs the name of an example") }
        guard !summaries || name == nil else { throw ValidationError("expected either a name or --summaries") }
    }

    func run() throws {
        guard let name else { return try list() }
        let all = Self.groups.flatMap(\.examples)
        guard let example = all.first(where: { $0.name == name }) else {
            let hint = nearest(to: name, among: all.map(\.name)).map { "did you mean \($0)?" }
            throw ValidationError("no example \(name): \(hint ?? "`\(Invocation.alone("example"))` lists them all")")
        }
        guard output == nil, example.files.count == 1, let text = example.files.first?.text else {
            return try write(example, to: output ?? name)
        }
        Console.print(text.hasSuffix("\n") ? String(text.dropLast()) : text)
    }

    private func list() throws {
        // Scripts read one line of names for each group.
        let showsSummaries: Bool = summaries || isatty(STDOUT_FILENO) == 1
        for (title, examples) in Self.groups where !showsSummaries || title != "scenarios" {
            say("\(title): \(examples.map(\.name).joined(separator: ", "))")
        }
        guard showsSummaries else {
            return Console.complain("`\(Invocation.alone("example --summaries"))` describes each scenario.\n")
        }
        var table: Table = .init("SCENARIO", "SUMMARY")
        for file in ShippedFile.all.filter(\.isScenario).sorted(by: { $0.name < $1.name }) {
            table.add(file.name, try file.document()["summary"]?.string ?? "")
        }
        for line in [""] + table.lines { say(line) }
    }

    private func write(_ example: Example, to directory: String) throws(TestnetError) {
        let failure = "cannot write \(example.name) to \(directory)"
        let conflicts = example.conflicts(in: directory)
        guard conflicts.isEmpty else {
            throw .operation(
                failure,
                reason: "it would overwrite \(conflicts.joined(separator: ", ")). Nothing was written; choose another "
                    + "directory with --output")
        }
        do { try example.write(to: directory) } catch { throw .operation(failure, reason: error.readableDescription) }
        let names = example.files.map(\.name)
        say("Wrote \(names.count.counted("file")) to \(directory): \(names.joined(separator: ", "))")
    }
}
