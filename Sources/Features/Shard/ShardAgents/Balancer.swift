package import Primitives

/// Chooses the groups that move at the end of an epoch.
package enum Balancer {
    package struct Group: Hashable, Sendable {
        package var owner: Address
        package var shard: UInt8
        /// Transactions that it has sent or received as a contract in the last epoch.
        package var load: Int

        package init(owner: Address, shard: UInt8, load: Int) {
            (self.owner, self.shard, self.load) = (owner, shard, load)
        }
    }

    package struct Move: Hashable, Sendable {
        package let owner: Address
        package let from: UInt8
        package let to: UInt8
    }

    package static let movesMax: Int = 8
    /// A shard with at most this many percent of the mean load is left alone. Less would chase noise.
    private static let tolerancePercent: Int = 110
    /// Below this mean load per shard nothing moves, and neither does a group with less than `groupLoadMin`.
    private static let (meanLoadMin, groupLoadMin): (Int, Int) = (100, 5)

    /// Each move takes the group from the busiest shard that best evens it out with the idlest one.
    ///
    /// - Parameter fixed: The owners of the groups that must stay.
    package static func plan(_ groups: [Group], shards count: UInt8, fixed: Set<Address>) -> [Move] {
        var loads: [Int] = Array(repeating: 0, count: Int(count))
        for group in groups { loads[Int(group.shard) - 1] += group.load }
        let total: Int = loads.reduce(0, +)
        guard total >= meanLoadMin * loads.count else { return [] }
        var candidates: [Group] = groups.filter { $0.load >= groupLoadMin && !fixed.contains($0.owner) }
            .sorted { $0.owner < $1.owner }
        var (moves, exhausted): ([Move], Set<Int>) = ([], [])
        while moves.count < movesMax,
            let busy = loads.indices.filter({ !exhausted.contains($0) }).max(by: { loads[$0] < loads[$1] }),
            let idle = loads.indices.min(by: { loads[$0] < loads[$1] }),
            100 * loads[busy] * loads.count > tolerancePercent * total
        {
            let gap: Int = loads[busy] - loads[idle]
            // A group that is nearly as large as the gap would only swap the two shards' roles.
            let useful = candidates.indices.filter {
                candidates[$0].shard == busy + 1 && 10 * candidates[$0].load < 9 * gap
            }
            guard let best = useful.min(by: { abs(2 * candidates[$0].load - gap) < abs(2 * candidates[$1].load - gap) })
            else {
                exhausted.insert(busy)
                continue
            }
            let group: Group = candidates.remove(at: best)
            (loads[busy], loads[idle]) = (loads[busy] - group.load, loads[idle] + group.load)
            moves.append(Move(owner: group.owner, from: group.shard, to: UInt8(idle + 1)))
        }
        return moves
    }
}
