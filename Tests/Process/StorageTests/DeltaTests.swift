import Primitives
import Testing

@testable import Storage

@Suite
struct DeltaTests {
    @Test(arguments: 1...20)
    func `a delta restores the bytes, and grows only with the edits`(seed: UInt64) {
        var dice = Dice(seed: seed)
        func random(_ count: Int) -> Bytes { (0..<count).map { _ in UInt8.random(in: 0...255, using: &dice) } }
        let reference = random(Int.random(in: 0...600, using: &dice))
        var bytes = reference
        for _ in 0..<3 {
            let start = Int.random(in: 0...bytes.count, using: &dice)
            bytes.replaceSubrange(
                start..<min(start + 9, bytes.count), with: random(Int.random(in: 0...12, using: &dice)))
        }
        let delta = DeltaEncoder(reference: reference).encode(bytes)
        #expect(Delta.decode(delta, reference: reference) == bytes)
        #expect(delta.count < 100)
    }

    @Test(
        arguments: [
            [], [1], [0, 3], [0, 8, 7], [0, 5], [0, 9, 2], [0, 18], [0, 0x80], [0, 255, 255, 255, 255, 255, 1],
        ] as [Bytes])
    func `a malformed delta is refused`(delta: Bytes) {
        #expect(Delta.decode(delta, reference: [1, 2, 3]) == nil)
    }
}
