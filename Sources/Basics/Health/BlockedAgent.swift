extension HealthCheck {
    /// The check for an agent inside a node that cannot send its transactions. There is none while it can.
    public static func agent(_ name: String, of node: String, blockedBy problem: String?) -> [HealthCheck] {
        guard let problem else { return [] }
        let finding: HealthFinding = HealthFinding(
            HealthFinding.Code("\(name).blocked"), .warning, subject: node, "its \(name) agent is blocked: \(problem)",
            advice: "If its account lacks KLAY, run `firetower fund ADDRESS AMOUNT`.")
        return [HealthCheck(name, [finding])]
    }
}
