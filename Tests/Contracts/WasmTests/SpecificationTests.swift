import Fixtures
import Foundation
import Primitives
import Testing
import Wasm

@Suite(.enabled(if: Fixtures.arePresent))
struct `The tests of WebAssembly's specification` {
    /// Lines at which we differ on purpose. Each of them runs, and must differ.
    private static let exclusions: [(file: String, lines: [Int], reason: String)] = [
        ("elem", [366, 367, 379, 380, 381], "another module has written to the table"),
        ("linking", [172, 178, 288, 387, 388], "another module has written to the table or the memory"),
        ("func", [493, 497], "several results are valid now"), ("type", [53, 57], "several results are valid now"),
        ("imports", [310, 314, 405, 409], "refused for an unknown import, before its second table or memory is seen"),
    ]

    @Test func `pass, but for linking between modules and what version 2 has changed`() throws {
        let folder = try #require(Fixtures.folder).appending(path: "wasm/mvp").path(percentEncoded: false)
        let files = try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
        var (passed, linking): ([String: Int], [String: Int]) = ([:], [:])
        for file in files {
            let name = String(file.prefix { $0 != "." })
            let script = try JSONDecoder().decode(WastScript.self, from: Fixtures.data("wasm/mvp/" + file))
            var (player, differing) = (WastPlayer(modules: script.modules), [Int]())
            for command in script.commands {
                switch try player.play(command) {
                case true?: passed[command.type, default: 0] += 1
                case false?: differing.append(command.line)
                case nil: linking[name, default: 0] += 1
                }
            }
            #expect(differing == Self.exclusions.filter { $0.file == name }.flatMap(\.lines).sorted(), "\(name)")
        }
        #expect(files.count == 73)
        // A program is one module: these offer one to others, import from such a one, or call one that does.
        #expect(linking == ["elem": 3, "imports": 57, "linking": 85])
        #expect(
            passed == [
                "module": 752, "action": 42, "assert_return": 15_733, "assert_trap": 446, "assert_exhaustion": 15,
                "assert_invalid": 981, "assert_malformed": 661, "assert_unlinkable": 46, "assert_uninstantiable": 1,
            ])
    }
}

private struct WastScript: Decodable {
    struct Value: Decodable {
        let type: String
        let value: String?

        var bits: UInt64? { value.flatMap { UInt64($0) } }

        /// Where the specification leaves a choice of NaNs, ours is always the same.
        var expected: UInt64? { value?.hasPrefix("nan") == true ? (type == "f32" ? 0x7fc << 20 : 0x7ff8 << 48) : bits }
    }

    struct Action: Decodable {
        let field: String
        let module: String?
        let args: [Value]?
    }

    struct Command: Decodable {
        let type: String
        let line: Int
        let filename, name, `as`, text: String?
        let action: Action?
        let expected: [Value]?
    }

    let commands: [Command]
    let modules: [String: Data]
}

private struct WastPlayer {
    let modules: [String: Data]
    /// The last one is also there without a name.
    var instances: [String?: (library: WasmLibrary, machine: WasmMachine)] = [:]
    var registered: [String] = []

    private static let printers: [(String, [WasmType])] = [
        ("", []), ("_i32", [.i32]), ("_i64", [.i64]), ("_f32", [.f32]), ("_f64", [.f64]), ("_i32_f32", [.i32, .f32]),
        ("_f64_f64", [.f64, .f64]),
    ]
    private static let values: [(name: String, offer: WasmHost.Offer)] = [
        ("global_i32", .global(.i32, bits: 666)), ("global_i64", .global(.i64, bits: 666)),
        ("global_f32", .global(.f32, bits: UInt64(Float(666.6).bitPattern))),
        ("global_f64", .global(.f64, bits: 666.6.bitPattern)),
        ("table", .table(WasmSize(least: 10, most: 20))), ("memory", .memory(WasmSize(least: 1, most: 2))),
    ]
    private static let host = WasmHost(
        module: "spectest", offers: values + printers.map { ("print" + $0, .function(WasmSignature($1), .nothing)) })

    /// A segment that does not fit is a trap at the start since version 2.
    private static let traps: [(words: String, trap: WasmTrap)] = [
        ("unreachable", .unreachable), ("out of bounds", .outOfBounds), ("does not fit", .outOfBounds),
        ("divide by zero", .divisionByZero), ("overflow", .overflow), ("invalid conversion", .notANumber),
        ("undefined", .noFunction), ("uninitialized", .noFunction), ("indirect call", .wrongFunctionType),
        ("exhausted", .stackExhausted),
    ]

    /// - Returns: Whether it goes as it says; nil where it needs more than one module.
    mutating func play(_ command: WastScript.Command) throws -> Bool? {
        if let file = command.filename { return load(Bytes(try #require(modules[file])), command) }
        guard let action = command.action else {
            registered.append(try #require(command.as))
            return nil
        }
        guard let (library, machine) = instances[action.module] else { return nil }
        let (name, expected) = (Bytes(action.field.utf8), command.expected?.map(\.expected))
        guard let arguments = action.args else { return [library.global(name, in: machine)] == expected }
        guard let function = library.function(name) else { return false }
        machine.begin(function, arguments.compactMap(\.bits))
        return ends(machine, as: command)
            && (command.type != "assert_return" || machine.results(of: function) == expected)
    }

    private mutating func load(_ module: Bytes, _ command: WastScript.Command) -> Bool? {
        if command.type == "module" { instances[nil] = nil }
        do {
            let library = try WasmLibrary(module: module, host: Self.host)
            let machine = WasmMachine(library.program)
            if command.type == "module" { for name in [nil, command.name] { instances[name] = (library, machine) } }
            return ends(machine, as: command)
        } catch {
            // We decode, validate and link in one pass, so the first flaw may be of another kind than the one that is meant.
            guard case .unlinkable(let words) = error else {
                return command.type == "assert_invalid" || command.type == "assert_malformed"
            }
            return registered.contains { words.contains("imports \($0).") } ? nil : command.type == "assert_unlinkable"
        }
    }

    private func ends(_ machine: WasmMachine, as command: WastScript.Command) -> Bool {
        machine.run(1 << 28)
        guard let text = command.text else { return machine.ending == RunEnding() }
        return Self.traps.contains { text.contains($0.words) && machine.ending == RunEnding($0.trap) }
    }
}
