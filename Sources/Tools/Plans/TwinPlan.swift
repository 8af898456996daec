package import Chain
package import Incidents

/// The plan for a partition with colluders, which run on both of its sides (docs/reference/injections.md#twins).
package enum TwinPlan {
    /// Refuses colluders that could not fork this chain, or whose fork would reach beyond it.
    ///
    /// - Parameter follower: A child chain or a service, which acts on this chain's blocks outside of it.
    package static func check(colluders: [String], under rules: ChainRules, follower: String?, in diagnosis: Diagnosis)
        throws(PlanRefusal)
    {
        if diagnosis.survey.hasParent {
            throw PlanRefusal("both branches of a child chain would send checkpoints and withdrawals to its parent")
        }
        if let follower {
            throw PlanRefusal("\(follower) follows this chain, and would act on a branch that may be discarded")
        }
        if rules.economy != nil {
            throw PlanRefusal("on a chain with an economy, they would spend from the colluders' accounts")
        }
        if let stop = diagnosis.stop?.report { throw PlanRefusal(stop.reason, remedy: diagnosis.fault?.remedy) }
        for node in diagnosis.survey.nodes where colluders.contains(node.name) {
            guard node.status != nil else { throw PlanRefusal(absence: node) }
            guard diagnosis.isInCouncil(node) == true else {
                throw PlanRefusal("\(node.name) is not a validator of the council")
            }
        }
    }
}
