/// BLAKE2b's work vector v (RFC 7693 §3.2) as four rows of four words, so that G mixes four columns at once.
public struct Blake2Rows: Sendable {
    public var a, b, c, d: FourWords

    @inlinable @inline(__always)
    public init(_ a: FourWords, _ b: FourWords, _ c: FourWords, _ d: FourWords) {
        (self.a, self.b, self.c, self.d) = (a, b, c, d)
    }

    /// The rounds, each with the message in its own order, which starts again after ten.
    ///
    /// - Parameter words: What `schedule` has made of the message.
    @inlinable @inline(__always)
    public mutating func runRounds(_ words: [FourWords], rounds: UInt32) {
        var (rows, next) = (self, 0)
        for _ in 0..<rounds {
            rows.mix(words[next], words[next &+ 1])
            // Row b is the last that G finishes and the first that it needs: turning the others costs no time.
            (rows.a, rows.c, rows.d) = (rows.a.turned(to: 3), rows.c.turned(to: 1), rows.d.turned(to: 2))
            rows.mix(words[next &+ 2], words[next &+ 3])
            (rows.a, rows.c, rows.d) = (rows.a.turned(to: 1), rows.c.turned(to: 3), rows.d.turned(to: 2))
            next = next == 36 ? 0 : next &+ 4
        }
        self = rows
    }

    /// What G takes of the message in ten rounds: x and y of the columns, then of the diagonals, from the last one on.
    ///
    /// - Precondition: `message` has sixteen words.
    public static func schedule(of message: [UInt64]) -> [FourWords] {
        var words: [FourWords] = []
        words.reserveCapacity(4 * orders.count)
        for order in orders {
            func word(_ place: UInt64) -> UInt64 { message[Int(order >> (60 - 4 * place) & 15)] }
            words.append(FourWords(word(0), word(2), word(4), word(6)))
            words.append(FourWords(word(1), word(3), word(5), word(7)))
            words.append(FourWords(word(14), word(8), word(10), word(12)))
            words.append(FourWords(word(15), word(9), word(11), word(13)))
        }
        return words
    }

    /// G (RFC 7693 §3.1)
    @inlinable @inline(__always)
    mutating func mix(_ x: FourWords, _ y: FourWords) {
        a = a &+ x &+ b
        d = (d ^ a).rotatedLeft(by: 32)
        c = c &+ d
        b = (b ^ c).rotatedLeft(by: 40)
        a = a &+ y &+ b
        d = (d ^ a).rotatedLeft(by: 48)
        c = c &+ d
        b = (b ^ c).rotatedLeft(by: 1)
    }

    /// σ (RFC 7693 §2.7), a digit for each word.
    private static let orders: [UInt64] = [
        0x0123_4567_89AB_CDEF, 0xEA48_9FD6_1C02_B753, 0xB8C0_52FD_AE36_7194, 0x7931_DCBE_265A_40F8,
        0x9057_24AF_E1BC_683D, 0x2C6A_0B83_4D75_FE19, 0xC51F_ED4A_0763_928B, 0xDB7E_C139_50F4_862A,
        0x6FE9_B308_C2D7_14A5, 0xA284_7615_FB9E_3CD0,
    ]
}
