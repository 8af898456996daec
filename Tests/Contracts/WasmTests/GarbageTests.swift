import Primitives
import Testing
import Wasm
import WasmCases

/// Worth running with `--sanitize address` after a change of the processor or its spaces.
struct `Garbage crashes nobody, and solver and judge agree on it` {
    /// The last slot at which a frame may start.
    private static let frameMax = 131_068

    @Test func `in a module`() throws {
        var (random, taken) = (SeededGenerator(seed: 1), 0)
        for seed in 0..<60 as Range<UInt64> {
            let module = RandomProgram.module(seed: seed)
            for _ in 0..<150 {
                var changed = module
                for _ in 0...random.index(below: 3) {
                    let index = random.index(below: module.count - 400)
                    let other = random.oneOf([
                        [module[index] &+ 1], random.noise(1), [random.oneOf(module)], [0xff, 0xff, 3],
                    ])
                    changed[index..<index + other.count] = other[...]
                }
                guard let program = try? WasmProgram(module: changed) else { continue }
                taken += 1
                let machine = WasmMachine(program)
                for steps in [200, 800] as [UInt64] where machine.ending == nil {
                    try program.expectAgreement(with: machine, on: steps)
                }
            }
        }
        #expect(taken > 500)
    }

    @Test func `in lowered code`() throws {
        var (random, total) = (SeededGenerator(seed: 2), 0 as UInt64)
        for _ in 0..<1000 {
            var code = [ForgedStep(ForgedStep.constant, k: random.index(below: 2)), ForgedStep(ForgedStep.grow, k: 1)]
            code += (0..<8).map { ForgedStep(ForgedStep.constant, a: $0, k: number(&random)) }
            code += (0..<30).map { _ in step(&random) }
            let program = try ForgedStep.program(code, constants: random.noise(random.oneOf([0, 130])))
            let machine = WasmMachine(program, input: [1, 2, 3])
            for steps in [11, 1, 2, 4, 8, 100] as [UInt64] where machine.ending == nil {
                try program.expectAgreement(with: machine, on: steps)
                if steps == 1, machine.ending == nil { #expect(try #require(machine.witness(ofNext: 1)).count <= 4096) }
            }
            total += machine.steps
        }
        #expect(total > 20_000)
    }

    /// No solver's machine can be put into such a state, so two judges are asked, one of whom sees more of it.
    @Test func `in a state`() throws {
        var (random, replayed) = (SeededGenerator(seed: 3), 0)
        for _ in 0..<2000 {
            let program = try ForgedStep.program((0..<8).map { _ in step(&random) }, constants: [1, 2, 3])
            var state = ForgedState()
            state.pc = random.oneOf([0, 1, 2, 9, 0xffff_ffff])
            state.frame = random.oneOf([0, 13, Self.frameMax])
            state.pages = random.oneOf([0, 1, WasmLimits.pages])
            for slot in 0..<8 { state.set(slot: slot, to: UInt64(number(&random)) << random.oneOf([0, 0, 32])) }
            let narrow = try WasmReplay(program, witness: state.witness)
            for address in [0, ForgedState.table, ForgedState.globals, ForgedState.memory] {
                state.write([0], at: address)
            }
            let (pre, steps) = (narrow.pre, random.pick(1...6))
            let wide = try? WasmReplay(program, witness: state.witness).run(steps, from: pre)
            guard let found = try? narrow.run(steps, from: pre) else { continue }
            #expect(found.post == wide?.post)
            replayed += 1
        }
        #expect(replayed > 1000)
    }

    @Test func `unless its registers point beyond the space, which is refused`() throws {
        for (frame, pages) in [(Self.frameMax + 1, 0), (0, WasmLimits.pages + 1)] {
            var state = ForgedState()
            (state.frame, state.pages) = (frame, pages)
            #expect(throws: WitnessFlaw.malformed) { try WasmReplay(ForgedStep.program([]), witness: state.witness) }
        }
    }

    @Test func `up to the last slot of the last frame`() throws {
        let calls = [65_535, Self.frameMax - 65_535].enumerated().map { ForgedStep(ForgedStep.call, a: $1, k: $0 + 1) }
        for operation in 0..<ForgedStep.firstNumeric + 2 {
            let program = try ForgedStep.program(
                calls + [ForgedStep(operation, a: 65_535, b: 65_535, c: 65_535, k: -1)])
            try program.expectAgreement(with: WasmMachine(program), on: 3)
        }
    }

    private func number(_ random: inout SeededGenerator) -> Int {
        let edge = random.oneOf([0, 0, 0, 128, 1 << 16, ForgedState.stack, ForgedState.memory, 1 << 28, 1 << 32])
        return (edge + random.index(below: 20) - (edge == 0 ? 0 : 10)) & 0xffff_ffff
    }

    private func step(_ random: inout SeededGenerator) -> ForgedStep {
        func slot() -> Int { random.chance(2) ? random.oneOf([15, 300, 65_535]) : random.index(below: 8) }
        return ForgedStep(
            random.index(below: random.oneOf([ForgedStep.firstNumeric, ForgedStep.operations + 2])),
            mask: random.oneOf([0, 0xff, 0x55]), a: slot(), b: slot(), c: slot(),
            k: random.chance(70) ? random.index(below: 40) : number(&random))
    }
}
