import Primitives
import Wasm
import WasmCases

/// Modules that repeat whatever makes the most work of the fewest bytes, each in several sizes.
enum SlowModules {
    static var all: [PaidWork] {
        [100, 8_000, 16_000, 100_000].flatMap { count in
            bodies(count).map { name, code in
                var sketch = ModuleSketch()
                sketch.table = WasmSize(least: 1, most: nil)
                sketch.add(function: .unreachable, WasmSignature(many, many))
                return PaidWork(name, module: sketch.running(code, locals: [(2, .i32)]))
            }
                + entries.map { name, add in
                    var sketch = ModuleSketch()
                    for _ in 0..<count { add(&sketch) }
                    return PaidWork(name, module: sketch.running([]))
                }
        }
    }

    private static let many = [WasmType](repeating: .i32, count: WasmLimits.arity)

    /// Type 3 and function 3 take and leave `many`.
    private static func bodies(_ count: Int) -> [(String, WasmCode)] {
        func again(_ code: WasmCode...) -> WasmCode { WasmCode(joining: code).times(count) }
        let (wide, i32): (WasmCode, WasmCode) = ([.unreachable, .block, 3], 0x7f)
        return [
            ("arithmetic", [.get(0), again(.isZero), .drop]), ("returns", again(.leave)),
            ("selects", [.unreachable, again(.select), .drop]), ("operands", [again(.get(0)), .unreachable]),
            ("locals under operands", [WasmCode.get(1).times(9), again(.tee(0)), .unreachable]),
            ("blocks", [WasmCode.get(1).times(9), again(.block, .plain), again(.end), .unreachable]),
            ("blocks with a result", [again(.block, i32), .get(0), again(.end), .drop]),
            ("branches with a value", [.block, i32, .get(0), again(.branch(0)), .end, .drop]),
            ("tables with a value", [.block, i32, .unreachable, again(.branchByTable([0])), .end, .drop]),
            ("a table", [again(.block, i32), .i32(0, 0), .branchByTable(Array(0..<count)), again(.end), .drop]),
            ("copies", [.unreachable, again(.memoryCopy)]), ("wide calls", [wide, again(.call(3))]),
            ("wide blocks", [wide, again(.block, 3)]), ("wide branches", [wide, again(.branch(0))]),
            ("wide calls behind blocks", [again(.block, i32), wide, WasmCode.call(3).times(count / 20)]),
        ]
    }

    private static var entries: [(String, (inout ModuleSketch) -> Void)] {
        [
            ("functions", { $0.add(function: []) }), ("locals", { $0.add(function: [], locals: [(1_300, .i32)]) }),
            ("wide functions", { $0.add(function: .unreachable, WasmSignature([], many)) }),
            ("types", { _ = $0.add(type: WasmSignature([.i32], [.i32])) }),
            ("exports", { $0.add(function: [], as: String($0.nextFunction, radix: 36)) }),
            ("globals", { $0.add(global: .i32, bits: 0) }), ("segments", { $0.add(data: []) }),
            ("placed segments", { $0.add(data: [], at: 0) }),
            ("elements", { $0.add(elements: Array(repeating: 0, count: 8)) }),
        ]
    }
}
