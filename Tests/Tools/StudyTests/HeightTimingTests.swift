import Incidents
import Primitives
import Ranger
import Testing

struct HeightTimingTests {
    private let key = HeightRecord.Key(era: 0, height: 5)

    private func address(_ number: UInt8) -> Address { Address(Bytes(repeating: number, count: 20)) }

    private func validator(_ number: UInt8, proposal: UInt64?, prepares: UInt64?, seal: UInt64?, block: UInt8 = 1)
        -> NodeTimes
    {
        var times = HeightTimes(key, runningSince: 1)
        (times.proposal, times.prepares, times.seal) = (proposal, prepares, seal)
        times.block = Hash32(Bytes(repeating: block, count: 32))
        (times.firstProposer, times.region) = (address(2), "tokyo")
        times.membership = seal.map { _ in .init(round: 1, proposer: address(2), quorum: 3, voters: 3) }
        return NodeTimes(
            name: "cn\(number)", address: address(number), isRanger: false, isRunning: true, heights: [times])
    }

    private func ranger(seal: UInt64?, proof: UInt64? = nil, since: UInt64 = 1, isRunning: Bool = true) -> NodeTimes {
        var times = HeightTimes(key, runningSince: since)
        (times.seal, times.proof, times.block) = (seal, proof, Hash32(Bytes(repeating: 1, count: 32)))
        return NodeTimes(name: "rn", address: address(9), isRanger: true, isRunning: isRunning, heights: [times])
    }

    private var council: [NodeTimes] {
        [
            validator(1, proposal: 1_050, prepares: 1_110, seal: 1_900),
            validator(2, proposal: 1_000, prepares: 1_100, seal: 1_150),
            validator(3, proposal: 1_050, prepares: 1_120, seal: 1_170),
            validator(4, proposal: nil, prepares: nil, seal: 1_160),
        ]
    }

    @Test func `times run from the first proposal, and finality ends with the seal that completes the quorum`() {
        let timing = HeightTiming(
            key, in: council + [ranger(seal: 1_300, proof: 1_400), ranger(seal: 1_250, proof: 1_450)])
        #expect([timing.quorum, timing.finality, timing.rangers, timing.detection] == [100, 170, 300, 450])
        #expect(timing.round == 1 && timing.proposer == "cn2")
    }

    @Test func `a running ranger without the event leaves its time unknown, unlike one that is stopped or began later`()
    {
        func rangers(_ other: NodeTimes) -> UInt64? {
            HeightTiming(key, in: council + [ranger(seal: 1_300), other]).rangers
        }
        #expect(rangers(ranger(seal: nil)) == nil)
        #expect(rangers(ranger(seal: nil, isRunning: false)) == 300)
        #expect(rangers(ranger(seal: 9_000, since: 8_000)) == 300)
    }

    @Test func `the times that a lost node would change are unknown`() {
        func times(without lost: Int) -> [UInt64?] {
            var nodes = council + [ranger(seal: 1_300, proof: 1_400)]
            nodes.remove(at: lost)
            let timing = HeightTiming(key, in: nodes)
            return [timing.quorum, timing.finality, timing.rangers, timing.detection]
        }
        #expect(times(without: 1) == [nil, nil, nil, nil])
        #expect(times(without: 2) == [nil, nil, 300, 400])
    }

    @Test func `a validator that took no part leaves the times known`() {
        let timing = HeightTiming(key, in: Array(council.prefix(3)))
        #expect([timing.quorum, timing.finality] == [100, 900])
    }

    @Test func `seals of different blocks make no quorum`() {
        let nodes = (1...4).map { validator($0, proposal: 1_000, prepares: 1_100, seal: 1_200, block: $0 % 2) }
        #expect(HeightTiming(key, in: nodes).finality == nil)
    }

    @Test func `a record decodes with and without times`() throws {
        var record = HeightRecord(key, committee: [address(1)], quorum: 1)
        #expect(try HeightRecord(rlp: record.rlp) == record)
        record.times = council[0].heights[0]
        #expect(try HeightRecord(rlp: record.rlp) == record)
    }
}
