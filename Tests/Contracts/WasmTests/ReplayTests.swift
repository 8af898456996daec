import Crypto
import Primitives
import Testing
import Wasm
import WasmCases

extension WasmProgram {
    /// Takes the next steps on `machine` and before a judge, who must come to the same.
    func expectAgreement(with machine: WasmMachine, on steps: UInt64) throws {
        let (pre, before) = (machine.root(), machine.steps)
        let witness = try #require(machine.witness(ofNext: steps))
        let replayed = try WasmReplay(self, witness: witness).run(steps, from: pre)
        machine.run(steps)
        #expect(replayed == (machine.root(), machine.steps - before))
    }
}

struct `A run of a program` {
    @Test(arguments: 0..<100 as Range<UInt64>)
    func `is replayed from witnesses, in stretches of any length`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let program = try WasmProgram.random(seed)
        let machine = WasmMachine(program, input: random.noise(200))
        while machine.ending == nil {
            try program.expectAgreement(with: machine, on: random.pick(0...random.oneOf([1, 3, 30, 600])))
        }
    }

    @Test(arguments: 100..<140 as Range<UInt64>)
    func `comes to the same states in pieces as in one`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let program = try WasmProgram.random(seed)
        let machine = WasmMachine(program)
        while machine.ending == nil {
            machine.run(random.pick(0...60))
            let root = machine.root()
            if random.chance(10) { #expect(root == program.machine(after: machine.steps).root()) }
        }
        let whole = program.machine()
        #expect((machine.steps, machine.ending) == (whole.steps, whole.ending))
    }

    @Test(arguments: [0, 1, 127, 128, 129, 1000, WasmLimits.inputBytes])
    func `starts at a state that its input alone gives`(count: Int) throws {
        var random = SeededGenerator(seed: 1)
        let input = random.noise(count)
        #expect(try WasmMachine(.random(UInt64(count)), input: input).root() == WasmMachine.start(on: input))
        #expect(WasmMachine.start(on: input.dropLast()) != WasmMachine.start(on: input.dropLast() + [0]))
    }

    @Test func `stays as it has ended`() throws {
        let machine = try WasmProgram.random(1).machine()
        let (ending, steps) = (try #require(machine.ending), machine.steps)
        machine.run(10)
        #expect((machine.root(), machine.steps) == (ending.root, steps))
        #expect(machine.witness(ofNext: 1).flatMap(RunEnding.init(witness:)) == ending)
    }

    /// Claims on chain rest on lowering, steps and hashes alike: where this fails and the programs are the same,
    /// the machine needs another number.
    @Test func `has the same states for ever`() throws {
        let roots = try (0..<20).flatMap {
            try WasmProgram.random($0).machine(after: 500, input: [1, 2, 3]).root().bytes
        }
        #expect(keccak256(roots).hex == "0x2de0c17793294fe3a63bc4a414a38e2e6383d12474be5a6ec5bd8dac29c9ef0a")
    }
}

struct `A witness of steps` {
    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `is refused or shows the same, whichever byte is changed`(seed: UInt64) throws {
        let program = try WasmProgram.random(seed)
        let machine = program.machine(after: program.machine().steps / 2)
        let (pre, witness) = (machine.root(), try #require(machine.witness(ofNext: 20)))
        machine.run(20)
        func post(_ bytes: Bytes) -> Hash32? { try? WasmReplay(program, witness: bytes).run(20, from: pre).post }
        let right = machine.root()
        #expect(post(witness) == right && post(witness + [0]) == nil)
        for index in witness.indices {
            #expect(post(Bytes(witness[..<index])) == nil)
            let byte = witness[index]
            for other in [[], [byte ^ 1], [byte ^ 2], [byte ^ 0x80], [0, byte], [2, 0, 0]] as [Bytes] {
                var changed = witness
                changed[index...index] = other[...]
                #expect(post(changed) ?? right == right)
            }
        }
    }

    @Test func `of fewer steps is incomplete, unless it is the same`() throws {
        var refused = 0
        for seed in 0..<60 as Range<UInt64> {
            let program = try WasmProgram.random(seed)
            let machine = program.machine(after: program.machine().steps / 2)
            let short = try #require(machine.witness(ofNext: seed % 20))
            guard short != machine.witness(ofNext: 20) else { continue }
            #expect(throws: WitnessFlaw.incomplete) {
                try WasmReplay(program, witness: short).run(20, from: machine.root())
            }
            refused += 1
        }
        #expect(refused > 20)
    }

