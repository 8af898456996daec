public import Primitives

/// The prime of secp256k1's field, 2²⁵⁶ − 2³² − 977.
@inlinable @inline(always)
public var secp256k1Prime: UInt256 { UInt256(limbs: 0xFFFF_FFFE_FFFF_FC2F, .max, .max, .max) }

/// What differs by instruction set: the lanes, the size of a limb, and the products of limbs.
public protocol LaneField {
    associatedtype Words: LaneWords
    static var limbBits: Int { get }

    /// `result` may be `a`, but not `b`.
    static func multiply(_ a: LaneElement<Self>, _ b: LaneElement<Self>, into result: LaneElement<Self>)
    /// `result` may be `a`.
    static func square(_ a: LaneElement<Self>, into result: LaneElement<Self>)
}

extension LaneField {
    @inlinable @inline(always)
    public static var laneCount: Int { MemoryLayout<Words>.size / 8 }

    @inlinable @inline(always)
    static var limbCount: Int { 256 / limbBits + 1 }

    @inlinable @inline(always)
    static var limbMask: UInt64 { 1 << UInt64(limbBits) - 1 }

    /// The bits of the last limb that are below 2²⁵⁶.
    @inlinable @inline(always)
    static var topBits: Int { 256 % limbBits }

    @inlinable @inline(always)
    static func limb(_ index: Int, of value: UInt256) -> UInt64 { (value >> (index &* limbBits)).limb0 & limbMask }
}
