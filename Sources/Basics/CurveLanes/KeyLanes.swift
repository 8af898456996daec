public import Primitives

/// Runs one `KeyRecovery` in each lane. The inputs are public, so nothing here takes constant time.
///
/// The multiples of R share one z. Dropping it moves them to an isomorphic curve, where they are affine without an
/// inversion. The whole sum is computed on that curve, and its z is multiplied by the dropped one at the end.
@safe
public struct KeyLanes<Field: LaneField> {
    @usableFromInline let recoveries: UnsafeMutableBufferPointer<KeyRecovery>
    @usableFromInline let generators: UnsafeBufferPointer<Secp256k1Point>
    /// R, 3R, 5R and so on.
    @usableFromInline let multiples: LanePoint<Field>
    @usableFromInline let sum: LanePoint<Field>
    /// The point to add next.
    @usableFromInline let term: LanePoint<Field>
    @usableFromInline var memory: LaneMemory<Field>
    /// All bits are set in the lanes whose `multiples` are those of −R.
    @usableFromInline var nonceNegation: Field.Words = .init(repeating: 0)
    /// One bit for each lane whose R exists.
    @usableFromInline var validLanes: Int = 0

    @inlinable @inline(always)
    static var nonceDigitBits: Int { 5 }

    @inlinable @inline(always)
    static var multipleCount: Int { 1 << (nonceDigitBits - 1) }

    /// A cube root of 1.
    @inlinable @inline(always)
    static var beta: UInt256 {
        UInt256(limbs: 0xC139_6C28_7195_01EE, 0x9CF0_4975_12F5_8995, 0x6E64_479E_AC34_34E9, 0x7AE9_6A2B_657C_0710)
    }

    /// - Parameters:
    ///   - recoveries: At least one, and at most one for each lane.
    ///   - generators: G, 3G, 5G and so on, for all digits.
    @inlinable @inline(always)
    public static func run(
        _ recoveries: UnsafeMutableBufferPointer<KeyRecovery>, generators: UnsafeBufferPointer<Secp256k1Point>
    ) {
        precondition(recoveries.count >= 1 && recoveries.count <= Field.laneCount, "each recovery has a lane")
        precondition(generators.count == 1 << (KeyRecovery.generatorDigitBits - 1), "each digit has a multiple")
        LaneMemory<Field>.with {
            var lanes = unsafe Self(recoveries, generators: generators, memory: $0)
            lanes.run()
        }
    }

    @inlinable @inline(always)
    init(
        _ recoveries: UnsafeMutableBufferPointer<KeyRecovery>, generators: UnsafeBufferPointer<Secp256k1Point>,
        memory: LaneMemory<Field>
    ) {
        unsafe self.recoveries = recoveries
        unsafe self.generators = generators
        var rest = memory
        multiples = LanePoint(count: Self.multipleCount, in: &rest)
        sum = LanePoint(in: &rest)
        term = LanePoint(in: &rest)
        self.memory = rest
    }

    @inlinable @inline(never)
    mutating func run() {
        let sharedZ = memory.next()
        findNoncePoint()
        fillMultiples(sharing: sharedZ)
        addDigits(sharedZ: sharedZ)
        sum.z.set(sum.z, times: sharedZ)
        for lane in unsafe 0..<recoveries.count where validLanes >> lane & 1 == 1 {
            unsafe recoveries[lane].x = sum.x.value(lane: lane)
            unsafe recoveries[lane].y = sum.y.value(lane: lane)
            unsafe recoveries[lane].z = sum.z.value(lane: lane)
        }
    }

    /// Sets `term` to R or −R, as `nonceNegation` then says.
    @inlinable @inline(never)
    mutating func findNoncePoint() {
        var memory = memory
        let square = memory.next()
        let error = memory.next()
        for lane in unsafe 0..<recoveries.count { term.x.set(lane: lane, to: unsafe recoveries[lane].nonceX) }
        square.set(squareOf: term.x)
        square.set(square, times: term.x)
        error.set(repeating: secp256k1Prime &- 7)
        square.set(square, minus: error)
        term.y.set(squareRootOf: square, using: memory)
        error.set(squareOf: term.y)
        error.set(error, minus: square)
        for lane in unsafe 0..<recoveries.count where error.value(lane: lane).isZero {
            validLanes |= 1 << lane
            let isOdd = term.y.value(lane: lane).limb0 & 1 == 1
            nonceNegation.setAllBits(in: lane, if: unsafe isOdd != recoveries[lane].isNonceYOdd)
        }
    }

