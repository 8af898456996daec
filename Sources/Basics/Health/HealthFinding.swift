/// Something that a health check has found (health.md).
package struct HealthFinding: Hashable, Sendable {
    /// What kind of finding it is, such as "ranger.down". Programs compare codes, so a released one never changes.
    ///
    /// A feature declares its own codes in an extension.
    package struct Code: Hashable, Sendable {
        package let name: String

        package init(_ name: String) { self.name = name }
    }

    package enum Severity: String, CaseIterable, Sendable {
        /// Worth knowing, but nothing is wrong.
        case notice
        /// The chain works, but a part of the network does not.
        case warning
        /// The chain does not work, or cannot be trusted.
        case critical

        fileprivate var rank: Int { self == .notice ? 0 : self == .warning ? 1 : 2 }
    }

    package var code: Code
    package var severity: Severity
    /// The name of a node, a chain or a task.
    package var subject: String
    /// A clause in lower case, without a full stop.
    package var message: String
    /// What to do, as a sentence. Nil if there is nothing to do.
    package var advice: String?
    /// The arguments of the `firetower` command that ends it, or that shows more.
    package var remedy: String?
    /// Set for a node that is down.
    package var outage: Outage?

    package init(_ code: Code, _ severity: Severity, subject: String, _ message: String, advice: String? = nil) {
        (self.code, self.severity, self.subject) = (code, severity, subject)
        (self.message, self.advice) = (message, advice)
    }

    /// The subject of findings about a whole chain.
    package static func subject(chain id: UInt64) -> String { "chain \(id)" }

    package var isProblem: Bool { severity != .notice }
}

extension [HealthFinding] {
    /// The most severe first, and each pair of code and subject once.
    var ranked: [HealthFinding] {
        sorted { $0.severity.rank > $1.severity.rank }.reduce(into: []) { kept, finding in
            if !kept.contains(where: { $0.code == finding.code && $0.subject == finding.subject }) {
                kept.append(finding)
            }
        }
    }
}

// The codes of the checks that every chain has.
extension HealthFinding.Code {
    package static let chainDown = Self("chain.down")
    package static let chainStalled = Self("chain.stalled")
    package static let chainFault = Self("chain.fault")
    package static let nodeHalted = Self("node.halted")
    package static let nodeSyncing = Self("node.syncing")
    package static let keyClash = Self("node.keyClash")
    package static let validatorDown = Self("validator.down")
    package static let validatorCutOff = Self("validator.cutOff")
    package static let validatorNotVoting = Self("validator.notVoting")
    package static let rangerDown = Self("ranger.down")
    package static let rangerCutOff = Self("ranger.cutOff")
    package static let rangerBanned = Self("ranger.banned")
    package static let rangerLagging = Self("ranger.lagging")
    package static let blobUnavailable: Self = .init("blob.unavailable")
}
