package import FaultCatalog
package import Incidents
package import Primitives

/// Which nodes get the order for a fault. Each needs it to know its part, and the order names the others as absent.
package struct InjectionAudience: Sendable {
    /// The node that commits the fault. Nil leaves the choice to the nodes.
    package let actor: Address?
    /// The nodes that respond, in the survey's order. The fault then occurs if a partition among them ends in time.
    package let responding: [Address]
    /// The largest side of a partition. It alone gets the order, unless one of its nodes refuses that, for example because
    /// the proposer is on another side. Nil if there is no partition, or if the fault needs a node of another side.
    package let preferred: [Address]?

    /// - Parameters:
    ///   - named: The node that the user has chosen to commit it.
    ///   - outlastsPartition: Whether it has message rules or censors, which also apply after the links are restored.
    package init(of fault: FaultKind, by named: Address?, outlastsPartition: Bool, in diagnosis: Diagnosis)
        throws(PlanRefusal)
    {
        let nodes: [Survey.Node] = diagnosis.survey.nodes.filter { $0.status != nil }
        if let absent = diagnosis.survey.nodes.first(where: { $0.address == named && $0.status == nil }) {
            throw PlanRefusal(absence: absent)
        }
        guard !nodes.isEmpty else { throw PlanRefusal("no node responds", remedy: .up) }
        // If all rangers lied, none would be left to ask.
        let actor: Address? = named ?? (fault.row.author == .ranger ? nodes.first(where: \.isRanger)?.address : nil)
        let side: [Address] = Self.largestSide(of: nodes, in: diagnosis).map(\.address)
        let isUsable: Bool = !outlastsPartition && !side.isEmpty && actor.map(side.contains) != false
        self.actor = actor
        responding = nodes.map(\.address)
        preferred = isUsable && side.count < nodes.count ? side : nil
    }

    /// The validators that the best connected one reaches directly, and the other nodes that reach one of them.
    private static func largestSide(of nodes: [Survey.Node], in diagnosis: Diagnosis) -> [Survey.Node] {
        let validators: [Survey.Node] = nodes.filter { diagnosis.isInCouncil($0) == true }
        let side: [Survey.Node] =
            validators.map { one in validators.filter { !one.isCut(from: $0) } }.max { $0.count < $1.count } ?? []
        return nodes.filter { node in
            side.contains { diagnosis.isInCouncil(node) == true ? $0.address == node.address : !$0.isCut(from: node) }
        }
    }
}
