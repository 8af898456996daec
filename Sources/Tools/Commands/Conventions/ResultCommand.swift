import ArgumentParser
package import JSON
import Launcher

package struct FormatOptions: ParsableArguments {
    @Flag(help: "Print the result as JSON, and all other text to standard error.")
    var json: Bool = false

    package init() {}
}

/// A command that describes its work with `say`, and has a document for `--json` in its verdict.
package protocol FormattedCommand: VerdictCommand {
    var format: FormatOptions { get }
}

/// One that has succeeded if it returns.
package protocol ResultCommand: FormattedCommand {
    func result() async throws -> JSONValue
}

extension ResultCommand {
    package func verdict() async throws -> Verdict { Verdict(.yes, document: try await result()) }
}

/// Prints `document` over several lines.
package func sayJSON(_ document: JSONValue) {
    guard !ActionOutput.hold(document) else { return }
    Console.print(document: String(decoding: document.json(pretty: true).dropLast(), as: UTF8.self))
}
