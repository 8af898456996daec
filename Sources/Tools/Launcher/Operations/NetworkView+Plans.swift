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

    /// What the nodes of the present era know besides their status. One that does not respond is left out.
    func nodeFacts(in diagnosis: Diagnosis) async -> [NodeFacts] {
        await positionReports(of: records(of: diagnosis.current), timeout: Self.factsTimeout).compactMap(\.node)
    }

    private static var factsTimeout: Duration { .seconds(5) }
}
