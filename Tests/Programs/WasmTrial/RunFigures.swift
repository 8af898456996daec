import Primitives
import Wasm
import WasmCases

/// What one run costs its solver, and a stretch of it the judge.
struct RunFigures {
    private let lowered: Bytes
    private let program: WasmProgram
    private let input: Bytes

    private static let strides: [UInt64] = [1 << 14, 1 << 16]

    init(module: Bytes, input: Bytes) throws {
        program = try WasmProgram(module: module)
        (lowered, self.input) = (program.lowered, input)
    }

    /// The first line is for bench.py: steps, output, and nanoseconds without roots and with each stride.
    func show() throws {
        var times = [Double](repeating: .infinity, count: 1 + Self.strides.count)
        for _ in 0..<30 {
            times = zip(times, [.max] + Self.strides).map { best, stride in
                min(best, nanoseconds(bestOf: 1) { recorded(every: stride) })
            }
        }
        let whole = recorded(every: .max)
        print(whole.steps, whole.ending?.output.hex ?? "", times.map { "\($0)" }.joined(separator: " "))
        print("lowered: \(lowered.count) bytes. Replays, with reading these; the median and the most:")
        for stride in Self.strides { try replay(stride, every: stride) }
        try replay(1, every: 997)
        let longest = try ForgedStep.program((1..<WasmLimits.instructions).map { ForgedStep($0 % 256) }).lowered
        let reading = try nanoseconds(bestOf: 20) { try WasmProgram(lowered: longest) }
        print("  reading the longest program, of \(longest.count) bytes: \(Int(reading / 1000)) µs")
    }

    private func recorded(every stride: UInt64) -> WasmMachine {
        let machine = WasmMachine(program, input: input)
        while machine.ending == nil {
            machine.run(stride)
            _ = machine.root()
        }
        return machine
    }

    private func replay(_ steps: UInt64, every stride: UInt64) throws {
        let machine = WasmMachine(program, input: input)
        var rows: [[Int]] = []
        while machine.ending == nil {
            guard let witness = machine.witness(ofNext: steps) else { throw WitnessFlaw.incomplete }
            let pre = machine.root()
            let time = try nanoseconds(bestOf: 5) {
                try WasmReplay(WasmProgram(lowered: lowered), witness: witness).run(steps, from: pre)
            }
            let gas =
                try Gas(witness.count) * WasmReplay.gasPerByte + WasmReplay(program, witness: witness).gas(steps: steps)
            rows.append([witness.count, Int(gas), Int(time / 1000)])
            machine.run(stride)
        }
        let figures = ["bytes", "gas", "µs"].enumerated().map { column, unit in
            let sorted = rows.map { $0[column] }.sorted()
            return "\(sorted[sorted.count / 2]) and \(sorted[sorted.count - 1]) \(unit)"
        }
        print("  \(rows.count) segments of \(steps):", figures.joined(separator: ", "))
    }
}