    @Test func `cannot pass a leaf for a branch, nor a branch for a leaf`() throws {
        let (program, hash) = (try ForgedStep.program([]), Bytes(repeating: 7, count: 32))
        func state(_ node: Bytes, depth: Int) -> Hash32? {
            let tree = Bytes(repeating: 2, count: depth) + node + Bytes(repeating: 0, count: depth)
            return try? WasmReplay(program, witness: ForgedState().witness.dropLast() + tree).pre
        }
        let (leaf, branch): (Bytes, Bytes) = ([2, 64] + hash + hash, [[2, 1], hash, [1], hash].flatMap(\.self))
        let closed: Bytes = [1] + keccak256(hash + hash).bytes
        #expect(state(branch, depth: 21) != nil && state(branch, depth: 21) == state(closed, depth: 21))
        #expect(state(leaf, depth: 22) != nil && state(leaf, depth: 22) != state(closed, depth: 22))
        #expect(state(leaf, depth: 21) == nil && state(branch, depth: 22) == nil)
    }

    /// The worst: no zeros anywhere, and all that a step touches lies across the widest gaps of the tree.
    @Test func `has at most 4 KB for one step`() throws {
        let (middle, far) = (1 << 28, 1 << 27)
        let address = UInt64(middle - ForgedState.memory)
        let cases: [(ForgedStep, slots: [(Int, UInt64)], bytes: [Range<Int>])] = [
            (ForgedStep(ForgedStep.finish, b: 1), [(0, address - 500), (1, 1024)], [middle - 500..<middle + 524]),
            (ForgedStep(ForgedStep.store64, c: 1), [(0, address - 4), (1, 1)], [middle - 4..<middle + 4]),
            (
                ForgedStep(ForgedStep.move), [(0, UInt64(far)), (1, UInt64(middle)), (2, 9999)],
                [far..<far + 1, middle..<middle + 1]
            ),
            (ForgedStep(ForgedStep.firstNumeric + 1, b: 1, c: 40_000), [(0, 1), (1, 1), (40_000, 1)], []),
        ]
        var sizes: [Int] = []
        for (step, slots, stretches) in cases {
            var state = ForgedState()
            (state.isCrowded, state.frame) = (true, (1 << 16) - 1)
            for (slot, value) in slots { state.set(slot: slot, to: value | 0xff << 56) }
            for stretch in stretches { state.write(stretch.map { _ in 1 }, at: stretch.lowerBound) }
            let replay = try WasmReplay(ForgedStep.program([step]), witness: state.witness)
            #expect(try replay.run(1, from: replay.pre).post != RunEnding(.outOfBounds).root)
            sizes.append(state.witness.count)
        }
        #expect(sizes.max() == 3837)
    }

    @Test func `is not taken with more leaves than its limit`() throws {
        var state = ForgedState()
        for leaf in 1...WasmMachine.witnessLeavesMax { state.write([1], at: 128 * leaf + 127) }
        _ = try WasmReplay(ForgedStep.program([]), witness: state.witness)
        state.write([1], at: 0)
        #expect(throws: WitnessFlaw.malformed) { try WasmReplay(ForgedStep.program([]), witness: state.witness) }
    }

    @Test func `is not made for more leaves than its limit`() throws {
        let sketch = ModuleSketch { $0.memory = WasmSize(least: 16, most: nil) }
        let machine = WasmMachine(try WasmProgram(module: sketch.running([.i32(0, 1, 1 << 20), .memoryFill])))
        let most = UInt64(WasmMachine.witnessLeavesMax)
        #expect(machine.witness(ofNext: most) != nil && machine.witness(ofNext: most + 20) == nil)
    }
}
