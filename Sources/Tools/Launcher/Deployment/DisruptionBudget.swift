internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Coordination
internal import Incidents
internal import JSON
internal import Primitives

/// How many validators of a chain Kubernetes may evict at a time.
struct DisruptionBudget: Equatable, JSONDocument {
    /// The names of the council's StatefulSets.
    var validators: [String] = []
    var tolerance: Int = 0

    static let format: JSONFormat<Self> = .object("DisruptionBudget", blank: Self()) { fields in
        fields.required("validators", \.validators, .array(.string))
        fields.required("tolerance", \.tolerance, .integer(in: 0...Int(Int32.max)))
    }
}

extension LocalNetwork {
    /// The recorded one, or else that of the genesis. Nil if that would block every drain from the start.
    func disruptionBudget(among recorded: [String: DisruptionBudget]) throws(TestnetError) -> DisruptionBudget? {
        if let budget = recorded[record.genesisHash.hex] { return budget }
        let first: DisruptionBudget = try disruptionBudget(for: genesis().council)
        return first.tolerance > 0 ? first : nil
    }

    func disruptionBudget(for council: Council) throws(TestnetError) -> DisruptionBudget {
        let members: [NodeRecord] = record.nodes.filter { node in
            council.members.contains { $0.address == node.address }
        }
        // Every committee of a council has the same size.
        let committee: Committee = council.committee(at: 1, parent: .zero, sizeMax: try rules().committeeSizeMax)
        return DisruptionBudget(
            validators: members.map { folder.workloadName(of: $0.name) }, tolerance: committee.faultTolerance)
    }
}

extension NetworkView {
    /// Writes the present council into the Kubernetes file, if there is one.
    ///
    /// A failure is only a warning, because the command has already done what it was asked to.
    package func updateDisruptionBudget(_ report: (String) -> Void) async {
        guard supervisor.kind == .kubernetes, let local, !reachableNodes.isEmpty else { return }
        do {
            let deployment: Deployment = .init(local.folder)
            guard let command = try deployment.applyCommand() else { return }
            // A node that is one block behind may not have the last vote yet.
            let best: NodeRecord? = leader(in: await diagnosis())
            let council: Council = try await chainClient(preferring: best).council(sealing: .pending)
            if try deployment.follow(council, of: local) { report("to update the disruption budget: \(command)") }
        } catch {
            Console.complain("warning: the disruption budget was not updated: \(error.readableDescription)\n")
        }
    }
}
