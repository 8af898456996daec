import Primitives

/// The result of one health check.
package struct HealthCheck: Hashable, Sendable {
    package var name: String
    package var findings: [HealthFinding]
    /// Why the check has no complete result. Nil if it has one.
    package var inconclusive: String?

    package init(_ name: String, _ findings: [HealthFinding] = [], inconclusive: String? = nil) {
        (self.name, self.findings, self.inconclusive) = (name, findings, inconclusive)
    }

    /// Whether blocks are produced and can be trusted.
    package static let chain = "chain"
    /// Whether the nodes run and take part.
    package static let nodes = "nodes"
    /// Whether the rangers that run keep up.
    package static let rangers = "rangers"
}

/// The checks of a node or of a network, and the verdict that follows from them.
package struct HealthReport: Hashable, Sendable {
    package enum Status: String, CaseIterable, Sendable {
        /// Every check has run, and none has found a problem.
        case healthy
        /// No problem was found, but not everything could be checked.
        case unknown
        case degraded
        case failing
    }

    package private(set) var checks: [HealthCheck] = []
    /// The names of the validators that can vote, grouped by who reaches whom, the largest group first. Empty in the
    /// report of a single node.
    package var validatorGroups: [[String]]

    /// Checks with the same name, such as those of several nodes, become one. No result hides a worse one.
    package init(_ results: [HealthCheck], validatorGroups: [[String]] = []) {
        self.validatorGroups = validatorGroups
        for result in results {
            if let index = checks.firstIndex(where: { $0.name == result.name }) {
                checks[index].findings += result.findings
                checks[index].inconclusive = checks[index].inconclusive ?? result.inconclusive
            } else {
                checks.append(result)
            }
        }
        for index in checks.indices { checks[index].findings = checks[index].findings.ranked }
    }

    /// The most severe first.
    package var findings: [HealthFinding] { checks.flatMap(\.findings).ranked }
    package var problems: [HealthFinding] { findings.filter(\.isProblem) }

    package var status: Status {
        if let worst = problems.first { return worst.severity == .critical ? .failing : .degraded }
        return checks.isEmpty || checks.contains { $0.inconclusive != nil } ? .unknown : .healthy
    }

    /// The status and its reason, in one line.
    package var summary: String {
        if !problems.isEmpty {
            let named = problems.prefix(Self.namedProblemsMax).map { "\($0.code.name) (\($0.subject))" }
            let rest = problems.count - named.count
            return "\(status.rawValue): \((named + (rest > 0 ? ["\(rest) more"] : [])).enumeration)"
        }
        if status == .healthy { return "healthy (checked: \(checks.map(\.name).joined(separator: ", ")))" }
        let open = checks.filter { $0.inconclusive != nil }.map(\.name)
        return "unknown: " + (open.isEmpty ? "nothing was checked" : "could not check \(open.enumeration)")
    }

    private static let namedProblemsMax = 3
}
