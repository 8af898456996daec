import Primitives
import Testing
import Wasm
import WasmCases

struct `A program of the court` {
    private let plain = ModuleSketch()

    @Test func `reads its input up to the last byte, and does nothing after it has finished`() throws {
        var random = SeededGenerator(seed: 1)
        let input = random.noise(WasmLimits.inputBytes)
        let tail: WasmCode = [.i32(7), .inputSize, .i32(300), .subtract, .i32(300), .inputRead, .i32(7, 300), .finish]
        #expect(try plain.ending(tail, .unreachable, input: input) == RunEnding(output: input.suffix(300)))
    }

    @Test func `hands out no more than the limit, and only of its memory`() throws {
        let most = WasmLimits.outputBytes
        #expect(try plain.ending(.i32(65_536 - most, most), .finish)?.output.count == most)
        #expect(try plain.ending(.i32(0, most + 1), .finish) == RunEnding(.outputTooLong))
        for start in [65_535, -1] { #expect(try plain.ending(.i32(start, 2), .finish) == RunEnding(.outOfBounds)) }
    }

    @Test func `runs its start function first`() throws {
        var sketch = plain
        sketch.add(global: .i32, bits: 1)
        sketch.start = sketch.add(function: [.i32(2), .set(global: 0)])
        #expect(try sketch.value(.get(global: 0)) == RunEnding(number: 2))
    }

    @Test func `exports run without parameters, and imports only what there is`() throws {
        let taking = ModuleSketch { $0.add(function: [], WasmSignature([.i32]), as: "run") }
        for sketch in [plain, taking] { #expect(refusal(of: sketch.bytes)?.contains("no function run") == true) }
        let foreign = plain.running([]).replacing(Bytes("finish".utf8), with: Bytes("random".utf8))
        #expect(refusal(of: foreign)?.contains("imports court.random") == true)
    }

    @Test(arguments: [0x06, 0x12, 0xd0, 0xfd, 0xfe] as [UInt8])
    func `has no exceptions, tail calls, references, vectors or threads`(opcode: UInt8) {
        #expect(refusal(of: plain.running([.byte(opcode), 0]))?.contains("no opcode") == true)
    }

    @Test func `grows its memory to the limit and no further`() throws {
        #expect(try plain.value(.i32(WasmLimits.pages), .memoryGrow) == RunEnding(number: -1))
        let found = try plain.value(.i32(WasmLimits.pages - 1), .memoryGrow, .drop, .memorySize)
        #expect(found == RunEnding(number: WasmLimits.pages))
    }

    @Test(arguments: [0, 50_000])
    func `traps where calls never end, with small frames or large`(locals: Int) throws {
        let sketch = ModuleSketch { $0.add(function: .call($0.nextFunction), locals: [(locals, .i64)]) }
        #expect(try sketch.ending(.call(sketch.nextFunction - 1)) == RunEnding(.stackExhausted))
    }

    @Test func `is taken at each limit, and refused one above it`() throws {
        let own = try WasmProgram(module: ModuleSketch { $0.add(function: []) }.running([])).lowered.count / 12
        let cases: [(Int, (inout ModuleSketch, Int) -> Void)] = [
            (WasmLimits.pages, { $0.memory = WasmSize(least: $1, most: nil) }),
            (WasmLimits.tableEntries, { $0.table = WasmSize(least: $1, most: nil) }),
            (WasmLimits.globals, { for _ in 0..<$1 { $0.add(global: .i32, bits: 0, isMutable: false) } }),
            (WasmLimits.arity, { _ = $0.add(type: WasmSignature(Array(repeating: .i32, count: $1))) }),
            (WasmLimits.frameSlots, { $0.add(function: [.get(0), .drop], locals: [($1 - 2, .i32)]) }),
            (WasmLimits.instructions, { $0.add(function: WasmCode.unreachable.times($1 - own)) }),
        ]
        for (limit, fill) in cases {
            #expect(refusal(of: ModuleSketch { fill(&$0, limit) }.running([])) == nil)
            #expect(
                refusal(of: ModuleSketch { fill(&$0, limit + 1) }.running([]))?.contains("at most \(limit) ") == true)
        }
    }

    @Test func `is refused where a few bytes make much to check`() {
        let many = [WasmType](repeating: .i32, count: WasmLimits.arity)
        var sketch = plain
        let call = WasmCode.call(sketch.add(function: .unreachable, WasmSignature(many, many)))
        #expect(refusal(of: sketch.running([.unreachable, call.times(10), .unreachable])) == nil)
        #expect(
            refusal(of: sketch.running([.unreachable, call.times(1000), .unreachable]))?.contains("to check") == true)
    }
}
