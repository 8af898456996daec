import CurveLanes
import Primitives
import Testing

@testable import Crypto

extension RecoveryLanes {
    static let available = allCases.filter(\.isAvailable)

    /// Expects the library's signer wherever the lanes give one, and counts those.
    func countAgreements(in batch: [SignedDigest]) -> Int {
        zip(batch, addresses(of: batch)).count { signed, found in
            guard let found else { return false }
            #expect(found == recoverAddress(signed.signature, digest: signed.digest), "\(signed)")
            return true
        }
    }
}

struct RecoveryLanesTests {
    private static let order = CurveOrder.value
    private static let lambda = UInt256(
        limbs: 0xDF02_967C_1B23_BD72, 0x122E_22EA_2081_6678, 0xA526_1C02_8812_645A, 0x5363_AD4C_C05C_30E0)

    @Test(arguments: RecoveryLanes.available)
    func `random signatures have the library's signer, and invalid ones have none`(lanes: RecoveryLanes) {
        var seed = 0
        // Every size of the last group, and invalid signatures in every lane.
        for count in Array(0...17) + [2_000] {
            let batch = (0..<count).map { _ in
                seed += 1
                let signature = AccountSignature(
                    r: UInt256(sampleDigest(seed, "r")), s: UInt256(sampleDigest(seed, "s")), yParity: seed % 3 == 0)
                return SignedDigest(signature, digest: sampleDigest(seed))
            }
            #expect(lanes.addresses(of: batch) == batch.map { recoverAddress($0.signature, digest: $0.digest) })
        }
    }

    @Test(arguments: RecoveryLanes.available)
    func `values at the edges of their ranges have the library's signer`(lanes: RecoveryLanes) {
        let order = Self.order
        let edges: [UInt256] = [0, 1, 2, 3, order >> 1, order - 2, order - 1, order, order + 1, secp256k1Prime, .max]
        var batch: [SignedDigest] = []
        for r in edges {
            for s in edges {
                let signature = AccountSignature(r: r, s: s, yParity: s.limb0 & 1 == 1)
                batch += edges.map { SignedDigest(signature, digest: $0.hash) }
            }
        }
        // A digest of zero or of the order is the one case here that may be left to the library.
        let found = lanes.countAgreements(in: batch)
        let valid = batch.filter { recoverAddress($0.signature, digest: $0.digest) != nil }
        #expect(found >= valid.count { UInt256($0.digest) % order != 0 })
        #expect(valid.count > 200)
    }

    @Test(arguments: RecoveryLanes.available)
    func `factors at the edges of the split have the library's signer`(lanes: RecoveryLanes) throws {
        let order = Self.order
        let positive: [UInt256] = [
            1, 2, 1 << 128, 1 << 129, order >> 1, Self.lambda, Self.lambda + 1, Self.lambda + 2, 1 << 255,
        ]
        let factors = positive + positive.map { order - $0 }
        let batch = try factors.flatMap { a in try factors.map { try Self.signed(a, $0, nonce: Self.scalar(0, "k")) } }
        #expect(lanes.countAgreements(in: batch) == batch.count)
    }

    /// The sum so far is the next term or its negative. After the last addition, that makes the key the point at infinity.
    @Test(arguments: RecoveryLanes.available, [false, true])
    func `equal or opposite points at each addition are left to the library, and spoil no other lane`(
        lanes: RecoveryLanes, cancels: Bool
    ) throws {
        let order = Self.order
        let a = Self.scalar(1, "a")
        let b = Self.scalar(1, "b")
        var crafted: [SignedDigest] = []
        for (sum, term) in Self.additions(a, b) {
            // With R = kG, the condition sum = ±term is linear in k.
            let ofG = sum.ofG.addmod(cancels ? term.ofG : order - term.ofG, order)
            let ofR = sum.ofR.addmod(cancels ? term.ofR : order - term.ofR, order)
            guard !ofG.isZero, !ofR.isZero else { continue }
            let nonce = (order - ofG).mulmod(CurveOrder.inverses(of: [ofR])[0], order)
            crafted.append(try Self.signed(a, b, nonce: nonce))
        }
        // Of 78 terms, the first four come before any multiple of G.
        #expect(crafted.count == 74)
        let ordinary = try Self.signed(a, b, nonce: 5)
        let signer = try #require(recoverAddress(ordinary.signature, digest: ordinary.digest))
        let found = lanes.addresses(of: crafted.flatMap { [$0, ordinary, ordinary] })
        #expect(found == crafted.flatMap { _ in [nil, signer, signer] })
        let withoutSigner = crafted.indices.filter {
            recoverAddress(crafted[$0].signature, digest: crafted[$0].digest) == nil
        }
        #expect(withoutSigner == (cancels ? [73] : []))
    }

