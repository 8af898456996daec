import Primitives

/// Some leaves of a space: those of a witness, or those that a run has asked of a whole one.
final class SparseSpace {
    /// Three levels of page tables, each for 8 bits of a leaf's index. Table 0 is empty, and table 1 the top.
    private let tables: ZeroedBuffer<UInt32>
    private var tableCount: Int = 2
    /// Leaf 0 stands in for all that are missing, so that no step has to fail.
    private let bytes: ZeroedBuffer<UInt8>
    private let capacity: Int
    private let source: FlatSpace?
    /// 1 once a leaf was missing: whatever has run since means nothing.
    private let gap = ZeroedBuffer<UInt8>(count: 1)
    private(set) var leaves: [Int] = []

    @safe struct View: AddressSpace {
        fileprivate let tables: UnsafeMutablePointer<UInt32>
        fileprivate let bytes: UnsafeMutableRawPointer
        fileprivate let gap: UnsafeMutablePointer<UInt8>
        fileprivate let owner: Unmanaged<SparseSpace>

        /// Inlined into each operation, it would make the processor's loop larger than the cache for code.
        @inline(never) func pointer(to address: Int) -> UnsafeMutableRawPointer {
            let leaf = SpaceLayout.leaf(of: address)
            var place = entry(entry(entry(1, leaf &>> 16), leaf &>> 8), leaf)
            if unsafe _slowPath(place == 0 && gap.pointee == 0) {
                place = unsafe owner.takeUnretainedValue().fetch(leaf)
            }
            return unsafe bytes + (place &* SpaceLayout.leafBytes &+ SpaceLayout.offset(of: address))
        }

        @inline(__always) private func entry(_ table: Int, _ bits: Int) -> Int {
            unsafe Int(tables[table &<< 8 | bits & 0xff])
        }

        @inline(__always) func willChange(_ address: Int) {}
        @inline(__always) func willUse(frame: Int) {}
        @inline(__always) func grow(toPages pages: Int) {}

        // A value lies in one word or in two, and a word in one leaf.
        @inline(__always) func load<Value: Number>(_ address: Int) -> Value {
            let (word, shift) = (address & ~7, (address & 7) &* 8)
            let high = shift &+ Value.bitWidth > 64 ? self[word: word &+ 8] &<< (64 &- shift) : 0
            return Value(truncatingIfNeeded: self[word: word] &>> shift | high)
        }

        @inline(__always) func store<Value: Number>(_ value: Value, at address: Int) {
            let (word, shift) = (address & ~7, (address & 7) &* 8)
            let mask = UInt64.max &>> (64 &- Value.bitWidth)
            let bits = UInt64(truncatingIfNeeded: value) & mask
            self[word: word] = self[word: word] & ~(mask &<< shift) | bits &<< shift
            guard shift &+ Value.bitWidth > 64 else { return }
            self[word: word &+ 8] = self[word: word &+ 8] & ~(mask &>> (64 &- shift)) | bits &>> (64 &- shift)
        }
    }

    /// - Parameter source: Gives the leaves that are asked for, up to `capacity` of them, and is not changed.
    init(capacity: Int, from source: FlatSpace? = nil) {
        (self.capacity, self.source) = (capacity, source)
        let tablesMax = [8, 16].reduce(2) { $0 + min(capacity, 1 << (SpaceLayout.depth - $1)) }
        tables = ZeroedBuffer(count: tablesMax << 8)
        bytes = ZeroedBuffer(count: (capacity + 1) * SpaceLayout.leafBytes)
    }

    var view: View {
        unsafe View(tables: tables.start, bytes: bytes.start, gap: gap.start, owner: .passUnretained(self))
    }

    var hasGap: Bool { unsafe gap.start.pointee != 0 }

    /// - Parameter content: Its first bytes; zeros follow.
    func add(_ leaf: Int, _ content: ArraySlice<UInt8>) {
        precondition(leaves.count < capacity && content.count <= SpaceLayout.leafBytes, "there is room for a leaf")
        let table = table(in: table(in: 1, leaf >> 16), leaf >> 8)
        leaves.append(leaf)
        unsafe tables.start[table << 8 | leaf & 0xff] = UInt32(leaves.count)
        let start = unsafe bytes.start + leaves.count * SpaceLayout.leafBytes
        _ = unsafe UnsafeMutableBufferPointer(start: start, count: content.count).update(fromContentsOf: content)
    }

    private func table(in parent: Int, _ bits: Int) -> Int {
        let entry = unsafe tables.start + (parent << 8 | bits & 0xff)
        if unsafe entry.pointee == 0 {
            unsafe entry.pointee = UInt32(tableCount)
            tableCount += 1
        }
        return unsafe Int(entry.pointee)
    }

    @inline(never) private func fetch(_ leaf: Int) -> Int {
        guard let source, leaves.count < capacity else {
            unsafe gap.start.pointee = 1
            return 0
        }
        add(leaf, source.leaf(leaf)?[...] ?? [])
        return leaves.count
    }
}
