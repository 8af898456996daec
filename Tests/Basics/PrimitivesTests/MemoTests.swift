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

    @Test func `keeps no failure`() {
        let memo = Memo<Int, Int>(generationMax: 4)
        #expect(throws: HexError.self) { try memo.value(for: 1) { throw HexError.oddLength(1) } }
        #expect(memo.value(for: 1) { 2 } == 2)
    }
}
