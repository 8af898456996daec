public import CurveLanes
public import Permutations

// On x86-64 this module is compiled for processors with AVX2, BMI1 and BMI2, and may be called only on those. It declares no
// type and makes no array: the code that comes with such is shared between modules, and the linker might take ours for all.

extension KeccakState<UInt64> {
    /// `runRounds` with ANDN and RORX, which leave their operands as they are and so save the copies.
    @inline(never)
    public mutating func permuteAccelerated() { runRounds() }
}

extension KeccakState<FourWords> {
    /// `runRounds` of four states, a lane of all in each register.
    @inline(never)
    public mutating func permuteAccelerated() { runRounds() }
}

extension Blake2Rows {
    /// `runRounds` with a row in each register.
    @inline(never)
    public mutating func permuteAccelerated(_ schedule: [FourWords], rounds: UInt32) {
        runRounds(schedule, rounds: rounds)
    }
}

extension KeyRecovery {
    /// Runs up to four recoveries.
    @inline(never)
    public static func runAccelerated(
        _ recoveries: UnsafeMutableBufferPointer<KeyRecovery>, generators: UnsafeBufferPointer<Secp256k1Point>
    ) {
        unsafe KeyLanes<Field29>.run(recoveries, generators: generators)
    }
}
