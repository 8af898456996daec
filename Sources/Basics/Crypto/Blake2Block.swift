import Accelerated
import Permutations
public import Primitives

/// What BLAKE2b's compression function works on (RFC 7693 §3.2).
public struct Blake2Block: Sendable {
    /// Eight words.
    public struct Lanes: Hashable, Sendable {
        public var word0, word1, word2, word3, word4, word5, word6, word7: UInt64

        public init(
            _ word0: UInt64, _ word1: UInt64, _ word2: UInt64, _ word3: UInt64,
            _ word4: UInt64, _ word5: UInt64, _ word6: UInt64, _ word7: UInt64
        ) {
            (self.word0, self.word1, self.word2, self.word3) = (word0, word1, word2, word3)
            (self.word4, self.word5, self.word6, self.word7) = (word4, word5, word6, word7)
        }

        fileprivate var words: [UInt64] { [word0, word1, word2, word3, word4, word5, word6, word7] }
        fileprivate var low: FourWords { FourWords(word0, word1, word2, word3) }
        fileprivate var high: FourWords { FourWords(word4, word5, word6, word7) }

        /// The words in a row, each least significant byte first: 64 bytes.
        public var bytes: Bytes {
            unsafe Bytes(unsafeUninitializedCapacity: 64) { buffer, count in
                count = 64
                unsafe UnsafeMutableRawBufferPointer(buffer).storeBytes(
                    of: (
                        word0.littleEndian, word1.littleEndian, word2.littleEndian, word3.littleEndian,
                        word4.littleEndian, word5.littleEndian, word6.littleEndian, word7.littleEndian
                    ), as: (UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64).self)
            }
        }
    }

    /// h: what the blocks before this one made.
    public var state: Lanes
    /// The first and the second half of m, the 128 bytes of the block.
    public var message: (Lanes, Lanes)
    /// t: how many bytes were hashed up to the end of this block; the low word first.
    public var byteCount: (UInt64, UInt64)
    /// f
    public var isLast: Bool

    public init(state: Lanes, message: (Lanes, Lanes), byteCount: (UInt64, UInt64), isLast: Bool) {
        self.state = state
        self.message = message
        self.byteCount = byteCount
        self.isLast = isLast
    }

    /// F (RFC 7693 §3.2): the next state. BLAKE2b itself uses 12 rounds (EIP-152 leaves it to the caller).
    public func compressed(rounds: UInt32) -> Lanes {
        compressed(rounds: rounds, isAccelerated: InstructionSet.hasAVX2)
    }

    func compressed(rounds: UInt32, isAccelerated: Bool) -> Lanes {
        let initial = Self.initialState
        var rows = Blake2Rows(
            state.low, state.high, initial.low, initial.high ^ FourWords(byteCount.0, byteCount.1, isLast ? .max : 0, 0)
        )
        let words = Blake2Rows.schedule(of: message.0.words + message.1.words)
        if isAccelerated {
            rows.permuteAccelerated(words, rounds: rounds)
        } else {
            rows.runRounds(words, rounds: rounds)
        }
        let (low, high) = ((state.low ^ rows.a ^ rows.c).words, (state.high ^ rows.b ^ rows.d).words)
        return Lanes(low.x, low.y, low.z, low.w, high.x, high.y, high.z, high.w)
    }

    /// IV (RFC 7693 §2.6), the same as SHA-512's.
    static let initialState = Lanes(
        0x6A09_E667_F3BC_C908, 0xBB67_AE85_84CA_A73B, 0x3C6E_F372_FE94_F82B, 0xA54F_F53A_5F1D_36F1,
        0x510E_527F_ADE6_82D1, 0x9B05_688C_2B3E_6C1F, 0x1F83_D9AB_FB41_BD6B, 0x5BE0_CD19_137E_2179)
}
