public import Primitives

/// A variable with a point of a curve y² = x³ + b in each lane, in Jacobian coordinates: (x / z², y / z³). No formula uses b.
///
/// The addition is incomplete. A lane that adds two points with one x gets z = 0, which every later operation keeps.
public struct LanePoint<Field: LaneField> {
    /// The first of three adjacent elements.
    public let x: LaneElement<Field>

    @inlinable @inline(always)
    public var y: LaneElement<Field> { unsafe LaneElement(limbs: x.limbs + Field.limbCount) }

    @inlinable @inline(always)
    public var z: LaneElement<Field> { unsafe LaneElement(limbs: x.limbs + 2 * Field.limbCount) }

    @inlinable @inline(always)
    init(x: LaneElement<Field>) { self.x = x }

    /// The first of `count` adjacent points.
    @inlinable @inline(always)
    public init(count: Int = 1, in memory: inout LaneMemory<Field>) { x = memory.next(3 * count) }

    @inlinable @inline(always)
    subscript(index: Int) -> Self { Self(x: unsafe LaneElement(limbs: x.limbs + 3 &* Field.limbCount &* index)) }

    /// Takes x and y from `other`, and sets z to 1.
    @inlinable @inline(always)
    func set(affine other: Self) {
        x.set(other.x)
        y.set(other.y)
        z.set(repeating: 1)
    }

    /// Changes x and y as if z were multiplied by `factor`.
    @inlinable @inline(never)
    func scale(by factor: LaneElement<Field>, using memory: LaneMemory<Field>) {
        var memory = memory
        let power = memory.next()
        power.set(squareOf: factor)
        x.set(x, times: power)
        power.set(power, times: factor)
        y.set(y, times: power)
    }

    /// With m = 3x² and t = xy², the result is x' = m² − 8t, y' = m(4t − x') − 8y⁴ and z' = 2yz.
    @inlinable @inline(never)
    public func double(using memory: LaneMemory<Field>) {
        var memory = memory
        let m = memory.next()
        let t = memory.next()
        // Operations that do not depend on each other alternate, so that the processor overlaps them.
        z.set(z, times: y)
        m.set(squareOf: x)
        y.set(squareOf: y)
        m.setSum { m[$0] &* 3 }
        t.set(x, times: y)
        x.set(squareOf: m)
        z.setSum { z[$0] &* 2 }
        x.setSum { x[$0] &- t[$0] &* 8 }
        y.set(squareOf: y)
        t.setSum { t[$0] &* 4 &- x[$0] }
        t.set(t, times: m)
        y.setSum { t[$0] &- y[$0] &* 8 }
    }

    /// Adds (u, v), the x and y of `other`, whose z counts as 1. With h = uz² − x and r = vz³ − y, the result is
    /// x' = r² − h³ − 2xh², y' = r(xh² − x') − yh³ and z' = zh.
    ///
    /// - Parameters:
    ///   - negation: All bits set in the lanes that subtract instead, and 0 in the others.
    ///   - h: Receives the factor by which z grows.
    @inlinable @inline(never)
    public func add(
        _ other: Self, negatedIn negation: Field.Words, growth h: LaneElement<Field>, using memory: LaneMemory<Field>
    ) {
        var memory = memory
        let r = memory.next()
        let power = memory.next()
        let xhh = memory.next()
        power.set(squareOf: z)
        r.set(other.y, times: z)
        h.set(other.x, times: power)
        r.set(r, times: power)
        h.set(h, minus: x)
        r.setSum { (r[$0] ^ negation) &- negation &- y[$0] }
        power.set(squareOf: h)
        z.set(z, times: h)
        xhh.set(x, times: power)
        power.set(power, times: h)
        x.set(squareOf: r)
        y.set(y, times: power)
        x.setSum { x[$0] &- power[$0] &- xhh[$0] &* 2 }
        xhh.set(xhh, minus: x)
        xhh.set(xhh, times: r)
        y.set(xhh, minus: y)
    }
}