    @Test
    func `limbs at their extremes give the results of long division`() {
        Self.checkArithmetic(of: Field29.self)
        Self.checkArithmetic(of: Field52<PortableIFMA>.self)
    }

    private static func checkArithmetic<Field: LaneField>(of _: Field.Type) {
        let prime = secp256k1Prime
        let edges: [UInt256] = [
            0, 1, 977, 1 << 29 - 1, 1 << 52 - 1, 1 << 208 - 1, 1 << 232, .max << 232, .max / 3, prime - 1, prime, .max,
        ]
        LaneMemory<Field>.with { memory in
            var memory = memory
            let a = memory.next()
            let b = memory.next()
            for left in edges {
                for right in edges {
                    a.set(repeating: left)
                    b.set(repeating: right)
                    a.set(a, times: b)
                    var expected = left.mulmod(right, prime)
                    #expect(a.value(lane: 1) == expected)
                    // Results that are not canonical become operands.
                    b.setSum { a[$0] &* 30 &- b[$0] &* 30 }
                    expected = expected.addmod(prime - right % prime, prime).mulmod(30, prime)
                    #expect(b.value(lane: 2) == expected)
                    b.set(squareOf: b)
                    #expect(b.value(lane: 3) == expected.mulmod(expected, prime))
                }
            }
        }
    }

    private typealias Multiple = (ofG: UInt256, ofR: UInt256)

    /// The operands of each addition on the way to aG + bR.
    private static func additions(_ a: UInt256, _ b: UInt256) -> [(sum: Multiple, term: Multiple)] {
        func digits(of scalar: UInt256, at bit: Int, width: Int) -> [UInt256] {
            let split = SplitScalar(scalar)
            let mask: UInt256 = 1 << width - 1
            return zip([split.plain, split.timesLambda], [1, lambda]).map { half, factor in
                ((half >> bit & mask) << 1).addmod(order - mask, order).mulmod(factor, order)
            }
        }
        var sum: Multiple = (0, 0)
        var additions: [(sum: Multiple, term: Multiple)] = []
        for bit in stride(from: 125, through: 0, by: -5) {
            sum = (sum.ofG.mulmod(32, order), sum.ofR.mulmod(32, order))
            var terms: [Multiple] = digits(of: b, at: bit, width: 5).map { (0, $0) }
            if bit % 10 == 0 { terms += digits(of: a, at: bit, width: 10).map { ($0, 0) } }
            for term in terms {
                if !sum.ofG.isZero || !term.ofG.isZero { additions.append((sum, term)) }
                sum = (sum.ofG.addmod(term.ofG, order), sum.ofR.addmod(term.ofR, order))
            }
        }
        #expect(sum == (a, b))
        return additions
    }

    /// The signature whose key is aG + bR, where R is `nonce` times G.
    private static func signed(_ a: UInt256, _ b: UInt256, nonce: UInt256) throws -> SignedDigest {
        let point = try #require(try AccountKey(nonce.hash).signer.key.point)
        let r = UInt256(point.x)
        let signature = AccountSignature(r: r, s: b.mulmod(r, order), yParity: UInt256(point.y).limb0 & 1 == 1)
        return SignedDigest(signature, digest: (order - a).mulmod(r, order).hash)
    }

    private static func scalar(_ seed: Int, _ domain: String) -> UInt256 { UInt256(sampleDigest(seed, domain)) % order }
}
