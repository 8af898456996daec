import Primitives

/// The sections of a module (WebAssembly Core, 5.5), checked, and with what it imports in place. Bodies are not read yet.
struct WasmModule {
    struct Global {
        let type: WasmType
        let isMutable: Bool
        let bits: UInt64
    }

    struct Segment {
        /// Where it is copied to at the start; nil where the program does that itself.
        let target: UInt64?
        /// Its first byte in `constants`.
        let start: Int
        /// Bytes of data, or entries of a table.
        let count: Int
    }

    enum Kind: UInt8 {
        case function, table, memory, global
    }

    private(set) var types: [WasmSignature] = []
    /// The same number, from 1 on, for types that are equal.
    private(set) var typeIDs: [Int] = []
    /// The index of each one's type. Those of `services` come first, then those of `bodies`.
    private(set) var functions: [Int] = []
    private(set) var services: [WasmHost.Service] = []
    private(set) var bodies: [ModuleReader] = []
    private(set) var table: WasmSize?
    private(set) var memory: WasmSize?
    private(set) var globals: [Global] = []
    private(set) var exports: [Bytes: (kind: Kind, index: Int)] = [:]
    private(set) var start: Int?
    private(set) var elements: [Segment] = []
    private(set) var data: [Segment] = []
    private(set) var announcedData: Int?
    /// What all elements name. Each has eight bytes at the start of `constants`, which are zero until code has its place.
    private(set) var references: [Int?] = []
    private(set) var constants: Bytes = []
    private var importedGlobals: Int = 0
    private var knownTypes: [WasmSignature: Int] = [:]

