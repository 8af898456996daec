package import ArgumentParser
package import JSON
import Launcher

package struct FormatOptions: ParsableArguments {
    @Flag(help: "Print the result as JSON, and all other text to standard error.")
    var json: Bool = false

    package init() {}
}

/// A command that describes its work with `say`, and returns a document for `--json`.
package protocol ResultCommand: AsyncParsableCommand {
    var format: FormatOptions { get }
    func result() async throws -> JSONValue
}

/// A result with which the command must not exit with 0.
package struct FailedResult: Error {
    let document: JSONValue

    package init(_ document: JSONValue) { self.document = document }
}

extension ResultCommand {
    package func run() async throws {
        if format.json { Console.reserveOutput() }
        do {
            let document: JSONValue = try await result()
            if format.json { sayJSON(document) }
        } catch let failure as FailedResult {
            if format.json { sayJSON(failure.document) }
            throw ExitCode.failure
        }
    }

    /// The fields and `success`, which also decides the exit code.
    package func verdict(_ hasSucceeded: Bool, _ fields: [String: JSONValue]) throws(FailedResult) -> JSONValue {
        let document: JSONValue = .object(fields.merging(["success": .bool(hasSucceeded)]) { $1 })
        guard hasSucceeded else { throw FailedResult(document) }
        return document
    }
}

/// Prints `document` over several lines.
package func sayJSON(_ document: JSONValue) {
    Console.print(document: String(decoding: document.json(pretty: true).dropLast(), as: UTF8.self))
}
