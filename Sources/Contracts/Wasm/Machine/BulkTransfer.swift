/// What is left of a bulk operation whose addresses are in bounds. Each function does as much as lies in one leaf on either
/// side, so that a step has a small proof however much is copied.
struct BulkTransfer {
    var target: Int
    var source: Int
    var count: Int

    private func room(behind address: Int) -> Int {
        min(count, SpaceLayout.leafBytes - SpaceLayout.offset(of: address))
    }

    private func room(before end: Int) -> Int { min(count, SpaceLayout.offset(of: end - 1) + 1) }

    private mutating func advance(by size: Int) {
        (target, source, count) = (target + size, source + size, count - size)
    }

    /// Upwards it goes from the end, so that nothing is overwritten before it is read.
    @inline(never) mutating func move(in space: some AddressSpace) {
        let isUpwards = target > source
        let size =
            isUpwards
            ? min(room(before: target + count), room(before: source + count))
            : min(room(behind: target), room(behind: source))
        let offset = isUpwards ? count - size : 0
        space.willChange(target + offset)
        unsafe space.pointer(to: target + offset).copyMemory(from: space.pointer(to: source + offset), byteCount: size)
        if isUpwards { count -= size } else { advance(by: size) }
    }

    @inline(never) mutating func fill(in space: some AddressSpace) {
        let (size, byte) = (room(behind: target), UInt8(truncatingIfNeeded: source))
        space.willChange(target)
        unsafe space.pointer(to: target).initializeMemory(as: UInt8.self, repeating: byte, count: size)
        (target, count) = (target + size, count - size)
    }

    @inline(never) mutating func paste(_ constants: UnsafeRawBufferPointer, in space: some AddressSpace)
        throws(WasmTrap)
    {
        guard let start = constants.baseAddress, source + count <= constants.count else { throw .outOfBounds }
        let size = room(behind: target)
        space.willChange(target)
        unsafe space.pointer(to: target).copyMemory(from: start + source, byteCount: size)
        advance(by: size)
    }
}
