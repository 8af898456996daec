/// The unused part of the memory for `LaneElement`s. A function that needs temporary ones takes them from its own copy.
@safe
public struct LaneMemory<Field: LaneField> {
    @usableFromInline var free: UnsafeMutablePointer<Field.Words>
    @usableFromInline let end: UnsafeMutablePointer<Field.Words>

    /// Enough for a recovery.
    @inlinable @inline(always)
    static var elementsMax: Int { 72 }

    @inlinable @inline(always)
    init(_ buffer: UnsafeMutableBufferPointer<Field.Words>) {
        unsafe free = buffer.baseAddress!
        unsafe end = free + buffer.count
    }

    /// Runs `body` with memory that is aligned to cache lines and holds zeros. No element may outlive it.
    @inlinable @inline(always)
    public static func with(_ body: (Self) -> Void) {
        let byteCount = elementsMax * Field.limbCount * MemoryLayout<Field.Words>.size
        let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: byteCount, alignment: 64)
        unsafe body(Self(bytes.initializeMemory(as: Field.Words.self, repeating: Field.Words(repeating: 0))))
        unsafe bytes.deallocate()
    }

    /// Takes `count` adjacent elements, and returns the first. Their values are arbitrary.
    @inlinable @inline(always)
    public mutating func next(_ count: Int = 1) -> LaneElement<Field> {
        let first = unsafe LaneElement<Field>(limbs: free)
        unsafe free += count &* Field.limbCount
        precondition(unsafe free <= end, "the memory has room for a recovery")
        return first
    }
}
