import Chain
import Crypto
import Primitives
import Testing

@testable import ShardAgents

struct BalancerTests {
    private func group(_ number: Int, on shard: UInt8, load: Int) -> Balancer.Group {
        Balancer.Group(owner: Address(truncating: UInt256(UInt64(number))), shard: shard, load: load)
    }

    private func loads(of groups: [Balancer.Group]) -> [Int] {
        (1...4).map { shard in groups.filter { $0.shard == shard }.reduce(0) { $0 + $1.load } }
    }

    @Test func `evens out a skewed start within five epochs, and then rests`() {
        var groups = (1...10_000).map { group($0, on: $0 <= 100 ? 1 : UInt8($0 % 4 + 1), load: 20_000 / $0) }
        var counts: [Int] = []
        #expect(loads(of: groups)[0] * 4 > 2 * loads(of: groups).reduce(0, +))
        for _ in 0..<6 {
            let moves = Balancer.plan(groups, shards: 4, fixed: [])
            for move in moves { groups[Int(UInt256(move.owner).truncatedToUInt64) - 1].shard = move.to }
            counts.append(moves.count)
        }
        #expect(counts.first == Balancer.movesMax && counts.last == 0)
        #expect(400 * (loads(of: groups).max() ?? 0) <= 110 * loads(of: groups).reduce(0, +))
    }

    @Test func `leaves a hot group that is alone, and moves its neighbor instead`() {
        let (hot, neighbor) = (group(1, on: 1, load: 10_000), group(2, on: 1, load: 500))
        #expect(Balancer.plan([hot], shards: 4, fixed: []).isEmpty)
        #expect(Balancer.plan([hot, neighbor], shards: 4, fixed: []).map(\.owner) == [neighbor.owner])
    }

    @Test func `moves no fixed group, and nothing under a light load`() {
        let groups = [group(1, on: 1, load: 600), group(2, on: 1, load: 300)]
        #expect(Balancer.plan(groups, shards: 2, fixed: [groups[1].owner]).map(\.owner) == [groups[0].owner])
        #expect(Balancer.plan([group(1, on: 1, load: 60), group(2, on: 1, load: 30)], shards: 2, fixed: []).isEmpty)
    }
}