    /// Fills `multiples` with the odd multiples of `term`.
    @inlinable @inline(never)
    func fillMultiples(sharing sharedZ: LaneElement<Field>) {
        var memory = memory
        let step = LanePoint(in: &memory)
        step.set(affine: term)
        step.double(using: memory)
        // Continues on the curve where 2R is affine.
        sum.set(affine: term)
        sum.scale(by: step.z, using: memory)
        // Each z in the table becomes the factor between that multiple's z and the last one's.
        let last = Self.multipleCount - 1
        for index in 0..<last {
            multiples[index].set(affine: sum)
            sum.add(step, negatedIn: Field.Words(repeating: 0), growth: multiples[index].z, using: memory)
        }
        multiples[last].set(affine: sum)
        for index in (0..<last).reversed() {
            multiples[index].z.set(multiples[index].z, times: multiples[index + 1].z)
            multiples[index].scale(by: multiples[index].z, using: memory)
        }
        sharedZ.set(sum.z, times: step.z)
    }

    /// Sets `sum` to aG + bR. The four halves of a and b share their doublings.
    @inlinable @inline(never)
    func addDigits(sharedZ: LaneElement<Field>) {
        var memory = memory
        let beta = memory.next()
        // These move G's multiples to the curve of R's.
        let scale = LanePoint(in: &memory)
        let scaleLambdaX = memory.next()
        beta.set(repeating: Self.beta)
        scale.x.set(squareOf: sharedZ)
        scale.y.set(scale.x, times: sharedZ)
        scaleLambdaX.set(scale.x, times: beta)
        let top = SplitScalar.bitCount - Self.nonceDigitBits
        let first = selectNonceMultiple(at: top, isTimesLambda: false)
        sum.set(affine: term)
        sum.y.setSum { (term.y[$0] ^ first) &- first }
        for bit in stride(from: top, through: 0, by: -Self.nonceDigitBits) {
            if bit < top {
                for _ in 0..<Self.nonceDigitBits { sum.double(using: memory) }
                let negation = selectNonceMultiple(at: bit, isTimesLambda: false)
                sum.add(term, negatedIn: negation, growth: term.z, using: memory)
            }
            let negation = selectNonceMultiple(at: bit, isTimesLambda: true)
            term.x.set(term.x, times: beta)
            sum.add(term, negatedIn: negation, growth: term.z, using: memory)
            guard bit % KeyRecovery.generatorDigitBits == 0 else { continue }
            for half in 0..<2 {
                let negation = selectGenerator(at: bit, isTimesLambda: half == 1)
                term.x.set(term.x, times: half == 1 ? scaleLambdaX : scale.x)
                term.y.set(term.y, times: scale.y)
                sum.add(term, negatedIn: negation, growth: term.z, using: memory)
            }
        }
    }

    /// Sets `term`, and returns all bits set in the lanes where it must be negated.
    @inlinable @inline(never)
    func selectNonceMultiple(at bit: Int, isTimesLambda: Bool) -> Field.Words {
        var negation = Field.Words(repeating: 0)
        for lane in unsafe 0..<recoveries.count {
            let digit = unsafe recoveries[lane].nonceFactor.digit(
                at: bit, width: Self.nonceDigitBits, isTimesLambda: isTimesLambda)
            term.x.set(lane: lane, from: multiples[digit.index].x)
            term.y.set(lane: lane, from: multiples[digit.index].y)
            negation.setAllBits(in: lane, if: digit.isNegative)
        }
        return negation ^ nonceNegation
    }

    /// Sets `term`, and returns all bits set in the lanes where it must be negated.
    @inlinable @inline(never)
    func selectGenerator(at bit: Int, isTimesLambda: Bool) -> Field.Words {
        var negation = Field.Words(repeating: 0)
        for lane in unsafe 0..<recoveries.count {
            let digit = unsafe recoveries[lane].generatorFactor.digit(
                at: bit, width: KeyRecovery.generatorDigitBits, isTimesLambda: isTimesLambda)
            term.x.set(lane: lane, to: unsafe generators[digit.index].x)
            term.y.set(lane: lane, to: unsafe generators[digit.index].y)
            negation.setAllBits(in: lane, if: digit.isNegative)
        }
        return negation
    }
}
