extension Mnemonic {
    /// The twelve words that anvil derives from a number. Anybody can guess them.
    ///
    /// PCG32 expands the number to a key of ChaCha12, and each word of the first block gives one byte of entropy.
    public init(unsafeSeed seed: UInt64) {
        var state: UInt64 = seed
        let key: [UInt32] = (0..<8).map { _ in
            state = state &* 6_364_136_223_846_793_005 &+ 11_634_580_027_462_260_723
            let mixed: UInt32 = .init(truncatingIfNeeded: (state >> 18 ^ state) >> 27)
            return Self.rotated(mixed, leftBy: 32 - Int(state >> 59))
        }
        self.init(entropy: Self.chaCha12(key: key).map { UInt8(truncatingIfNeeded: $0) })
    }

    /// The block function of RFC 8439 with twelve rounds. The counter and the nonce are zero.
    private static func chaCha12(key: [UInt32]) -> [UInt32] {
        let start: [UInt32] = [0x6170_7865, 0x3320_646e, 0x7962_2d32, 0x6b20_6574] + key + [0, 0, 0, 0]
        var words: [UInt32] = start
        for round in 0..<12 {
            for column in 0..<4 {
                // Odd rounds mix the diagonals.
                let cells: [Int] = (0..<4).map { (row: Int) in 4 * row + (column + row * (round % 2)) % 4 }
                for (sum, addend, target, bits) in [(0, 1, 3, 16), (2, 3, 1, 12), (0, 1, 3, 8), (2, 3, 1, 7)] {
                    words[cells[sum]] &+= words[cells[addend]]
                    words[cells[target]] = rotated(words[cells[target]] ^ words[cells[sum]], leftBy: bits)
                }
            }
        }
        return zip(words, start).map { $0 &+ $1 }
    }

    private static func rotated(_ word: UInt32, leftBy bits: Int) -> UInt32 { word << bits | word >> (32 - bits) }
}
