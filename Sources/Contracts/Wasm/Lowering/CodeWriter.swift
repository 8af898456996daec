/// Lowered code as it grows, and the sequences that stand for one instruction of WebAssembly.
struct CodeWriter {
    /// What bulk operations read and write.
    enum Region {
        case memory, input
        case table(entries: Int)
        /// In the constants, with the global that says how much of it is left.
        case segment(start: Int, length: Int)
    }

    private(set) var code: [WasmInstruction] = []
    /// The last instruction has made a value, and nothing jumps behind it.
    private var canRedirect: Bool = false

    @discardableResult
    mutating func emit(_ instruction: WasmInstruction) -> Int {
        code.append(instruction)
        canRedirect = false
        return code.count - 1
    }

    /// For an instruction that writes slot a and no other.
    mutating func emit(value instruction: WasmInstruction) {
        emit(instruction)
        canRedirect = true
    }

    /// Has the last instruction write elsewhere, which saves a copy. False where it is not what has written `slot`.
    mutating func redirect(_ slot: Int, to target: Int) -> Bool {
        guard canRedirect, code[code.count - 1].a == slot else { return false }
        code[code.count - 1].a = UInt16(target)
        canRedirect = false
        return true
    }

    /// The place of the next instruction, for jumps to it.
    mutating func label() -> Int {
        canRedirect = false
        return code.count
    }

    mutating func aim(_ jump: Int, at target: Int) { code[jump].k = UInt32(target) }

    mutating func land(_ jump: Int) { aim(jump, at: label()) }

    /// Calls name functions by their indices until all have their places.
    mutating func link(_ entries: [Int]) {
        for index in code.indices where code[index].operation == .call { aim(index, at: entries[Int(code[index].k)]) }
    }

    func checkSize() throws(WasmError) {
        try WasmError.limit(code.count, to: WasmLimits.instructions, "instructions after lowering")
    }

    mutating func set(global: Int, to bits: UInt64, through slot: Int) {
        emit(WasmInstruction(a: slot, bits: bits))
        emit(WasmInstruction(.globalSet, b: slot, k: global))
    }

    /// Target, source and count stand from `slot` on; the second slot behind them is overwritten. Nothing is written unless
    /// all is in bounds.
    ///
    /// - Parameter source: Nil where its slot holds a byte to fill with.
    mutating func transfer(to target: Region, from source: Region?, at slot: Int) {
        let (count, spare) = (slot + 2, slot + 4)
        let sides = [(slot, target)] + (source.map { [(slot + 1, $0)] } ?? [])
        let starts = sides.map { bound($0.0, count, by: $0.1, through: spare) }
        if case .table = target {
            for index in slot...count { emit(WasmInstruction(.i64Shl, a: index, b: index, constant: 3)) }
        }
        for ((index, _), start) in zip(sides, starts) {
            emit(WasmInstruction(.i64Add, a: index, b: index, constant: start))
        }
        switch source {
        case nil: emit(WasmInstruction(.fill, a: slot))
        case .segment: emit(WasmInstruction(.paste, a: slot))
        case .memory, .input, .table: emit(WasmInstruction(.move, a: slot))
        }
    }

    /// - Returns: Where the region starts.
    private mutating func bound(_ offset: Int, _ count: Int, by region: Region, through spare: Int) -> Int {
        defer { emit(WasmInstruction(.within, a: offset, b: count, slot: spare)) }
        switch region {
        case .memory:
            emit(WasmInstruction(.memorySize, a: spare))
            emit(WasmInstruction(.i64Mul, a: spare, b: spare, constant: SpaceLayout.pageBytes))
            return SpaceLayout.memory
        case .input:
            emit(WasmInstruction(.inputSize, a: spare))
            return SpaceLayout.input
        case .table(let entries):
            emit(WasmInstruction(a: spare, bits: UInt64(entries)))
            return SpaceLayout.table
        case .segment(let start, let length):
            emit(WasmInstruction(.globalGet, a: spare, k: length))
            return start
        }
    }
}

extension WasmModule {
    var tableRegion: CodeWriter.Region { .table(entries: table?.least ?? 0) }
    var pagesMax: Int { min(memory?.most ?? .max, WasmLimits.pages) }
}
