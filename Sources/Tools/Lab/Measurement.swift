public import Incidents
public import Primitives
public import Ranger

/// The times that a runner has collected from the nodes, also from processes that have ended since.
public struct TimeLog: Sendable {
    private var byNode: [String: [HeightRecord.Key: HeightTimes]] = [:]

    public init() {}

    public mutating func add(_ heights: [HeightTimes], of node: String) {
        for times in heights where byNode[node]?.count ?? 0 < Observations.entriesMax {
            byNode[node, default: [:]][times.key, default: times].complete(with: times)
        }
    }

    fileprivate func timings(of nodes: [Observations.Node], running: [String]) -> [HeightTiming] {
        HeightTiming.all(
            in: nodes.map { node in
                NodeTimes(
                    name: node.name, address: node.address, isRanger: node.isRanger,
                    isRunning: running.contains(node.name),
                    heights: (byNode[node.name] ?? [:]).values.sorted { $0.key < $1.key })
            })
    }
}

/// The figures of one run, from the nodes' own times. All are in milliseconds, and nil if they are unknown.
public struct RunMeasurement: Sendable, Hashable {
    /// The final ones, from the second on: the first waits for the nodes to start.
    public fileprivate(set) var heights: [HeightTiming] = []
    public fileprivate(set) var detectionFirst: UInt64?
    public fileprivate(set) var detectionAll: UInt64?

    public init() {}

    public var roundChanges: UInt64 { heights.compactMap(\.round).reduce(0, +) }
    public var finalityMedian: UInt64? { heights.compactMap(\.finality).median }
    public var finalityMax: UInt64? { heights.compactMap(\.finality).max() }

    /// From the finality of one height to that of the next.
    public var intervalMedian: UInt64? {
        let ends: [UInt64?] = heights.map { timing in timing.finality.map { $0 + (timing.start ?? 0) } }
        return heights.indices.dropFirst().compactMap { index -> UInt64? in
            guard heights[index].height == heights[index - 1].height + 1, let end = ends[index],
                let previous = ends[index - 1]
            else { return nil }
            return end - min(end, previous)
        }.median
    }
}

extension [UInt64] {
    /// The lower one if there are two, so that it is a value that was measured.
    public var median: UInt64? { isEmpty ? nil : sorted()[(count - 1) / 2] }
}

extension Assessment {
    /// Sets `measurement`.
    ///
    /// - Parameter origin: The height that counts as block 0.
    public mutating func measure(_ log: TimeLog, of seen: Observations, running: [String], origin: Height = 0) {
        let all: [HeightTiming] = log.timings(of: seen.nodes, running: running)
        measurement.heights = all.onPresentChain.filter { $0.height >= origin + 2 && $0.isFinal }.map(\.summary)
        let times: [UInt64] = detecting.flatMap { finding in
            finding.detections.map {
                Self.proofTime(at: $0.by, for: finding, seen, all) ?? UInt64(clamping: $0.after.milliseconds)
            }
        }
        (measurement.detectionFirst, measurement.detectionAll) = (times.min(), times.max())
    }

    /// Nil unless the fault has begun with its height's first proposal. Other detections have only the runner's time.
    private static func proofTime(at node: String, for finding: Finding, _ seen: Observations, _ all: [HeightTiming])
        -> UInt64?
    {
        let faults: [ObservedFault] = seen.faults.filter {
            $0.report.holder == node && finding.proofIDs.contains($0.report.id)
        }
        guard let act = seen.act(of: finding.step), act.fault != nil, act.round ?? 0 == 0, faults.count == 1,
            let observed = faults.first, observed.report.height == act.height,
            seen.faults.first(where: {
                ($0.report.holder, $0.report.era, $0.report.height) == (
                    node, observed.report.era, observed.report.height
                )
            }) == observed
        else { return nil }
        return all.first {
            $0.key == .init(era: observed.report.era, height: observed.report.height) && $0.start != nil
        }?.rows.first {
            $0.node == node
        }?.proof
    }
}
