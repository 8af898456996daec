package import Primitives

/// A process, or an agent in one, that takes part in a `NetworkOperation`.
package struct Participant: Hashable, Sendable {
    package enum Role: Hashable, Sendable {
        /// A node of the coordinator's chain, and where it listens for peers.
        case node(Address, endpoint: String)
        /// It follows that chain or a descendant, and is asked after all participants of lower stages.
        case dependent(stage: Int, pausesForRollback: Bool = false)
    }

    package let name: String
    package let role: Role
    /// For an agent: the node of the coordinator's chain in which it runs. It can read no other.
    let host: Address?

    package init(_ name: String, _ role: Role, in host: Address? = nil) {
        (self.name, self.role, self.host) = (name, role, host)
    }

    var address: Address? { if case .node(let address, _) = role { address } else { nil } }
    var endpoint: String? { if case .node(_, let endpoint) = role { endpoint } else { nil } }
    var stage: Int? { if case .dependent(let stage, _) = role { stage } else { nil } }
    var pauses: Bool { if case .dependent(_, let pauses) = role { pauses } else { false } }
}

/// A participant that has not confirmed an operation.
package struct Absence: Hashable, Sendable, CustomStringConvertible {
    package var name: String
    package var reason: String

    package init(_ name: String, reason: String) { (self.name, self.reason) = (name, reason) }

    package var description: String { "\(name) (\(reason))" }
}

extension [Absence] {
    package var text: String {
        guard count > NetworkSize.smallMax else { return map(\.description).joined(separator: ", ") }
        return map(\.reason).distinct.map { reason in
            "\(filter { $0.reason == reason }.map(\.name).listing) (\(reason))"
        }.joined(separator: ", ")
    }
}

/// What a coordinator knows about each participant. The first is its own node.
struct Attendance: Sendable {
    struct Entry: Sendable {
        let participant: Participant
        var report: PositionReport?
        /// Why nobody waits for it any more.
        var excuse: String?
        /// The next three describe the current phase.
        var isAsked: Bool = false
        var hasConfirmed: Bool = false
        var problem: String?
    }

    var entries: [Entry]
    /// Those that are too far behind to wait for. Unlike an excuse, this can end within an operation.
    var syncing: [Int] = []

    var nodes: [Int] { entries.indices.filter { entries[$0].participant.address != nil } }

    /// The nodes that have responded, and are not known to have stopped since.
    var responding: [Int] { nodes.filter { entries[$0].report?.node != nil && entries[$0].excuse == nil } }

    /// The nodes that no injected fault or ban separates from the coordinator.
    var reachable: [Int] { component { $0.mayConnect(to: $1) } }

    /// The nodes to which a path of open connections leads.
    var connected: [Int] { component { $0.peers.contains($1.address) && $1.peers.contains($0.address) } }

    func addresses(of indices: [Int]) -> Set<Address> { Set(indices.compactMap { entries[$0].participant.address }) }

    func position(of indices: [Int]) -> Position? {
        let positions: [Position] = indices.compactMap { entries[$0].report?.position }
        return positions.first.map { positions.reduce($0) { $0.merged(with: $1) } }
    }

    /// Also of the nodes behind a partition. One that can be asked only over its link reports no hash.
    func heads(inEra eraID: Hash32) -> [BranchComparison.Head] {
        responding.compactMap { index in
            guard let position = entries[index].report?.position, position.eraID == eraID,
                let hash = entries[index].report?.node?.headHash, hash != .zero
            else { return nil }
            return (index, NumberedHash(hash, at: position.height))
        }
    }

    /// The endpoints of the reachable nodes to which this one may connect.
    func links(of index: Int) -> [String] {
        guard let own = entries[index].report?.node else { return [] }
        return reachable.filter { other in
            guard other != index, let facts = entries[other].report?.node else { return false }
            return own.mayConnect(to: facts)
        }.compactMap { entries[$0].participant.endpoint }
    }

    /// Those that are stopped, paused, blocked, partitioned, banned or syncing.
    var absent: [Absence] {
        let separated: [Int: String] = separated
        return entries.indices.compactMap { index in
            let reason: String? =
                entries[index].excuse ?? separated[index] ?? (syncing.contains(index) ? "syncing" : nil)
            return reason.map { Absence(entries[index].participant.name, reason: $0) }
        }
    }

    /// The nodes that respond but are not reachable, each with the reason.
    private var separated: [Int: String] {
        let unreachable: Set<Int> = Set(responding).subtracting(reachable)
        let uncut: [Int] = unreachable.isEmpty ? [] : component { !$0.isCut(from: $1) }
        return Dictionary(uniqueKeysWithValues: unreachable.map { ($0, uncut.contains($0) ? "banned" : "partitioned") })
    }

    mutating func excuseAgentsBehindPartition() {
        for (node, reason) in separated {
            for index in entries.indices where entries[index].participant.host == entries[node].participant.address {
                entries[index].excuse = reason
            }
        }
    }

    private func component(_ areLinked: (NodeFacts, NodeFacts) -> Bool) -> [Int] {
        var (found, rest, next): ([Int], [Int], Int) = ([0], responding.filter { $0 != 0 }, 0)
        while next < found.count, !rest.isEmpty, let own = entries[found[next]].report?.node {
            let linked: [Int] = rest.filter { entries[$0].report?.node.map { areLinked(own, $0) } == true }
            rest.removeAll(where: linked.contains)
            (found, next) = (found + linked, next + 1)
        }
        return found
    }
}
