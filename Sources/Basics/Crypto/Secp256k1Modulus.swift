import CurveLanes
import Primitives

/// Arithmetic on single numbers modulo one of secp256k1's two primes, both of which are just below 2²⁵⁶. Not for secrets.
protocol Secp256k1Modulus {
    static var value: UInt256 { get }
}

/// The modulus of coordinates.
enum CurvePrime: Secp256k1Modulus {
    static var value: UInt256 { secp256k1Prime }
}

/// The modulus of scalars.
enum CurveOrder: Secp256k1Modulus {
    static var value: UInt256 {
        UInt256(limbs: 0xBFD2_5E8C_D036_4141, 0xBAAE_DCE6_AF48_A03B, 0xFFFF_FFFF_FFFF_FFFE, 0xFFFF_FFFF_FFFF_FFFF)
    }
}

extension Secp256k1Modulus {
    /// The product of any two numbers, below the modulus.
    @inline(never)
    static func product(_ left: UInt256, _ right: UInt256) -> UInt256 {
        var number = left.multipliedFullWidth(by: right)
        // 2²⁵⁶ is congruent to a number of at most 129 bits, so this ends after at most four passes.
        while !number.high.isZero {
            let folded = value.negated.multipliedFullWidth(by: number.high)
            let sum = folded.low.addingReportingOverflow(number.low)
            number = (folded.high &+ UInt256(sum.overflow ? 1 : 0), sum.partialValue)
        }
        return number.low >= value ? number.low &- value : number.low
    }

    /// The inverse of each number, for one exponentiation in all (Montgomery's trick). Zero gives zero.
    ///
    /// - Precondition: The numbers are below the modulus.
    static func inverses(of numbers: [UInt256]) -> [UInt256] {
        var results = [UInt256](repeating: 0, count: numbers.count)
        var running: UInt256 = 1
        for index in numbers.indices where !numbers[index].isZero {
            results[index] = running
            running = product(running, numbers[index])
        }
        running = inverse(of: running)
        for index in numbers.indices.reversed() where !numbers[index].isZero {
            results[index] = product(results[index], running)
            running = product(running, numbers[index])
        }
        return results
    }

    /// The power modulus − 2, four bits at a time. `modularPower` needs as long for its setup.
    private static func inverse(of number: UInt256) -> UInt256 {
        var powers: [UInt256] = [1]
        for index in 0..<15 { powers.append(product(powers[index], number)) }
        let exponent = value &- 2
        var power: UInt256 = 1
        for bit in stride(from: 252, through: 0, by: -4) {
            for _ in 0..<4 { power = product(power, power) }
            power = product(power, powers[Int((exponent >> bit).limb0 & 15)])
        }
        return power
    }
}
