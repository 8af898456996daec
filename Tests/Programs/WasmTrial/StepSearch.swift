import Primitives
import Wasm
import WasmCases

/// Looks for the slowest steps. It writes lowered code and states itself, which reaches more than modules do.
struct StepSearch {
    private struct Choice {
        var operation: Int
        var operands: [UInt64]
        /// The result is the next one's operand, so the processor cannot overlap them.
        var isChained: Bool = false

        var name: String {
            let index = operation - ForgedStep.firstNumeric
            return index < 0 ? "operation \(operation)" : NumericOpcode.all[index].code.bytes.hex
        }
    }

    private var choices: [Choice]
    /// Of the code, in which the choices come in a random order. A long one is more than the processor can learn.
    private var length: Int = 32
    /// Of all operands, of which each instruction takes any. Many are more than the nearest cache holds.
    private var copies: Int = 1

    /// Small and huge integers, an address across two leaves; for both floats a denormal, about 1, −1.5; NaN.
    private static let operands: [UInt64] = [
        0, 3, 125, 0x0055_5555, 0x3f80_0001, 0xbfc0_0000, 0x3ff0_0000_0000_0001, 0xbff8 << 48, .max,
    ]
    private static let climbs = 150

    /// Every operation with all pairs of operands; then mixtures, changed at random as long as they get slower.
    static func slowest() throws -> [PaidWork] {
        let ranked = try (0..<ForgedStep.operations).map(worstOperands).sorted { $0.time > $1.time }.map(\.choice)
        var random = SeededGenerator(seed: 1)
        var best = StepSearch(choices: Array(ranked.prefix(4)), length: WasmLimits.instructions - 2)
        var bestWork = try best.work()
        for _ in 0..<climbs {
            let other = best.changed(&random, ranked)
            let work = try other.work()
            if work.nanosecondsPerGas(bestOf: 2) > bestWork.nanosecondsPerGas(bestOf: 2) {
                (best, bestWork) = (other, work)
            }
        }
        best.copies = WasmLimits.frameSlots / 8 / best.choices.count
        return try [bestWork, best.work(steps: 1 << 21)] + ranked.prefix(3).map { try StepSearch(choices: [$0]).work() }
    }

    private static func worstOperands(of operation: Int) throws -> (choice: Choice, time: Double) {
        var worst = (choice: Choice(operation: operation, operands: []), time: 0.0)
        for pair in operands.flatMap({ first in operands.map { [first, $0] } }) {
            let choice = Choice(operation: operation, operands: pair)
            let work = try StepSearch(choices: [choice]).work(steps: 4_000)
            guard work.nanosecondsPerGas(bestOf: 1) > worst.time else { continue }
            let time = work.nanosecondsPerGas(bestOf: 3)
            if time > worst.time { worst = (choice, time) }
        }
        return worst
    }

    private func changed(_ random: inout SeededGenerator, _ ranked: [Choice]) -> StepSearch {
        var other = self
        let index = random.index(below: choices.count)
        switch random.index(below: 5) {
        case 0 where choices.count > 1: other.choices.remove(at: index)
        case 1: other.choices[index].isChained.toggle()
        case 2: other.choices[index].operands[random.index(below: 2)] = random.edge(of: random.oneOf([.f32, .f64]))
        default: other.choices.append(ranked[random.index(below: random.oneOf([8, 8, ranked.count]))])
        }
        return other
    }

    private func work(steps: UInt64 = 1 << 16) throws -> PaidWork {
        var (state, random) = (ForgedState(), SeededGenerator(seed: 2))
        for address in [ForgedState.table, ForgedState.globals, ForgedState.memory, ForgedState.memory + 128] {
            state.write([0], at: address)
        }
        for (index, choice) in repeatElement(choices, count: copies).joined().enumerated() {
            state.set(slot: 8 * index, to: choice.operands[0], choice.operands[1])
        }
        let code = (0..<length).map { place in
            let index = random.index(below: choices.count)
            let (operation, slot) = (
                choices[index].operation, 8 * (index + choices.count * random.index(below: copies))
            )
            let isCall = operation == ForgedStep.call || operation == ForgedStep.call + 1
            let k =
                switch operation {
                case ForgedStep.jump...ForgedStep.jumpUnless, ForgedStep.call: place + 1
                case ForgedStep.clear: 4
                default: 0
                }
            return ForgedStep(
                operation, a: isCall ? 0 : slot + (choices[index].isChained ? 0 : 2), b: slot, c: slot + 1, k: k)
        }
        let names = Set(choices.map(\.name)).sorted().joined(separator: " ") + (copies > 1 ? ", all over a frame" : "")
        let operands = choices[0].operands.map { "0x" + String($0, radix: 16) }.joined(separator: " and ")
        return try PaidWork(
            choices.count > 1 ? "a mixture of \(names)" : "\(names) on \(operands)", code, state, steps: steps)
    }
}
