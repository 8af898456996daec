import Primitives
import Testing

struct `Keys that differ little` {
    static let count = 4_096

    /// The most keys that begin their search at one of `count` places: about 7 by chance, and 20 once in 10^15 tables.
    func crowd(_ keys: [some Hashable], seed: Int) -> Int {
        var places = [Int](repeating: 0, count: Self.count)
        for key in keys { places[key._rawHashValue(seed: seed) & (Self.count - 1)] += 1 }
        return places.max() ?? 0
    }

    @Test(arguments: Array(stride(from: 0, through: 244, by: 4)))
    func `lie all over a table, whichever bits they differ in`(shift: Int) {
        let words = (0..<UInt64(Self.count)).map { UInt256($0) << shift }
        #expect(crowd(words, seed: shift) < 20)
        #expect(crowd(words.map(\.hash), seed: shift) < 20)
        guard shift <= 148 else { return }
        #expect(crowd(words.map { Address(lastBytesOf: $0.hash) }, seed: shift) < 20)
    }

    @Test func `that meet in one table do not meet in another`() {
        let met = (0..<200_000 as Range<UInt64>).map { UInt256($0) }
            .filter { $0._rawHashValue(seed: 1) & (Self.count - 1) < 4 }
        #expect(crowd(met, seed: 1) > 20)
        #expect(crowd(met, seed: 0x7f00_1234_5670) < 20)
    }
}
