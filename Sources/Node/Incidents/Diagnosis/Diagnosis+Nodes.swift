import Health
import Primitives
import Ranger

// The findings about single nodes.
extension Diagnosis {
    func nodeFindings() -> [NetworkFinding] {
        let cutOff: Set<String> = cutOffNodes()
        let clashes: [Address] = survey.nodes.flatMap { $0.status?.condition.keyClashes.map(\.address) ?? [] }.distinct
        var findings: [NetworkFinding] = []
        for node in survey.nodes where !mayBeCutOff || reach(of: node) != .unknown {
            let role: NetworkFinding.Role =
                isInCouncil(node) ?? !node.isRanger ? .validator : node.isRanger ? .ranger : .observer
            func add(_ kind: NetworkFinding.Kind, _ remedy: Remedy?) {
                findings.append(NetworkFinding(kind: kind, subject: node.name, role: role, remedy: remedy))
            }
            if let (kind, remedy) = trouble(of: node) {
                add(kind, remedy)
            } else if cutOff.contains(node.name), role != .observer {
                add(.cutOff(node.status?.refusals.first), linkRemedy)
            } else if role == .ranger, let lag = lag(of: node) {
                add(.lagging(lag), .logs(node.name))
            }
            if node.status != nil, !isCurrent(node.name), hasOtherGenesis(node) == nil {
                add(.missedRollback, linkRemedy)
            }
            if role == .ranger, let other = bannedBy(node) { add(.banned(by: other), .logs(other)) }
            if clashes.contains(node.address) { add(.keyClash, .stopSecondProcess(node.name)) }
        }
        // Anybody may run a ranger, so its presence does not change the network's status.
        let listed: Set<Address> = Set(survey.nodes.map(\.address) + unlistedMembers)
        let peers: [Address] = survey.isRosterCopy ? survey.nodes.flatMap { $0.status?.peers ?? [] } : []
        return findings
            + clashes.filter { !survey.nodes.map(\.address).contains($0) }.map {
                NetworkFinding(kind: .keyClash, subject: $0.hex, role: .ranger)
            }
            + peers.filter { !listed.contains($0) }.distinct.map {
                NetworkFinding(kind: .unlisted, subject: $0.hex, role: .ranger)
            }
    }

    func bannedBy(_ node: Survey.Node) -> String? {
        survey.nodes.first { $0.status?.banned.contains(node.address) == true }?.name
    }

    /// What the node's process or its own report shows.
    private func trouble(of node: Survey.Node) -> (NetworkFinding.Kind, Remedy?)? {
        let name: String = node.name
        switch (reach(of: node), node.process) {
        case (.absent, .paused): return (.down(.paused), .resume(name))
        case (.absent, .lost): return (.directoryLost, .remove(name))
        case (.absent, _): return (.down(.stopped), .start(name))
        case (.silent, _), (.unknown, _): return (.down(.silent), .logs(name))
        case (.peersOnly, .stopped), (.peersOnly, .lost): return (.elsewhere(endpoint: endpoint(of: node)), nil)
        case (.peersOnly, _): return nil
        case (.answered, _):
            if let expected = hasOtherGenesis(node) { return (.otherGenesis(expected: expected), .resync(name)) }
            if let reason = node.status?.localFailure {
                return (.failed(reason), reason.hasPrefix(NodeCondition.waitingPrefix) ? nil : .restart(name))
            }
            return isCurrent(name) && node.status?.stopped == nil && node.status?.silentThrough != nil
                ? (.votesLost, nil) : nil
        }
    }

    private func endpoint(of node: Survey.Node) -> String {
        let reported: [(Address, String)] = survey.nodes.compactMap(\.status).flatMap {
            zip($0.peers, $0.peerEndpoints)
        }
        return reported.first { $0.0 == node.address && !$0.1.isEmpty }?.1.printable(atMost: 100)
            ?? "an unknown address"
    }

    /// The nodes that no link connects to the validators that produce blocks.
    private func cutOffNodes() -> Set<String> {
        guard let stall else { return [] }
        // Without a quorum, no side is more cut off than the others.
        let (sources, others): ([String], [String]) =
            stall.canAgree
            ? (stall.sides.first ?? [], stall.sides.dropFirst().flatMap(\.self)) : (stall.sides.flatMap(\.self), [])
        guard !sources.isEmpty else { return [] }
        var frontier: [Survey.Node] = survey.nodes.filter { sources.contains($0.name) }
        var rest: [Survey.Node] = survey.nodes.filter { !sources.contains($0.name) && reach(of: $0) != .absent }
        while !rest.isEmpty, let one = frontier.popLast() {
            frontier += rest.filter(one.mayBeLinked)
            rest.removeAll(where: one.mayBeLinked)
        }
        // A node that has halted at the fault needs no blocks.
        return Set(
            others + rest.filter { $0.status != nil && ($0.status?.stopped == nil || !isCurrent($0.name)) }.map(\.name))
    }

    private func lag(of node: Survey.Node) -> RangerLag? {
        guard isCurrent(node.name), let own = node.status, own.stopped == nil, let top = leader?.status else {
            return nil
        }
        return RangerLag(
            blocks: top.servedHeight - own.servedHeight, seconds: top.headSince - min(top.headSince, own.headSince))
    }
}

extension Survey.Node {
    /// Whether one of the two says so. It is assumed if neither has responded.
    fileprivate func mayBeLinked(to other: Survey.Node) -> Bool {
        status == nil && other.status == nil || status?.peers.contains(other.address) == true
            || other.status?.peers.contains(address) == true
    }
}
