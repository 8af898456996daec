import CurveLanes
import Primitives

extension SplitScalar {
    /// - Precondition: `scalar` is below the curve's order n.
    init(_ scalar: UInt256) {
        // The halves stand for 2k₁ + 1 and 2k₂ + 1, so k₁ + λk₂ must be (scalar − 1 − λ) / 2.
        let target = CurveOrder.product(scalar.addmod(Self.lambdaSquared, CurveOrder.value), Self.half)
        // Subtracts a nearby vector of the lattice of pairs with a + λb = 0. Both results are within ±2¹²⁹.
        let first = target.multipliedFullWidth(by: Self.b2OverOrder).high >> 128
        let second = target.multipliedFullWidth(by: Self.minusB1OverOrder).high >> 128
        let offset: UInt256 = 1 << (Self.bitCount - 1)
        self.init(
            plain: offset &+ target &- first &* Self.a1 &- second &* Self.a2,
            timesLambda: offset &+ first &* Self.minusB1 &- second &* Self.a1)
    }

    /// λ², which is −1 − λ.
    private static let lambdaSquared: UInt256 = UInt256(
        limbs: 0xE0CF_C810_B512_83CE, 0xA880_B9FC_8EC7_39C2, 0x5AD9_E3FD_77ED_9BA4, 0xAC9C_52B3_3FA3_CF1F)
    private static let half: UInt256 = UInt256(
        limbs: 0xDFE9_2F46_681B_20A1, 0x5D57_6E73_57A4_501D, 0xFFFF_FFFF_FFFF_FFFF, 0x7FFF_FFFF_FFFF_FFFF)

    // The lattice has the basis (a₁, b₁) and (a₂, b₂), with b₂ = a₁. The quotients are scaled by 2³⁸⁴.
    private static let a1: UInt256 = UInt256(
        limbs: 0xE86C_90E4_9284_EB15, 0x3086_D221_A7D4_6BCD, 0, 0)
    private static let minusB1: UInt256 = UInt256(
        limbs: 0x6F54_7FA9_0ABF_E4C3, 0xE443_7ED6_010E_8828, 0, 0)
    private static let a2: UInt256 = UInt256(
        limbs: 0x57C1_108D_9D44_CFD8, 0x14CA_50F7_A8E2_F3F6, 1, 0)
    private static let b2OverOrder: UInt256 = UInt256(
        limbs: 0xE893_209A_45DB_B030, 0x3DAA_8A14_71E8_CA7F, 0xE86C_90E4_9284_EB15, 0x3086_D221_A7D4_6BCD)
    private static let minusB1OverOrder: UInt256 = UInt256(
        limbs: 0x1571_B4AE_8AC4_7F71, 0x2212_08AC_9DF5_06C6, 0x6F54_7FA9_0ABF_E4C4, 0xE443_7ED6_010E_8828)
}
