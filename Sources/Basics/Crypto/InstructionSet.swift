import CMachine

/// What this machine can do beyond what the program is compiled for.
enum InstructionSet {
    /// Whether the module `Accelerated` may be called.
    static let hasAVX2: Bool = firetower_has_avx2()
    /// Whether the module `AcceleratedWide` may be called.
    static let hasIFMA: Bool = firetower_has_ifma()
}
