internal import Chain
internal import Configuration
internal import NodeAPI
internal import Primitives
internal import Waiting

/// Why a network seals no block, as its nodes tell it.
struct Plight: Equatable {
    /// For people: one line for all nodes that say the same.
    let lines: [String]
    /// Council nodes that do not vote, because they have lost what they signed before.
    let silent: [String]
    /// Whether too few are left to seal a block.
    let isSilent: Bool

    /// - Parameter quorum: So many council nodes seal a block.
    init(_ statuses: [NodeStatus], quorum: Int) {
        var groups: [(words: String, names: [String])] = []
        for status in statuses {
            let words = status.plight
            if let index = groups.firstIndex(where: { $0.words == words }) {
                groups[index].names.append(status.node.name)
            } else {
                groups.append((words, [status.node.name]))
            }
        }
        let council = statuses.filter { $0.node.role == .council }
        silent = council.filter { $0.watch?.silentThrough != nil }.map(\.node.name)
        isSilent = !silent.isEmpty && council.count - silent.count < quorum
        if statuses.count > NetworkSize.smallMax, groups.count > Self.groupsMax {
            groups.sort { $0.names.count > $1.names.count }
            let rest: [String] = groups[Self.groupsMax...].flatMap(\.names)
            groups = groups[..<Self.groupsMax] + [("in other states", rest)]
        }
        var lines = groups.map { "\($0.names.listing): \(WatchFrame.cut($0.words, 400))" }
        if isSilent {
            lines.append(
                "a block needs \(quorum) of \(council.count.counted("vote")), and \(silent.listing) "
                    + "cannot vote yet. Keep all nodes running: they recover automatically")
        }
        self.lines = lines
    }

    /// The lines about a large network, where nearly every node says something else.
    private static let groupsMax: Int = 4

    /// So long `up` waits in silence, and between two reports.
    private static let interval = Duration.seconds(10)

    /// Runs `work`, and reports what the nodes say whenever it has changed while that takes long.
    ///
    /// - Throws: What `work` throws; `.silentCouncil` in the place of `.late` where that is the reason.
    static func telling<Value>(
        of network: LocalNetwork, _ report: @Sendable @escaping (String) -> Void,
        _ work: () async throws(TestnetError) -> Value
    ) async throws(TestnetError) -> Value {
        let teller = Task {
            var told: Plight?
            while await Poll(every: interval).next() {
                let plight = await Plight(of: network)
                guard plight != told, !Task.isCancelled else { continue }
                report("still waiting; node status:")
                for line in plight.lines { report("  \(line)") }
                told = plight
            }
        }
        defer { teller.cancel() }
        do throws(TestnetError) {
            return try await work()
        } catch {
            guard case .late = error else { throw error }
            let plight = await Plight(of: network)
            throw plight.isSilent ? .silentCouncil(nodes: plight.silent, directory: network.folder.path) : error
        }
    }

    private init(of network: LocalNetwork) async {
        let reader = StatusReader(network)
        let statuses = await reader.read()
        reader.close()
        // Without a genesis no node runs, and no vote is missed.
        let quorum = statuses.compactMap { $0.council?.quorum }.max()
        self.init(statuses, quorum: quorum ?? (try? network.genesis().committee.quorum) ?? 0)
    }
}

extension Genesis {
    /// Who seals the first block.
    var committee: Committee { council.committee(at: 1, parent: .zero, sizeMax: rules.committeeSizeMax) }
}

extension NodeStatus {
    /// What keeps this node, in its own words where it has any.
    fileprivate var plight: String {
        if state == .stopped { return "not running" }
        if state == .paused { return "paused" }
        if trouble != nil { return "not responding yet" }
        if let stopped { return "\(stateText). \(stopped.advice)" }
        if halted != nil { return stateText }
        if let silentThrough = watch?.silentThrough {
            return "not voting up to block \(silentThrough), because its vote log was lost"
        }
        let head = height.map { "has block \($0)" } ?? "has no block"
        guard let deciding = rounds?.rounds.last else { return head }
        return "\(head), round \(deciding.round) of the next block: \(deciding.verdict)"
    }
}
