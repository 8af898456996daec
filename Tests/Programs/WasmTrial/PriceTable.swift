import Crypto
import Primitives
import Wasm
import WasmCases

/// Something that anybody can have the court do, and what it pays for that.
struct PaidWork {
    let name: String
    let gas: Gas
    let work: () -> Any?

    func nanosecondsPerGas(bestOf tries: Int) -> Double { nanoseconds(bestOf: tries, work) / Double(gas) }
}

extension PaidWork {
    init(_ name: String, _ code: [ForgedStep], _ state: ForgedState, steps: UInt64, constants: Bytes = []) throws {
        let program = try ForgedStep.program(code + [ForgedStep(ForgedStep.jump)], constants: constants)
        let witness = state.witness
        let replay = try WasmReplay(program, witness: witness)
        let pre = replay.pre
        self.init(name: name, gas: Gas(witness.count) * WasmReplay.gasPerByte + replay.gas(steps: steps)) {
            try? WasmReplay(program, witness: witness).run(steps, from: pre)
        }
    }

    /// A module that is refused, or deployed already, pays for nothing but lowering.
    init(_ name: String, module: Bytes) {
        self.init(name: "\(name), \(module.count) bytes", gas: WasmProgram.gas(toLower: module)) {
            try? WasmProgram(module: module).lowered
        }
    }
}

/// The slowest work that we know of, beside the slowest that a chain must bear anyway.
enum PriceTable {
    /// - Returns: Whether none of it takes longer for a gas than ECRECOVER.
    static func show() throws -> Bool {
        let digest = keccak256([1] as Bytes)
        let signature = try AccountKey(digest).sign(digest)
        let floor = PaidWork(name: "ECRECOVER", gas: 100 * 3000) {
            (0..<100).map { recoverAddress(signature, digest: keccak256([UInt8($0)] as Bytes)) }
        }
        let groups = [
            ("steps", try StepSearch.slowest() + transfers() + chases()), ("witnesses", try witnesses()),
            ("modules", SlowModules.all),
        ]
        var isCovered = true
        for (title, works) in groups {
            // In turn, so that a busy neighbour slows all of them alike.
            var times = [Double](repeating: .infinity, count: works.count + 1)
            for _ in 0..<7 { times = zip(times, [floor] + works).map { min($0, $1.nanosecondsPerGas(bestOf: 1)) } }
            print("the slowest \(title) in ns a gas, where \(floor.name) takes \(times[0].tenths):")
            for (time, work) in zip(times.dropFirst(), works).sorted(by: { $0.0 > $1.0 }).prefix(8) {
                print("  \(time.tenths)\t\(Int(100 * time / times[0])) %\t\(work.name)")
            }
            isCovered = isCovered && times.max() == times[0]
        }
        if !isCovered { print("the prices do not cover all of these") }
        return isCovered
    }

    private static func transfers() throws -> [PaidWork] {
        var state = ForgedState()
        state.set(slot: 0, to: 0)
        state.write(Bytes(repeating: 1, count: 1 << 14), at: 0)
        let operations = [("move", ForgedStep.move), ("fill", ForgedStep.fill), ("paste", ForgedStep.paste)]
        return try operations.flatMap { name, operation in
            try [1, 63, 128].map { target in
                let operands = [target, 0, 16_000].enumerated().map { ForgedStep(ForgedStep.constant, a: $0, k: $1) }
                return try PaidWork(
                    "\(name) to byte \(target)", operands + [ForgedStep(operation)], state, steps: 1 << 17,
                    constants: Bytes(repeating: 1, count: 1 << 14))
            }
        }
    }

    /// Each load finds the address of the next one, in about as many leaves as a witness may have.
    private static func chases() throws -> [PaidWork] {
        var random = SeededGenerator(seed: 1)
        let count = WasmMachine.witnessLeavesMax - 1
        return try [1 << 15, 1 << 11, 128].map { distance in
            let addresses = random.shuffled((0..<count).map { $0 * distance })
            var state = ForgedState()
            state.set(slot: 0, to: 0)
            for (address, next) in zip(addresses, addresses[1...] + addresses[..<1]) {
                state.write(WasmCode.fixed(UInt64(next), bytes: 4).bytes, at: ForgedState.memory + address)
            }
            let code = Array(repeating: ForgedStep(ForgedStep.load32), count: 100)
            return try PaidWork("loads all over \(count) leaves, \(distance) apart", code, state, steps: 1 << 21)
        }
    }

    private static func witnesses() throws -> [PaidWork] {
        try [(1, 1), (64, 1 << 23), (4_000, 1 << 15), (4_000, 128)].flatMap { count, distance in
            try [false, true].map { isCrowded in
                var state = ForgedState()
                state.isCrowded = isCrowded
                for leaf in 0..<count { state.write([1], at: leaf * distance) }
                return try PaidWork(
                    "\(count) \(isCrowded ? "full" : "short") leaves, \(distance) apart", [], state, steps: 1)
            }
        }
    }
}
