import Primitives

/// All bytes of a machine in a row, and their tree, of which only what has changed is hashed again.
final class FlatSpace {
    private var bytes = ZeroedBuffer<UInt8>(count: SpaceLayout.memory)
    /// For each leaf, whether it is in `changed`.
    private var marks = ZeroedBuffer<UInt8>(count: SpaceLayout.leaf(of: SpaceLayout.memory))
    private var changed: [Int] = []
    /// The lowest and the highest frame since the last root: marking each write to a slot would cost more than the write.
    private let frames = ZeroedBuffer<Int>(count: 2)
    /// From the leaves up; zeros behind their ends.
    private var levels = [[Hash32]](repeating: [], count: SpaceLayout.depth + 1)

    /// Pointers alone, so that the processor keeps them in registers.
    @safe struct View: AddressSpace {
        fileprivate let bytes: UnsafeMutableRawPointer
        fileprivate let marks: UnsafeMutablePointer<UInt8>
        fileprivate let frames: UnsafeMutablePointer<Int>
        fileprivate let owner: Unmanaged<FlatSpace>

        @inline(__always) func pointer(to address: Int) -> UnsafeMutableRawPointer { unsafe bytes + address }

        @inline(__always) func willChange(_ address: Int) {
            let leaf = SpaceLayout.leaf(of: address)
            if unsafe _slowPath(marks[leaf] == 0) { unsafe owner.takeUnretainedValue().mark(leaf) }
        }

        @inline(__always) func willUse(frame: Int) {
            unsafe frames[0] = min(frames[0], frame)
            unsafe frames[1] = max(frames[1], frame)
        }

        @inline(__always) func load<Value: Number>(_ address: Int) -> Value {
            unsafe Value(littleEndian: bytes.loadUnaligned(fromByteOffset: address, as: Value.self))
        }

        @inline(__always) func store<Value: Number>(_ value: Value, at address: Int) {
            willChange(address)
            willChange(address &+ MemoryLayout<Value>.size &- 1)
            unsafe bytes.storeBytes(of: value.littleEndian, toByteOffset: address, as: Value.self)
        }

        @inline(__always) mutating func grow(toPages pages: Int) {
            self = unsafe owner.takeUnretainedValue().grown(toPages: pages)
        }
    }

    init(input: Bytes) {
        unsafe bytes.start.update(from: input, count: input.count)
        for leaf in 0...SpaceLayout.leaf(of: input.count) { mark(leaf) }
    }

    /// Good until the space grows.
    var view: View {
        unsafe View(bytes: bytes.start, marks: marks.start, frames: frames.start, owner: .passUnretained(self))
    }

    @inline(never) private func mark(_ leaf: Int) {
        unsafe marks.start[leaf] = 1
        changed.append(leaf)
    }

    @inline(never) private func grown(toPages pages: Int) -> View {
        func size(_ pages: Int) -> Int { SpaceLayout.memory + pages * SpaceLayout.pageBytes }
        if size(pages) > bytes.count {
            // Allocators ask for a page at a time.
            bytes.grow(to: size(min(pages + pages / 2 + 4, WasmLimits.pages)))
            marks.grow(to: SpaceLayout.leaf(of: bytes.count))
        }
        return view
    }

    // MARK: The tree

    /// - Parameters:
    ///   - frame: The one that is in use.
    ///   - slots: How far a frame reaches.
    func root(frame: Int, slots: Int) -> Hash32 {
        let ends = unsafe [frames.start[0], frames.start[1] + slots - 1].map(SpaceLayout.address(ofSlot:))
        for leaf in SpaceLayout.leaf(of: ends[0])...SpaceLayout.leaf(of: ends[1]) {
            view.willChange(leaf * SpaceLayout.leafBytes)
        }
        unsafe frames.start.update(repeating: frame, count: 2)
        var nodes = changed.sorted().filter { leaf in
            unsafe marks.start[leaf] = 0
            return unsafe update(0, leaf, to: SpaceHash.leaf(bytes.start + leaf * SpaceLayout.leafBytes))
        }
        changed.removeAll(keepingCapacity: true)
        for level in 0..<SpaceLayout.depth {
            var count = 0
            for index in nodes.indices where count == 0 || nodes[count - 1] != nodes[index] / 2 {
                let parent = nodes[index] / 2
                update(level + 1, parent, to: SpaceHash.branch(hash(level, 2 * parent), hash(level, 2 * parent + 1)))
                nodes[count] = parent
                count += 1
            }
            nodes.removeLast(nodes.count - count)
        }
        return hash(SpaceLayout.depth, 0)
    }

    /// As of the last root.
    func hash(_ level: Int, _ index: Int) -> Hash32 { index < levels[level].count ? levels[level][index] : .zero }

    /// Nil where it is zeros, as of the last root.
    func leaf(_ index: Int) -> Bytes? {
        guard hash(0, index) != .zero else { return nil }
        let size = SpaceLayout.leafBytes
        return unsafe Bytes(UnsafeBufferPointer(start: bytes.start + index * size, count: size))
    }

    /// - Returns: Whether that is another hash than before.
    @discardableResult
    private func update(_ level: Int, _ index: Int, to new: Hash32) -> Bool {
        guard new != hash(level, index) else { return false }
        let missing = index + 1 - levels[level].count
        if missing > 0 { levels[level] += repeatElement(.zero, count: missing) }
        levels[level][index] = new
        return true
    }
}
