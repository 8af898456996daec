// Findings that both a node and the launcher can make.
extension HealthFinding {
    /// How a node is out of service.
    package enum Outage: String, Sendable {
        case stopped, paused
        case silent = "not responding"
    }

    package static func down(_ node: String, isRanger: Bool, _ outage: Outage) -> HealthFinding {
        let command = outage == .stopped ? "start" : outage == .paused ? "resume" : "logs"
        return HealthFinding(
            isRanger ? .rangerDown : .validatorDown, .warning, subject: node,
            "the \(isRanger ? "ranger" : "validator") is \(outage.rawValue)",
            advice: "Run `firetower \(command) \(node)`.")
    }

    package static func banned(ranger: String, by node: String) -> HealthFinding {
        HealthFinding(
            .rangerBanned, .warning, subject: ranger, "\(node) has banned the ranger for a protocol violation",
            advice: "A ban lasts a minute. For the reason, see `firetower logs \(node)`.")
    }

    package static func notVoting(_ validator: String) -> HealthFinding {
        HealthFinding(
            .validatorNotVoting, .warning, subject: validator, "the validator has lost its vote log",
            advice: "It votes again after every other validator has reported the votes that it has seen.")
    }

    package static func keyClash(of node: String) -> HealthFinding {
        HealthFinding(
            .keyClash, .notice, subject: node, "two processes have used the key of this node",
            advice: "If both still run, stop one of them.")
    }
}
