import Primitives

/// Reads the values of the binary format (WebAssembly Core, 5.2 and 5.3) from a stretch of a module.
struct ModuleReader {
    private let bytes: Bytes
    private(set) var offset: Int = 0
    private var end: Int

    init(_ bytes: Bytes) { (self.bytes, end) = (bytes, bytes.count) }

    var isAtEnd: Bool { offset == end }
    var next: UInt8? { isAtEnd ? nil : bytes[offset] }

    func malformed(_ reason: String) -> WasmError { .malformed(reason, at: offset) }
    func invalid(_ reason: String) -> WasmError { .invalid(reason, at: offset) }

    mutating func byte() throws(WasmError) -> UInt8 {
        guard let next else { throw malformed("it ends too early") }
        offset += 1
        return next
    }

    mutating func expect(_ wanted: UInt8, _ what: String) throws(WasmError) {
        let found = try byte()
        guard found == wanted else { throw malformed("expected \(what), found \([found].hex)") }
    }

    mutating func take(_ count: Int) throws(WasmError) -> ArraySlice<UInt8> {
        guard count <= end - offset else { throw malformed("expected \(count) more bytes, found \(end - offset)") }
        offset += count
        return bytes[offset - count..<offset]
    }

    /// What follows, as far as the length before it says.
    mutating func part() throws(WasmError) -> ModuleReader {
        let stretch = try take(number())
        var part = self
        (part.offset, part.end) = (stretch.startIndex, stretch.endIndex)
        return part
    }

    func finish() throws(WasmError) {
        guard isAtEnd else { throw malformed("\(end - offset) bytes are left over") }
    }

    // MARK: Numbers

    /// An unsigned number of 32 bits.
    mutating func number() throws(WasmError) -> Int { Int(try leb128(bits: 32, isSigned: false)) }

    mutating func leb128(bits: Int, isSigned: Bool) throws(WasmError) -> Int64 {
        var value: Int64 = 0
        for shift in stride(from: 0, to: bits, by: 7) {
            let byte = Int64(try byte())
            guard byte < 0x80 else {
                value |= (byte & 0x7f) << shift
                continue
            }
            let last = isSigned && byte >= 0x40 ? byte - 0x80 : byte
            let surplus = last >> (bits - shift - (isSigned ? 1 : 0))
            guard surplus == 0 || surplus == -1 else { break }
            return value | last << shift
        }
        throw malformed("a number has more than \(bits) bits")
    }

    /// The value behind one of the four opcodes for constants, with zeros above its width.
    mutating func constant(after opcode: UInt8) throws(WasmError) -> (type: WasmType, bits: UInt64) {
        switch opcode {
        case 0x41: (.i32, UInt64(UInt32(truncatingIfNeeded: try leb128(bits: 32, isSigned: true))))
        case 0x42: (.i64, UInt64(bitPattern: try leb128(bits: 64, isSigned: true)))
        case 0x43: (.f32, UInt64(littleEndian: try take(4)))
        case 0x44: (.f64, UInt64(littleEndian: try take(8)))
        default: throw invalid("expected a constant, found opcode \([opcode].hex)")
        }
    }

    mutating func index(below count: Int, of what: String) throws(WasmError) -> Int {
        let index = try number()
        guard index < count else { throw invalid("there is no \(what) \(index)") }
        return index
    }

    // MARK: Names and types

    /// Names stay bytes: whether two strings are equal depends on the version of Unicode.
    mutating func name() throws(WasmError) -> Bytes {
        let name = try take(number())
        guard String(validating: name, as: UTF8.self) != nil else { throw malformed("a name is not UTF-8") }
        return Bytes(name)
    }

    mutating func type() throws(WasmError) -> WasmType {
        let byte = try byte()
        guard let type = WasmType(rawValue: byte) else {
            throw malformed("expected the type of a number, found \([byte].hex): there are no vectors and references")
        }
        return type
    }

    mutating func types() throws(WasmError) -> [WasmType] {
        var types: [WasmType] = []
        for _ in try 0..<number() { types.append(try type()) }
        try WasmError.limit(types.count, to: WasmLimits.arity, "parameters or results in a type")
        return types
    }

    mutating func flag() throws(WasmError) -> Bool {
        let byte = try byte()
        guard byte <= 1 else { throw malformed("expected a flag of 0 or 1, found \(byte)") }
        return byte == 1
    }

    mutating func tableSize() throws(WasmError) -> WasmSize {
        try expect(0x70, "a table of functions")
        return try size(upTo: 1 << 32)
    }

    mutating func memorySize() throws(WasmError) -> WasmSize { try size(upTo: 1 << 16) }

    private mutating func size(upTo limit: Int) throws(WasmError) -> WasmSize {
        let (hasMost, least) = (try flag(), try number())
        let most = hasMost ? try number() : limit
        guard least <= most, most <= limit else { throw invalid("no size is from \(least) to \(most)") }
        return WasmSize(least: least, most: hasMost ? most : nil)
    }
}

extension FixedWidthInteger where Self: UnsignedInteger {
    init(littleEndian bytes: ArraySlice<UInt8>) { self = bytes.reversed().reduce(0) { $0 << 8 | Self($1) } }
}

extension Array<UInt8> {
    mutating func append(littleEndian number: some FixedWidthInteger) {
        for shift in stride(from: 0, to: number.bitWidth, by: 8) { append(UInt8(truncatingIfNeeded: number >> shift)) }
    }
}
