extension HealthCheck {
    /// The check for an agent inside a node that cannot send its transactions.
    public static func agent(_ name: String, of node: String, blockedBy problem: String, advice: String?) -> HealthCheck
    {
        let finding: HealthFinding = HealthFinding(
            HealthFinding.Code("\(name).blocked"), .warning, subject: node, "its \(name) agent is blocked: \(problem)",
            advice: advice ?? "See `firetower logs \(node)`.")
        return HealthCheck(name, [finding])
    }
}
