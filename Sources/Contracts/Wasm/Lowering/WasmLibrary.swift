public import Primitives

/// A module, lowered, with its exports: for callers that want more of it than one run.
public struct WasmLibrary: Sendable {
    /// An exported function.
    public struct Function: Sendable {
        public let signature: WasmSignature
        let entry: Int
    }

    public let program: WasmProgram
    private let module: WasmModule
    private let entries: [Int]

    /// - Parameter main: The export that the program calls once it has set itself up.
    public init(module bytes: Bytes, host: WasmHost, running main: String? = nil) throws(WasmError) {
        let module = try WasmModule(bytes, host: host)
        var lowering = Lowering(module, effort: WasmLimits.effort(forBytes: bytes.count))
        try lowering.writer.prologue(of: module)
        for function in [module.start, try module.main(main)].compactMap(\.self) {
            lowering.writer.emit(WasmInstruction(.call, k: function))
        }
        lowering.writer.emit(WasmInstruction(.stop))
        var entries: [Int] = []
        for function in module.functions.indices {
            entries.append(lowering.writer.label())
            try lowering.lower(function: function)
        }
        // A function that is called from outside comes back here.
        lowering.writer.emit(WasmInstruction(.stop))
        lowering.writer.emit(WasmInstruction(.unreachable))
        try lowering.writer.checkSize()
        lowering.writer.link(entries)
        program = WasmProgram(code: lowering.writer.code, constants: module.constants(with: entries))
        (self.module, self.entries) = (module, entries)
    }

    public func function(_ name: Bytes) -> Function? {
        guard case (.function, let index)? = module.exports[name] else { return nil }
        return Function(signature: module.signature(of: index), entry: entries[index])
    }

    /// The bits of an exported global in a machine that runs `program`.
    public func global(_ name: Bytes, in machine: WasmMachine) -> UInt64? {
        guard case (.global, let index)? = module.exports[name] else { return nil }
        return module.globals[index].isMutable ? machine.global(index) : module.globals[index].bits
    }
}

extension WasmModule {
    fileprivate func main(_ name: String?) throws(WasmError) -> Int? {
        guard let name else { return nil }
        guard case (.function, let index)? = exports[Bytes(name.utf8)], signature(of: index) == WasmSignature() else {
            throw .unlinkable("the module exports no function \(name) without parameters and results")
        }
        return index
    }

    /// An entry of the table is a place in the code and a type; zero where it is null.
    fileprivate func constants(with entries: [Int]) -> Bytes {
        var table = Bytes()
        for reference in references {
            table.append(littleEndian: reference.map { typeIDs[functions[$0]] << 32 | entries[$0] } ?? 0)
        }
        return table + constants.dropFirst(table.count)
    }
}

extension CodeWriter {
    /// Instantiation (WebAssembly Core 2.0, 4.5.4) as code, so that it is judged like the rest of a run.
    fileprivate mutating func prologue(of module: WasmModule) throws(WasmError) {
        emit(WasmInstruction(a: 0, bits: UInt64(module.memory?.least ?? 0)))
        emit(WasmInstruction(.memoryGrow, k: module.pagesMax))
        for (index, global) in module.globals.enumerated() where global.isMutable {
            set(global: index, to: global.bits, through: 0)
        }
        for (index, segment) in module.elements.enumerated() {
            try place(segment, in: module.tableRegion, length: module.lengthGlobal(ofElements: index))
        }
        for (index, segment) in module.data.enumerated() {
            try place(segment, in: .memory, length: module.lengthGlobal(ofData: index))
        }
    }

    private mutating func place(_ segment: WasmModule.Segment, in region: Region, length: Int) throws(WasmError) {
        set(global: length, to: UInt64(segment.count), through: 2)
        guard let target = segment.target else { return }
        emit(WasmInstruction(a: 0, bits: target))
        emit(WasmInstruction(a: 1, bits: 0))
        transfer(to: region, from: .segment(start: segment.start, length: length), at: 0)
        set(global: length, to: 0, through: 0)
        try checkSize()
    }
}
