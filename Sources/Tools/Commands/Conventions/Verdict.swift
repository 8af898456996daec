package import ArgumentParser
package import JSON
import Launcher

/// How a command has ended (guides/ci.md). Only `RootCommand` turns it into an exit code.
///
/// It is an error so that code below a command can end it, after it has said why.
package struct Verdict: Error, Sendable {
    package enum Kind: Equatable, Sendable {
        /// Checked and true, or done.
        case yes
        /// Checked and false, or not done and never will be.
        case no
        /// Not checked, or the outcome is not known.
        case unknown
        case interrupted
        /// The exit code of another program.
        case passedOn(Int32)
    }

    package let kind: Kind
    /// What `--json` prints. Nil if the command has printed that itself.
    package let document: JSONValue?

    package static let (yes, no): (Verdict, Verdict) = (Verdict(.yes), Verdict(.no))
    package static let (unknown, interrupted): (Verdict, Verdict) = (Verdict(.unknown), Verdict(.interrupted))

    package init(_ kind: Kind, document: JSONValue? = nil) { (self.kind, self.document) = (kind, document) }

    package init(isTrue: Bool) { self.init(isTrue ? .yes : .no) }

    /// The document has the fields and `success`.
    package init(_ kind: Kind, _ fields: [String: JSONValue]) {
        self.init(kind, document: .object(fields.merging(["success": .bool(kind == .yes)]) { $1 }))
    }

    package init(isTrue: Bool, _ fields: [String: JSONValue]) { self.init(isTrue ? .yes : .no, fields) }
}

package protocol VerdictCommand: AsyncParsableCommand {
    func verdict() async throws -> Verdict
}

extension VerdictCommand {
    package func run() async throws {
        let isJSON: Bool = (self as? any FormattedCommand)?.format.json == true
        if isJSON { Console.reserveOutput() }
        let verdict: Verdict = try await verdict()
        // `RootCommand` adds what to look up to the document of an unknown outcome.
        if isJSON, verdict.kind != .unknown, let document = verdict.document { sayJSON(document) }
        guard verdict.kind == .yes else { throw verdict }
    }
}

/// A command that answers a question. Any error means that it could not check.
package protocol CheckCommand: VerdictCommand {
    /// False if the options ask no question.
    var isCheck: Bool { get }
}

extension CheckCommand {
    package var isCheck: Bool { true }
}

/// A command that sends transactions or requests. An error means "not done" only while `Submissions` has no entry.
package protocol ActionCommand: AsyncParsableCommand {}
