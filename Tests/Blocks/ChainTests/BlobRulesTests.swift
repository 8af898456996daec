import Chain
import Primitives
import Testing

struct `The excess blob gas after a run of empty blocks` {
    @Test(arguments: [Hardfork.prague, .osaka], [UInt256(0), 16, 17, 500, 1_000_000_000])
    func `is that after as many single blocks`(hardfork: Hardfork, baseFee: UInt256) {
        let rules: BlobRules = .init(schedule: .prague, under: hardfork)
        for start: Gas in [0, 786_432, 30_000_001, .max] {
            var expected: Gas = rules.excess(after: start, used: rules.gasMax, baseFee: baseFee)
            for length: UInt64 in 0..<45 {
                #expect(rules.excess(after: start, used: rules.gasMax, baseFee: baseFee, runLength: length) == expected)
                expected = rules.excess(after: expected, used: 0, baseFee: baseFee)
            }
        }
    }
}
