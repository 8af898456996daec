import Primitives
import Testing
import Wasm
import WasmCases

struct `Instructions that came after version 1` {
    private let plain = ModuleSketch()

    @Test(arguments: [(0xc0, 8), (0xc1, 16), (0xc2, 8), (0xc3, 16), (0xc4, 32)] as [(UInt8, Int)])
    func `extend the sign of the low bits, whatever stands above them`(opcode: UInt8, bits: Int) throws {
        let (type, sign): (WasmType, Int) = (opcode < 0xc2 ? .i32 : .i64, 1 << (bits - 1))
        for (low, expected) in [(sign - 1, sign - 1), (sign, -sign), (2 * sign - 1, -1)] {
            let operand = WasmCode.constant(type, bits: UInt64(5 << bits | low))
            #expect(try plain.value(operand, .byte(opcode), of: type) == RunEnding(number: expected))
        }
    }

    @Test(arguments: NumericOpcode.all.suffix(8))
    func `cut floats to the nearest integer that there is, and NaN to zero`(opcode: NumericOpcode) throws {
        let (type, isSigned) = (opcode.operands[0], opcode.number % 2 == 0)
        let sign = opcode.result == .i32 ? Int(Int32.min) : Int.min
        let (least, most) = isSigned ? (sign, ~sign) : (0, -1)
        let cases: [(Double, Int)] = [
            (.nan, 0), (.infinity, most), (-.infinity, least), (1e30, most), (7.9, 7), (-0.9, 0),
            (-7.9, isSigned ? -7 : 0), (-Double(sign), isSigned ? most : sign), (-2 * Double(sign), most),
        ]
        for (operand, expected) in cases {
            let found = try plain.value(.constant(type, bits: type.bits(of: operand)), opcode.code, of: opcode.result)
            #expect(found == RunEnding(number: expected), "\(operand)")
        }
    }

    @Test func `return several values in their order, also more than were taken`() throws {
        var sketch = plain
        let turn = sketch.add(function: [.get(1), .get(0), .i32(1)], WasmSignature([.i32, .i32], [.i32, .i32, .i32]))
        #expect(try sketch.value(.i32(10, 100), .call(turn), .subtract, .subtract) == RunEnding(number: 91))
    }

    @Test func `carry several values into blocks, around loops and out of both`() throws {
        var sketch = plain
        let pair = WasmCode.number(sketch.add(type: WasmSignature([.i32, .i32], [.i32, .i32])))
        let sum: WasmCode = [
            .loop, pair, .tee(0), .add, .get(0), .i32(1), .subtract, .tee(0), .get(0), .branchIf(0), .end,
        ]
        #expect(try sketch.value(.i32(0, 10), sum, .drop) == RunEnding(number: 55))
        for (condition, expected) in [(0, 90), (1, 9)] {
            let found = try sketch.value(.i32(100, 10, condition), .when, pair, .i32(1), .branch(0), .end, .subtract)
            #expect(found == RunEnding(number: expected))
        }
    }

    @Test func `copy, fill and paste as an array does, however the stretches overlap`() throws {
        var random = SeededGenerator(seed: 1)
        let segment = random.noise(1024)
        let sketch = ModuleSketch { $0.add(data: segment) }
        var (model, code): (Bytes, WasmCode) = (segment, [.i32(0, 0, 1024), .memoryInit(0)])
        for _ in 0..<100 {
            let (target, source, count) = (random.index(below: 500), random.index(below: 500), random.index(below: 500))
            let (instruction, origin): (WasmCode, Bytes) = random.oneOf([
                (.memoryCopy, model), (.memoryInit(0), segment),
                (.memoryFill, Bytes(repeating: UInt8(source % 256), count: 1024)),
            ])
            model[target..<target + count] = origin[source..<source + count]
            code = [code, .i32(target, source, count), instruction]
            #expect(try sketch.ending(code, .i32(0, 1024), .finish) == RunEnding(output: model))
        }
    }

