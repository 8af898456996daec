internal import Coordination
internal import Incidents
internal import Plans

extension NetworkView {
    /// Makes a plan, and turns its refusal into an error whose command can be pasted.
    ///
    /// - Parameter complaint: Such as "cannot remove cn2".
    func plan<Plan>(
        from diagnosis: Diagnosis, orSay complaint: String, _ make: (Diagnosis) throws(PlanRefusal) -> Plan
    ) throws(TestnetError) -> Plan {
        do { return try make(diagnosis) } catch {
            guard diagnosis.leader != nil else { throw unavailable() }
            let advice: String = error.remedy?.arguments.map { "; run \(command($0))" } ?? ""
            throw .refused(complaint, reason: pastable(error.reason) + advice)
        }
    }

    /// Whether one of these nodes is in a partition that runs colluders on both of its sides.
    func reportsTwins(among nodes: [Survey.Node]) async -> Bool {
        await positionReports(of: records(of: nodes), timeout: Self.twinsReportTimeout)
            .contains { $0.node?.hasTwins == true }
    }

    private static var twinsReportTimeout: Duration { .seconds(5) }
}
