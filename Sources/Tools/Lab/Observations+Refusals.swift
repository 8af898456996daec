// Steps with `"refused": true`.
extension Disruption.Kind {
    /// The actions that the state of the network can rule out.
    static let refusable: [Self] = [.inject, .partition, .recover, .rewind, .add, .remove, .vote]
}

extension Observations {
    /// Notes what came of the action of `step`. An expected refusal counts as an action that has changed nothing.
    ///
    /// - Parameter isRefusal: Whether `act` has failed before it changed anything. A timeout is no refusal.
    public mutating func tell(_ act: Act, of step: Scenario.Step, isRefusal: Bool) {
        var act: Act = act
        if step.expectsRefusal, isRefusal {
            act = Act(step: act.step, at: act.at, effect: now)
            act.wasRefused = true
        } else if step.expectsRefusal, act.refusal == nil {
            act.refusal = "it was carried out, but a refusal was expected"
            act.wasRefused = false
        }
        tell(act)
    }
}
