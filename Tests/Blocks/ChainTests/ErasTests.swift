import Crypto
import Primitives
import Testing

@testable import Chain

/// A chain whose blocks follow from who seals them, as those of a council that never forks.
private struct Tale {
    var eras: Eras
    /// By height, that of the genesis first.
    var blocks: [Hash32]

    var head: Height { Height(blocks.count - 1) }

    mutating func grow(by count: Int) {
        for _ in 0..<count {
            var encoder = RLPEncoder()
            encoder.append(blocks.last ?? .zero)
            encoder.append(eras.identity.genesis)
            blocks.append(keccak256(encoder.bytes))
        }
    }

    mutating func rollBack(to height: Height, _ council: Council, decidedAt: UInt64) {
        let next = eras.next(
            from: height, blocks[Int(height)], council, decidedAt: decidedAt, keepsTransactions: false)
        eras.begin(Decision(next, seals: []))
        blocks.removeSubrange(Int(height + 1)...)
    }

    mutating func live(_ random: inout SeededRandom, _ council: Council) {
        for _ in 0..<random.count(upTo: 4) {
            if random.flag() { rollBack(to: random.next() % (head + 1), council, decidedAt: random.next() >> 20) }
            grow(by: random.count(upTo: 6))
        }
    }
}

@Suite struct ErasTests {
    @Test(
        arguments: [(10, 10), (10, 4), (10, 0), (300_000, 0), (300_000, 299_000)] as [(Height, Height)], [true, false])
    func `a record that keeps one branch names a common block`(heights: (Height, Height), keeps: Bool) throws {
        let (height, common) = heights
        let record = RecoveryRecord(
            era: 1, height: height, block: .zero, council: try Sample.council(4), decidedAt: 1_800_000_000_000,
            keepsTransactions: keeps, previous: .zero, commonHeight: common)
        let read = try RecoveryRecord(rlp: record.rlp)
        #expect(read.commonHeight == common && read.invalidHeight == nil && read.rootEra == nil)
        #expect(read.decidedAt == 1_800_000_000_000)
    }

    @Test(arguments: [2, 5, 9])
    func `a node of the losing branch returns to the common block, wherever its head is`(length: Int) throws {
        let genesis = ChainIdentity(chainID: 1, genesis: keccak256([1]))
        var winner = Tale(eras: Eras(genesis), blocks: [genesis.genesis])
        winner.grow(by: 3)
        var loser = winner
        loser.blocks.append(keccak256([2]))
        loser.grow(by: length - 1)
        winner.grow(by: 5)
        let before = winner
        let record = winner.eras.next(
            from: 8, winner.blocks[8], try Sample.council(4), decidedAt: 1, keepsTransactions: true, commonHeight: 3)
        winner.eras.begin(Decision(record, seals: []))
        let shared = [loser, before].map { tale in
            tale.eras.lastShared(with: winner.eras, head: tale.head) { tale.blocks[Int($0)] }
        }
        #expect(shared == [3, 8])
        // Each of these erases the record before it, and the loser has missed them all.
        for height in [8, 7, 7] as [Height] {
            winner.rollBack(to: height, try Sample.council(4), decidedAt: 2)
            let later = [loser, before].map { tale in
                tale.eras.lastShared(with: winner.eras, head: tale.head) { tale.blocks[Int($0)] }
            }
            #expect(later == [3, height])
        }
        winner.rollBack(to: 3, try Sample.council(4), decidedAt: 3)
        #expect(winner.eras.latest?.commonHeight == nil)
    }

    /// Anybody may send one, inside a fault proof for example.
    @Test func `a decision to go on behind the last height of all cannot be read`() throws {
        let council = try Council([try Sample.member(0)])
        for (height, isReadable) in [(Height.max - 1, true), (.max, false)] {
            let recovery = RecoveryRecord(
                era: 1, height: height, block: .zero, council: council, decidedAt: 0, keepsTransactions: true,
                previous: .zero)
            #expect(((try? RecoveryRecord(rlp: recovery.rlp)) != nil) == isReadable)
        }
    }

    @Test(arguments: 1...200)
    func `two that went on by different decisions share all that was sealed before, and nothing else`(
        seed: UInt64
    ) throws {
        var random = SeededRandom(seed: seed)
        let council = try Sample.council(4)
        let genesis = ChainIdentity(chainID: 1, genesis: keccak256([1]))
        var one = Tale(eras: Eras(genesis), blocks: [genesis.genesis])
        one.live(&random, council)
        var other = one
        one.live(&random, council)
        other.live(&random, council)
        let same = zip(one.blocks, other.blocks).prefix { $0 == $1 }.count - 1
        let found = one.eras.lastShared(with: other.eras, head: one.head) { one.blocks[Int($0)] }
        // What the other has not sealed yet is no reason to leave it.
        #expect(found == Height(same) || (found > other.head && one.blocks.starts(with: other.blocks)))
    }
}