    /// The count of data came late, and stands before the code.
    private static let sectionOrder: [UInt8] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 10, 11]

    init(_ bytes: Bytes, host: WasmHost) throws(WasmError) {
        var reader = ModuleReader(bytes)
        guard bytes.starts(with: [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]) else {
            throw reader.malformed("a module starts with \\0asm and version 1")
        }
        _ = try reader.take(8)
        var awaited = Self.sectionOrder[...]
        while !reader.isAtEnd {
            let id = try reader.byte()
            var section = try reader.part()
            guard id != 0 else {
                _ = try section.name()
                continue
            }
            guard let place = awaited.firstIndex(of: id) else { throw section.malformed("no section \(id) comes here") }
            awaited = awaited[(place + 1)...]
            let count = id == 8 || id == 12 ? 1 : try section.number()
            for _ in 0..<count { try readEntry(ofSection: id, &section, host) }
            try section.finish()
        }
        guard services.count + bodies.count == functions.count, announcedData ?? data.count == data.count else {
            throw reader.malformed("there are not as many bodies and data segments as were announced")
        }
        try WasmError.limit(memory?.least ?? 0, to: WasmLimits.pages, "pages of memory")
        try WasmError.limit(table?.least ?? 0, to: WasmLimits.tableEntries, "entries in its table")
        try WasmError.limit(lengthGlobal(ofData: data.count), to: WasmLimits.globals, "globals and segments")
    }

    func signature(of function: Int) -> WasmSignature { types[functions[function]] }

    /// What is left of a segment stands in a global that the program cannot name.
    func lengthGlobal(ofElements index: Int) -> Int { globals.count + index }
    func lengthGlobal(ofData index: Int) -> Int { globals.count + elements.count + index }

    func index(of kind: Kind, _ reader: inout ModuleReader) throws(WasmError) -> Int {
        switch kind {
        case .function: try reader.index(below: functions.count, of: "function")
        case .table: try reader.index(below: table == nil ? 0 : 1, of: "table")
        case .memory: try reader.index(below: memory == nil ? 0 : 1, of: "memory")
        case .global: try reader.index(below: globals.count, of: "global")
        }
    }

    private mutating func readEntry(
        ofSection id: UInt8, _ reader: inout ModuleReader, _ host: WasmHost
    ) throws(WasmError) {
        switch id {
        case 1:
            try reader.expect(0x60, "the type of a function")
            let type = WasmSignature(try reader.types(), try reader.types())
            let id = knownTypes[type] ?? knownTypes.count + 1
            knownTypes[type] = id
            types.append(type)
            typeIDs.append(id)
        case 2: try readImport(&reader, host)
        case 3: functions.append(try reader.index(below: types.count, of: "type"))
        case 4: try Self.set(&table, to: reader.tableSize(), reader)
        case 5: try Self.set(&memory, to: reader.memorySize(), reader)
        case 6:
            let (type, isMutable) = (try reader.type(), try reader.flag())
            globals.append(Global(type: type, isMutable: isMutable, bits: try constant(type, &reader)))
        case 7:
            let (name, kind) = (try reader.name(), try Self.kind(&reader))
            let earlier = exports.updateValue((kind, try index(of: kind, &reader)), forKey: name)
            guard earlier == nil else { throw reader.invalid("two exports have one name") }
        case 8:
            let function = try index(of: .function, &reader)
            guard signature(of: function) == WasmSignature() else {
                throw reader.invalid("the start function takes or returns something")
            }
            start = function
        case 9: try readElements(&reader)
        case 10: bodies.append(try reader.part())
        case 11: try readData(&reader)
        default: announcedData = try reader.number()
        }
    }

    private static func kind(_ reader: inout ModuleReader) throws(WasmError) -> Kind {
        guard let kind = Kind(rawValue: try reader.byte()) else {
            throw reader.malformed("expected a function, table, memory or global")
        }
        return kind
    }

    private static func set(_ only: inout WasmSize?, to size: WasmSize, _ reader: ModuleReader) throws(WasmError) {
        guard only == nil else { throw reader.invalid("a module has one table and one memory at most") }
        only = size
    }

    private mutating func readImport(_ reader: inout ModuleReader, _ host: WasmHost) throws(WasmError) {
        let (module, name) = (try reader.name(), try reader.name())
        let offers = module.elementsEqual(host.module.utf8) ? host.offers : []
        let offer = offers.first { name.elementsEqual($0.name.utf8) }?.offer
        var unmet: WasmError {
            let wanted = String(
                decoding: (module + [0x2e] + name).prefix(80).map { min(max($0, 32), 126) }, as: UTF8.self)
            let known = host.offers.map { "\(host.module).\($0.name)" }.joined(separator: ", ")
            return .unlinkable(
                "the module imports \(wanted)" + (offer == nil ? ", and there are only \(known)" : " with a wrong type")
            )
        }
        switch try Self.kind(&reader) {
        case .function:
            let type = try reader.index(below: types.count, of: "type")
            guard case .function(types[type], let service) = offer else { throw unmet }
            functions.append(type)
            services.append(service)
        case .table:
            let wanted = try reader.tableSize()
            guard case .table(let size) = offer, size.satisfies(wanted) else { throw unmet }
            try Self.set(&table, to: size, reader)
        case .memory:
            let wanted = try reader.memorySize()
            guard case .memory(let size) = offer, size.satisfies(wanted) else { throw unmet }
            try Self.set(&memory, to: size, reader)
        case .global:
            let (type, isMutable) = (try reader.type(), try reader.flag())
            guard case .global(type, let bits) = offer, !isMutable else { throw unmet }
            globals.append(Global(type: type, isMutable: false, bits: bits))
            importedGlobals += 1
        }
    }

    private func constant(_ type: WasmType, _ reader: inout ModuleReader) throws(WasmError) -> UInt64 {
        let opcode = try reader.byte()
        let found: (type: WasmType, bits: UInt64)
        if opcode == 0x23 {
            let global = globals[try reader.index(below: importedGlobals, of: "imported global")]
            found = (global.type, global.bits)
        } else {
            found = try reader.constant(after: opcode)
        }
        guard found.type == type, try reader.byte() == 0x0b else { throw reader.invalid("expected one \(type)") }
        return found.bits
    }

    /// The lowest bit of a segment's form says that it has no target; else the next one, that an index stands before it.
    private func target(in kind: Kind, form: Int, _ reader: inout ModuleReader) throws(WasmError) -> UInt64? {
        guard form & 1 == 0 else { return nil }
        guard (kind == .table ? table : memory) != nil else { throw reader.invalid("there is no \(kind)") }
        if form & 2 != 0 { _ = try index(of: kind, &reader) }
        return try constant(.i32, &reader)
    }

    private mutating func readElements(_ reader: inout ModuleReader) throws(WasmError) {
        let form = try reader.index(below: 8, of: "form of elements")
        let (target, areExpressions) = (try target(in: .table, form: form, &reader), form & 4 != 0)
        if form & 3 != 0 { try reader.expect(areExpressions ? 0x70 : 0, "elements that are functions") }
        let count = try reader.number()
        for _ in 0..<count {
            references.append(areExpressions ? try reference(&reader) : try index(of: .function, &reader))
        }
        // One that only declares functions is empty from the start.
        elements.append(Segment(target: target, start: constants.count, count: form & 3 == 3 ? 0 : count))
        constants += repeatElement(0, count: 8 * count)
    }

    private func reference(_ reader: inout ModuleReader) throws(WasmError) -> Int? {
        var function: Int?
        switch try reader.byte() {
        case 0xd0: try reader.expect(0x70, "the null of functions")
        case 0xd2: function = try index(of: .function, &reader)
        default: throw reader.invalid("expected a function or null")
        }
        try reader.expect(0x0b, "the end of an element")
        return function
    }

    private mutating func readData(_ reader: inout ModuleReader) throws(WasmError) {
        let target = try target(in: .memory, form: reader.index(below: 3, of: "form of data"), &reader)
        let bytes = try reader.take(reader.number())
        data.append(Segment(target: target, start: constants.count, count: bytes.count))
        constants += bytes
    }
}