    @Test func `reach the end of memory, table, segment and input, and not one further`() throws {
        var sketch = plain
        sketch.table = WasmSize(least: 9, most: nil)
        sketch.add(data: [1, 2, 3])
        sketch.add(elements: [0, 0, nil, 0])
        let cases: [(WasmCode, ends: [Int])] = [
            (.memoryCopy, [65_536, 65_536]), (.memoryFill, [65_536]), (.memoryInit(0), [65_536, 3]),
            (.tableCopy, [9, 9]), (.tableInit(0), [9, 4]), (.inputRead, [65_536, 5]),
        ]
        for (instruction, ends) in cases {
            for (side, end) in ends.enumerated() {
                for (start, count) in [
                    (end - 2, 2), (end, 0), (end - 1, 2), (end + 1, 0), (0xffff_ffff, 2), (1 << 29, 1),
                ] {
                    let operands: WasmCode = side == 0 ? .i32(start, 0, count) : .i32(0, start, count)
                    let found = try sketch.ending(operands, instruction, input: [1, 2, 3, 4, 5])
                    #expect(found == (start + count == end ? RunEnding() : RunEnding(.outOfBounds)))
                }
            }
        }
    }

    @Test func `find a segment empty once it is dropped or placed`() throws {
        var sketch = plain
        sketch.table = WasmSize(least: 1, most: nil)
        for target in [nil, 0] {
            sketch.add(data: [1], at: target)
            sketch.add(elements: [0], at: target)
        }
        let cases: [WasmCode] = [
            [.dataDrop(0), .memoryInit(0)], [.elementsDrop(0), .tableInit(0)], .memoryInit(1), .tableInit(1),
        ]
        for code in cases {
            #expect(try sketch.ending(.i32(0, 0, 0), code) == RunEnding())
            #expect(try sketch.ending(.i32(0, 0, 1), code) == RunEnding(.outOfBounds))
        }
        #expect(try sketch.ending(.i32(0, 0, 1), .dataDrop(0), .tableInit(0)) == RunEnding())
    }

    @Test func `call what was copied into the table, by an index padded as clang does`() throws {
        var sketch = plain
        sketch.table = WasmSize(least: 5, most: nil)
        let (seven, eight) = (sketch.nextFunction, sketch.nextFunction + 1)
        for number in [7, 8] { sketch.add(function: .i32(number), WasmSignature([], [.i32])) }
        sketch.add(elements: [nil, seven, eight, nil, 2])
        let found = try (0..<6).map {
            try sketch.value(
                .i32(0, 1, 4), .tableInit(0), .i32(1, 0, 4), .tableCopy, .i32($0), 0x11, 0, 0x80, 0x80, 0x80, 0x80, 0)
        }
        let traps: [WasmTrap] = [.noFunction, .wrongFunctionType, .noFunction]
        #expect(found == [7, 7, 8].map { RunEnding(number: $0) } + traps.map { RunEnding($0) })
    }
}

struct `Lowered code` {
    @Test(arguments: [1, 8, 9, 20])
    func `keeps the value that a local had when it was read`(reads: Int) throws {
        let change: WasmCode = [.get(0), .i32(1), .add, .set(0)]
        for between in [change, [.i32(0), .when, .plain, change, .end], [.block, .plain, change, .end]] as [WasmCode] {
            let (operands, sums) = (WasmCode.get(0).times(reads), WasmCode.add.times(reads - 1))
            #expect(try ModuleSketch().value(.i32(5), .set(0), operands, between, sums) == RunEnding(number: 5 * reads))
        }
    }

    @Test func `of random programs has every operation, and most of them finish`() throws {
        var (operations, finished) = (Set<UInt8>(), 0)
        for seed in 0..<200 as Range<UInt64> {
            let program = try WasmProgram.random(seed)
            let bytes = program.lowered
            operations.formUnion((0..<Int(bytes[0]) + 256 * Int(bytes[1])).map { bytes[4 + 12 * $0] })
            if try #require(program.machine().ending).status == 0 { finished += 1 }
        }
        #expect(operations.count == ForgedStep.operations)
        #expect((160..<200).contains(finished))
    }

    @Test func `reads back as it was written, and not without its end`() throws {
        let bytes = try WasmProgram(module: ModuleSketch().running([])).lowered
        #expect(try WasmProgram(lowered: bytes + [7]).lowered == bytes + [7])
        for broken in bytes.indices.map({ Bytes(bytes[..<$0]) }) + [[bytes[0] - 1] + bytes[1...], [0, 0, 0, 0]] {
            #expect(throws: WasmError.self) { try WasmProgram(lowered: broken) }
        }
    }
}
