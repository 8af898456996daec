import Primitives
import Wasm
import WasmCases

extension RunEnding {
    init(_ trap: WasmTrap) { self.init(status: trap.rawValue) }

    /// What `ModuleSketch.value` gives.
    init(number: Int) { self.init(output: WasmCode.fixed(UInt64(truncatingIfNeeded: number), bytes: 8).bytes) }
}

extension WasmProgram {
    func machine(after steps: UInt64 = 1 << 22, input: Bytes = []) -> WasmMachine {
        let machine = WasmMachine(self, input: input)
        machine.run(steps)
        return machine
    }

    static func random(_ seed: UInt64) throws -> WasmProgram {
        try WasmProgram(module: RandomProgram.module(seed: seed))
    }
}

extension ModuleSketch {
    init(_ change: (inout ModuleSketch) -> Void) {
        self.init()
        change(&self)
    }

    /// `run` has two locals of 32 bits.
    func ending(_ code: WasmCode..., input: Bytes = []) throws -> RunEnding? {
        try WasmProgram(module: running(WasmCode(joining: code), locals: [(2, .i32)])).machine(input: input).ending
    }

    /// Finishes with the integer that `code` leaves, extended by its sign.
    func value(_ code: WasmCode..., of type: WasmType = .i32) throws -> RunEnding? {
        try ending(.i32(0), WasmCode(joining: code), type == .i32 ? 0xac : [], .store64, .i32(0, 8), .finish)
    }
}

/// Nil where the module is taken.
func refusal(of module: Bytes) -> String? {
    do { _ = try WasmProgram(module: module) } catch { return error.description }
    return nil
}
