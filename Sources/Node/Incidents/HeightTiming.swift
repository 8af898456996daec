public import Primitives
public import Ranger

/// The times that one node has recorded.
public struct NodeTimes: Sendable {
    public let name: String
    public let address: Address
    public let isRanger: Bool
    public let isRunning: Bool
    public let heights: [HeightTimes]

    public init(name: String, address: Address, isRanger: Bool, isRunning: Bool, heights: [HeightTimes]) {
        (self.name, self.address, self.isRanger) = (name, address, isRanger)
        (self.isRunning, self.heights) = (isRunning, heights)
    }
}

/// How long one height took, in milliseconds from its first proposal. A time is nil if its event is unknown or has not
/// occurred. `explain`, the dashboard and sweeps all take their times from here.
///
/// A node that has stopped or restarted since has taken its times with it. Those of the others would then give another
/// figure than before, so it counts as unknown.
public struct HeightTiming: Sendable, Hashable {
    /// The events of one node, counted in the same way.
    public struct Row: Sendable, Hashable {
        public let node: String
        public let region: String?
        public let proposal, prepares, seal, proof: UInt64?
    }

    private typealias Entry = (node: NodeTimes, times: HeightTimes?)

    public let key: HeightRecord.Key
    /// The Unix time of the first proposal. Nil without its author's times: `rows` then count from its first receipt.
    public private(set) var start: UInt64?
    /// Whether a quorum of the committee is known to have the sealed block.
    public private(set) var isFinal: Bool = false
    /// In which the block was sealed first.
    public private(set) var round: UInt64?
    public private(set) var proposer: String?
    /// Until the first validator has a quorum of prepares.
    public private(set) var quorum: UInt64?
    /// Until a quorum of the committee has the sealed block.
    public private(set) var finality: UInt64?
    /// Until every running ranger has that block.
    public private(set) var rangers: UInt64?
    /// Until every running ranger has a proof at this height.
    public private(set) var detection: UInt64?
    public private(set) var rows: [Row] = []

    public var height: Height { key.height }

    /// Without `rows`, which take most of its memory.
    public var summary: HeightTiming {
        var summary: HeightTiming = self
        summary.rows = []
        return summary
    }

    /// One for each height of each era that some node has times of, in ascending order.
    public static func all(in nodes: [NodeTimes]) -> [HeightTiming] {
        let byKey: [[HeightRecord.Key: HeightTimes]] = nodes.map { node in
            Dictionary(node.heights.map { ($0.key, $0) }) { first, _ in first }
        }
        return Set(nodes.flatMap { $0.heights.map(\.key) }).sorted().map { key in
            HeightTiming(key, zip(nodes, byKey).map { ($0, $1[key]) })
        }
    }

    public init(_ key: HeightRecord.Key, in nodes: [NodeTimes]) {
        self.init(key, nodes.map { ($0, $0.heights.first { $0.key == key }) })
    }

    private init(_ key: HeightRecord.Key, _ entries: [Entry]) {
        let all: [HeightTimes] = entries.compactMap(\.times)
        let seals: [HeightTimes] = all.filter { $0.membership != nil }.sorted { $0.seal ?? 0 < $1.seal ?? 0 }
        let decisive: HeightTimes? = Self.completingQuorum(among: seals)
        (self.key, isFinal) = (key, decisive != nil)
        if let first = seals.first?.membership {
            round = first.round
            proposer = entries.first { $0.node.address == first.proposer }?.node.name ?? first.proposer.hex
        }
        guard let first = all.min(by: { $0.proposal ?? .max < $1.proposal ?? .max }), let origin = first.proposal else {
            return
        }
        // The clocks of two machines may differ by more than a message takes.
        func elapsed(_ time: UInt64?) -> UInt64? { time.map { $0 - min($0, origin) } }
        rows = entries.map { node, times in
            Row(
                node: node.name, region: times?.region, proposal: elapsed(times?.proposal),
                prepares: elapsed(times?.prepares), seal: elapsed(times?.seal), proof: elapsed(times?.proof))
        }
        let author: HeightTimes? = entries.first { $0.node.address == first.firstProposer }?.times
        guard let author, author.proposal != nil, author.runningSince <= origin else { return }
        // A ranger that was started later would count the time for which it was down.
        func last(_ event: (HeightTimes) -> UInt64?) -> UInt64? {
            let times: [UInt64?] = entries.filter { node, times in
                node.isRanger && times?.runningSince ?? 0 <= origin && (node.isRunning || times.flatMap(event) != nil)
            }.map { $0.times.flatMap(event) }
            return times.contains(nil) ? nil : elapsed(times.compactMap(\.self).max())
        }
        (start, detection) = (origin, last(\.proof))
        if let decisive { rangers = last { $0.block == decisive.block ? $0.seal : nil } }
        let voters: Int = entries.count { node, times in
            // Outside the committee, a validator has the seal but no membership.
            !node.isRanger && times?.proposal != nil && (times?.membership != nil || times?.seal == nil)
        }
        if seals.allSatisfy({ $0.membership?.voters ?? 0 <= voters }) {
            (quorum, finality) = (elapsed(all.compactMap(\.prepares).min()), elapsed(decisive?.seal))
        }
    }

    /// In a fork, each block needs a quorum of its own.
    private static func completingQuorum(among seals: [HeightTimes]) -> HeightTimes? {
        var counts: [Hash32: Int] = [:]
        return seals.first { times in
            counts[times.block, default: 0] += 1
            return counts[times.block] == times.membership?.quorum
        }
    }
}

extension [HeightTiming] {
    /// Without the heights that a later era has replaced.
    ///
    /// - Precondition: They are in ascending order.
    public var onPresentChain: [HeightTiming] {
        reduce(into: []) { kept, timing in
            while kept.last.map({ $0.height >= timing.height }) == true { kept.removeLast() }
            kept.append(timing)
        }
    }
}
