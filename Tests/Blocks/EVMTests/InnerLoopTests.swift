import Primitives
import Testing

@testable import EVM

/// Under a tracer the table is asked before every opcode. Without one the inner loop runs ahead, and must end the same.
@Suite
struct `The inner loop` {
    private struct GasAtSteps: Tracer {
        var gas: [Gas] = []

        mutating func begin(_ call: TracedCall) {}
        mutating func step(_ step: borrowing TracedStep) { gas.append(step.gas) }
        mutating func end(_ result: TracedResult) {}
    }

    private let machine = Machine()

    @discardableResult
    private func runBothWays(_ code: Bytes, gas: Gas) -> [Gas] {
        var state = TableState()
        state.set(.numbered(0xaa), nonce: 1, code: code)
        let message = CallMessage(caller: .numbered(0xee), target: .call(.numbered(0xaa)), input: [], gas: gas)
        let environment = Environment(block: .sample(), origin: .numbered(0xee))
        var journal = Journal(state)
        let (alone, output) = (journal.run(message, in: environment, on: machine), machine.output)
        journal.reset()
        var tracer = GasAtSteps()
        let traced = journal.run(message, in: environment, on: machine, tracer: &tracer)
        #expect(alone == traced && output == machine.output, "\(code.suffix(40).hex), \(code.count) bytes, \(gas) gas")
        return tracer.gas
    }

    @Test(arguments: Array(0...17) + [1_023, 1_024])
    func `asks of the stack what the table does`(words: Int) {
        for opcode in UInt8(0)...0x9f { runBothWays(Bytes(repeating: 0x5f, count: words) + [opcode], gas: 100_000) }
    }

    @Test func `charges what the table does`() {
        for opcode in Array(0x01...0x1e) + [0x50, 0x57, 0x5b] + Array(0x5f...0x9f) {
            let gas = runBothWays(Bytes(repeating: 0x5f, count: 17) + [UInt8(opcode)], gas: 1_000)
            #expect(gas[17] - gas[gas.count - 1] == Gas(unsafe OpcodeRules.of(.osaka).rules[opcode].gas), "\(opcode)")
        }
    }

    @Test(arguments: [
        "0x0004 JUMP JUMPDEST", "1 0x0006 JUMPI JUMPDEST", "0 0xffff JUMPI", "0x0004 JUMPI JUMPDEST",
        "0x0005 JUMP 0x5b",
        "1 0xffff JUMPI", "JUMPDEST 0x0000 JUMP", "JUMPDEST 1 0 JUMPI", "0x010000000000000000000c JUMP JUMPDEST",
        "1 2 ADD POP POP", "1 2 ADD #0c", "#61", "#6100", "7 0 MSTORE 0 MLOAD 1 MSTORE 2 MLOAD 0 MSTORE 64 0 RETURN",
    ])
    func `halts for the same reason wherever the gas ends`(text: String) throws {
        for gas in 0...50 as ClosedRange<Gas> { runBothWays(try assemble(text), gas: gas) }
    }

    @Test func `takes no jump whose operand has no room on the stack`() throws {
        #expect(runBothWays(try assemble("0^1024 0x0404 JUMP JUMPDEST"), gas: 10_000).count == 1_025)
    }
}
