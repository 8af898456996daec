import Primitives
import Testing

@Suite
struct `A memo` {
    @Test func `forgets what is two generations old, unless it is asked for`() {
        let memo = Memo<Int, Int>(generationMax: 4)
        for key in 0..<100 {
            #expect(memo.value(for: key) { key * key } == key * key)
            #expect(memo[0] == 0)
        }
        #expect((1..<92).allSatisfy { memo[$0] == nil })
        #expect(memo.value(for: 99) { -1 } == 99 * 99)
    }

    @Test func `limits the total cost of its values`() {
        let memo = Memo<Int, Int>(generationMax: 10) { $0 }
        for key in 0..<9 { memo.keep(4, for: key) }
        memo.keep(11, for: 9)
        // A replaced value is counted once.
        for _ in 0..<9 { memo.keep(1, for: 8) }
        #expect([9, 0, 1, 2, 3, 4, 5, 8, 7, 6].map { memo[$0] } == [nil, nil, nil, nil, nil, nil, nil, 1, 4, 4])
    }

    @Test func `keeps no failure`() {
        let memo = Memo<Int, Int>(generationMax: 4)
        #expect(throws: HexError.self) { try memo.value(for: 1) { throw HexError.oddLength(1) } }
        #expect(memo.value(for: 1) { 2 } == 2)
    }
}
