// Findings that both a node and the launcher can make.
extension HealthFinding {
    /// How a node is out of service.
    package enum Outage: String, CaseIterable, Sendable {
        case stopped, paused
        case silent = "not responding"
    }

    package static func down(_ node: String, isRanger: Bool, _ outage: Outage) -> HealthFinding {
        let command = outage == .stopped ? "start" : outage == .paused ? "resume" : "logs"
        var finding: HealthFinding = HealthFinding(
            isRanger ? .rangerDown : .validatorDown, .warning, subject: node,
            "the \(isRanger ? "ranger" : "validator") is \(outage.rawValue)",
            advice: "Run `firetower \(command) \(node)`.")
        (finding.remedy, finding.outage) = ("\(command) \(node)", outage)
        return finding
    }

    package static func banned(ranger: String, by node: String) -> HealthFinding {
        HealthFinding(
            .rangerBanned, .warning, subject: ranger, "\(node) has banned the ranger for a protocol violation",
            advice: "A ban lasts a minute. For the reason, see `firetower logs \(node)`.")
    }

    package static func notVoting(_ validator: String) -> HealthFinding {
        HealthFinding(
            .validatorNotVoting, .warning, subject: validator, "the validator's vote log is lost or may be out of date",
            advice: "It votes again once the other nodes have supplied its earlier votes and the blocks that it lacks. "
                + "Start any that are stopped or paused.")
    }
}
