import Crypto
import Primitives

/// Where a machine keeps what, in bytes. All of it is under one Merkle tree.
enum SpaceLayout {
    static var input: Int { 0 }
    static var table: Int { 1 << 16 }
    static var globals: Int { 5 << 16 }
    static var stack: Int { 8 << 16 }
    static var memory: Int { 32 << 16 }

    static var pageBytes: Int { 1 << 16 }
    /// The most that one round of Keccak takes, as a power of two.
    static var leafBytes: Int { 128 }
    static var depth: Int { 22 }

    /// The last slot at which a frame may start: whatever slot an instruction names is then within the stack.
    static var frameMax: Int { (memory - stack) / 8 - (1 << 16) - WasmOperation.clearedMax }

    @inline(__always) static func leaf(of address: Int) -> Int { address &>> 7 }
    @inline(__always) static func offset(of address: Int) -> Int { address & 127 }
    @inline(__always) static func address(ofSlot slot: Int) -> Int { stack &+ slot &* 8 }
    @inline(__always) static func address(ofGlobal index: Int) -> Int { globals + index % WasmLimits.globals * 8 }
}

/// The hashes of that tree. Zeros hash to zero, so unused space costs nothing. A leaf is never taken for a branch: it has
/// twice the bytes, and all leaves are at one depth.
enum SpaceHash {
    static func leaf(_ start: UnsafeRawPointer) -> Hash32 {
        let bytes = unsafe UnsafeRawBufferPointer(start: start, count: SpaceLayout.leafBytes)
        var bits: UInt64 = 0
        for word in 0..<bytes.count / 8 {
            bits |= unsafe bytes.loadUnaligned(fromByteOffset: 8 * word, as: UInt64.self)
        }
        return bits == 0 ? .zero : unsafe keccak256(bytes)
    }

    static func branch(_ left: Hash32, _ right: Hash32) -> Hash32 {
        left == .zero && right == .zero ? .zero : keccak256(left, right)
    }

    /// Of a space that starts with `bytes`, and has zeros behind them.
    static func root(of bytes: Bytes) -> Hash32 {
        let size = SpaceLayout.leafBytes
        let padded = ZeroedBuffer<UInt8>(count: bytes.count + size)
        unsafe padded.start.update(from: bytes, count: bytes.count)
        var level = stride(from: 0, through: bytes.count, by: size).map { unsafe leaf(padded.start + $0) }
        for _ in 0..<SpaceLayout.depth {
            level = stride(from: 0, to: level.count, by: 2).map {
                branch(level[$0], $0 + 1 < level.count ? level[$0 + 1] : .zero)
            }
        }
        return level[0]
    }
}

/// What a machine has beside its space.
struct WasmRegisters {
    var pc: Int = 0
    /// The slot at which the frame starts.
    var frame: Int = 0
    var pages: Int = 0
    var inputBytes: Int

    static let byteCount: Int = 17

    /// The first byte is the machine's number, where an `RunEnding` has 0.
    var bytes: Bytes {
        var bytes: Bytes = [1]
        for register in [pc, frame, pages, inputBytes] { bytes.append(littleEndian: UInt32(register)) }
        return bytes
    }

    func root(over space: Hash32) -> Hash32 { keccak256(bytes + space.bytes) }
}

extension WasmRegisters {
    /// Nil where no machine can have them.
    init?(atStartOf bytes: Bytes) {
        guard bytes.count >= Self.byteCount, bytes[0] == 1 else { return nil }
        func register(_ index: Int) -> Int { Int(UInt32(littleEndian: bytes[1 + 4 * index..<5 + 4 * index])) }
        self.init(pc: register(0), frame: register(1), pages: register(2), inputBytes: register(3))
        guard frame <= SpaceLayout.frameMax, pages <= WasmLimits.pages else { return nil }
    }
}

/// The bytes of a machine as its processor sees them: all of them, or those of a witness. It asks for nothing beyond its pages.
protocol AddressSpace {
    typealias Number = FixedWidthInteger & BitwiseCopyable

    /// Good up to the end of its leaf.
    func pointer(to address: Int) -> UnsafeMutableRawPointer
    /// Told of all writes through a pointer but those to slots.
    func willChange(_ address: Int)
    /// Told of each frame whose slots are used.
    func willUse(frame: Int)
    /// These may reach into the next leaf.
    func load<Value: Number>(_ address: Int) -> Value
    func store(_ value: some Number, at address: Int)
    mutating func grow(toPages pages: Int)
}

extension AddressSpace {
    /// At a multiple of 8.
    @inline(__always) subscript(word address: Int) -> UInt64 {
        get { unsafe UInt64(littleEndian: pointer(to: address).load(as: UInt64.self)) }
        nonmutating set { unsafe pointer(to: address).storeBytes(of: newValue.littleEndian, as: UInt64.self) }
    }
}

/// Memory that is addressed without checks, and starts as zeros.
@safe struct ZeroedBuffer<Element: FixedWidthInteger>: ~Copyable {
    private(set) var start: UnsafeMutablePointer<Element>
    private(set) var count: Int

    init(count: Int) {
        unsafe start = .allocate(capacity: count)
        self.count = count
        unsafe start.initialize(repeating: 0, count: count)
    }

    deinit { unsafe start.deallocate() }

    /// Keeps what it holds, at another place.
    mutating func grow(to newCount: Int) {
        let larger = ZeroedBuffer(count: newCount)
        unsafe larger.start.update(from: start, count: count)
        self = larger
    }
}
