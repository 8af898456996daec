public import Primitives
public import Wasm

/// A module that imports the court's three functions. Nothing is checked: it may be as wrong as a test needs it.
public struct ModuleSketch: Sendable {
    public var memory: WasmSize? = WasmSize(least: 1, most: nil)
    public var table: WasmSize?
    public var start: Int?
    private var types = [WasmSignature([], [.i32]), WasmSignature([.i32, .i32, .i32]), WasmSignature([.i32, .i32])]
    private var functions: [(type: Int, body: WasmCode)] = []
    private var globals: [WasmCode] = []
    private var exports: [WasmCode] = []
    private var elements: [WasmCode] = []
    private var data: [WasmCode] = []

    private static let imports = ["input_size", "input_read", "finish"]

    public init() {}

    /// The index that the next function gets.
    public var nextFunction: Int { Self.imports.count + functions.count }

    /// A new index each time, also for a type that is there.
    public mutating func add(type: WasmSignature) -> Int {
        types.append(type)
        return types.count - 1
    }

    public mutating func index(of type: WasmSignature) -> Int { types.firstIndex(of: type) ?? add(type: type) }

    @discardableResult
    public mutating func add(
        function code: WasmCode, _ type: WasmSignature = WasmSignature(), locals: [(Int, WasmType)] = [],
        as name: String? = nil
    ) -> Int {
        if let name { exports.append([.sized(Bytes(name.utf8)), 0, .number(nextFunction)]) }
        let body: WasmCode = [.list(locals.map { [.number($0), .byte($1.rawValue)] }), code, .end]
        functions.append((index(of: type), .sized(body.bytes)))
        return nextFunction - 1
    }

    public mutating func add(global type: WasmType, bits: UInt64, isMutable: Bool = true) {
        globals.append([.byte(type.rawValue), isMutable ? 1 : 0, .constant(type, bits: bits), .end])
    }

    /// Without a target a segment waits for the program to copy it.
    public mutating func add(data bytes: Bytes, at target: Int? = nil) {
        data.append([target.map { [0, .i32($0), .end] } ?? 1, .sized(bytes)])
    }

    /// Nil is the null reference, which takes the form with expressions.
    public mutating func add(elements entries: [Int?], at target: Int? = nil) {
        if entries.contains(nil) {
            let expressions: [WasmCode] = entries.map { [$0.map { [0xd2, .number($0)] } ?? [0xd0, 0x70], .end] }
            elements.append([target.map { [4, .i32($0), .end] } ?? [5, 0x70], .list(expressions)])
        } else {
            let indices = entries.compactMap { $0.map(WasmCode.number) }
            elements.append([target.map { [0, .i32($0), .end] } ?? [1, 0], .list(indices)])
        }
    }

    /// The module with one more function, which it exports as `run`.
    public func running(_ code: WasmCode, locals: [(Int, WasmType)] = []) -> Bytes {
        var sketch = self
        sketch.add(function: code, locals: locals, as: "run")
        return sketch.bytes
    }

    public var bytes: Bytes {
        func section(_ id: WasmCode, _ content: WasmCode?) -> WasmCode { content.map { [id, .sized($0.bytes)] } ?? [] }
        func name(_ text: String) -> WasmCode { .sized(Bytes(text.utf8)) }
        func list(_ types: [WasmType]) -> WasmCode { .sized(types.map(\.rawValue)) }
        func size(_ size: WasmSize) -> WasmCode {
            size.most.map { [1, .number(size.least), .number($0)] } ?? [0, .number(size.least)]
        }
        let imports: [WasmCode] = Self.imports.enumerated().map { [name("court"), name($1), 0, .number($0)] }
        let types: [WasmCode] = types.map { [0x60, list($0.parameters), list($0.results)] }
        // Other runtimes need it for what the module imports.
        let memoryExport: [WasmCode] = memory == nil ? [] : [[name("memory"), 2, 0]]
        let sections: WasmCode = [
            section(1, .list(types)), section(2, .list(imports)), section(3, .list(functions.map { .number($0.type) })),
            section(4, table.map { [1, 0x70, size($0)] }), section(5, memory.map { [1, size($0)] }),
            section(6, .list(globals)), section(7, .list(exports + memoryExport)),
            section(8, start.map(WasmCode.number)), section(9, .list(elements)), section(12, .number(data.count)),
            section(10, .list(functions.map(\.body))), section(11, .list(data)),
        ]
        return [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0] + sections.bytes
    }
}
