import Foundation

/// Rules against waiting for time, and against taking a missing answer for a good one.
enum AnswerRules {
    struct Rule: Sendable {
        let phrases: [String]
        let advice: String
        var exemptModules: Set<String> = []
        /// Whether a comment directly above, which gives the reason, allows it.
        var acceptsReason = true
    }

    /// The exempt modules own time: timers, retries of the disk, rates of load, and injected delays.
    static let sleeps = Rule(
        phrases: ["await pause(", "Waiting.pause(", "sleep("],
        advice: "wait for an event (ChangeSignal, ChainFollower or a barrier), or say above why there is none",
        exemptModules: ["Waiting", "Storage", "Load", "LabRunner", "GatewayService"])

    static let ignoredFailures = Rule(
        phrases: ["try? await"], advice: "handle the error, pass it on, or say above why it cannot be taken for success"
    )

    /// The gateway only passes responses on.
    static let missingNumbers = Rule(
        phrases: [".unsigned ?? 0", ".quantity ?? 0"],
        advice: "a missing number is not zero: declare it as `required` in the document's FieldTable",
        exemptModules: ["GatewayService"], acceptsReason: false)

    /// The exempt modules rename and delete only the files of their own databases, and their temporary files.
    static let deletions = Rule(
        phrases: ["removeItem(", "unlink(", "rmdir(", "replaceItem", "options: .atomic"],
        advice: "delete through a ListedEntry or SettingsFile.remove, and write a user's path through UserFile",
        exemptModules: ["Platform", "Storage"], acceptsReason: false)
    /// The files that implement those.
    static let deletingFiles = ["ListedEntry.swift", "SettingsFile.swift", "Launcher/System.swift"]

    /// Consecutive lines share one reason.
    static func violations(of rule: Rule, in file: SourceFile) -> [Violation] {
        guard !rule.exemptModules.contains(file.module), rule.phrases.contains(where: file.source.contains) else {
            return []
        }
        var violations: [Violation] = []
        var hasReason = false
        for (number, line) in zip(1..., file.source.components(separatedBy: "\n")) {
            if line.drop(while: \.isWhitespace).hasPrefix("//") {
                hasReason = rule.acceptsReason
            } else if !rule.phrases.contains(where: line.contains) {
                // An assignment may continue on the next line.
                hasReason = hasReason && line.hasSuffix("=")
            } else if !hasReason {
                violations.append(file.violation(number, rule.advice))
            }
        }
        return violations
    }

    /// The gateway is exempt, because it talks to other people's servers.
    static func callsByName(_ file: SourceFile) -> [Violation] {
        guard file.module != "GatewayService" else { return [] }
        return ["RawRequest(", ".call("].flatMap { file.source.components(separatedBy: $0).dropFirst() }
            .filter { $0.first { !$0.isWhitespace } == "\"" }
            .map { _ in
                file.violation(1, "call the method's MethodDeclaration, in NodeAPI or in the feature's own API")
            }
    }
}
