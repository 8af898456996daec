public import CurveLanes

// On x86-64 this module is compiled for processors with AVX-512 F and IFMA, and may be called only on those. Like
// `Accelerated`, it declares no type and makes no array.

extension KeyRecovery {
    /// Runs up to eight recoveries.
    @inline(never)
    public static func runAcceleratedWide(
        _ recoveries: UnsafeMutableBufferPointer<KeyRecovery>, generators: UnsafeBufferPointer<Secp256k1Point>
    ) {
        unsafe KeyLanes<Field52<IFMA>>.run(recoveries, generators: generators)
    }
}
