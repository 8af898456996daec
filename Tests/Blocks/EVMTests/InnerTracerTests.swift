import Primitives
import Testing

@testable import EVM

/// Calls the contract at 0xbb on a machine of its own, with 50,000 gas.
private struct Forwarder: NativeContract {
    func price(ofInput byteCount: Int) -> Gas { 0 }

    func run<State: StateReader>(
        _ call: NativeCall, in journal: inout Journal<State>, gas: inout GasMeter
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        let message = CallMessage(caller: call.address, target: .call(.numbered(0xbb)), input: call.input, gas: 50_000)
        let machine = Machine()
        do throws(State.Failure) {
            _ = try journal.run(message, in: call.environment, on: machine)
        } catch {
            throw .unreadable(error)
        }
        return machine.output
    }
}

@Suite
struct `Whoever watches a native contract` {
    @Test
    func `sees what it calls, and what that calls, at their depth`() throws {
        var state = TableState()
        let forwarding = "0 0 0 0 0 0xdd GAS CALL STOP"
        state.set(.numbered(0xaa), nonce: 1, code: try assemble("\(forwarding)"))
        state.set(.numbered(0xdd), nonce: 1, code: [0xfe])
        state.set(.numbered(0xbb), nonce: 1, code: try assemble("0 0 0 0 0 0xcc GAS CALL 7 0 SSTORE STOP"))
        state.set(.numbered(0xcc), nonce: 1, code: try assemble("0 0 REVERT"))
        var journal = Journal(state)
        let natives = NativeContracts([.numbered(0xdd): Forwarder()])
        let environment = Environment(block: .sample(), origin: .numbered(0xee), natives: natives)
        let message = CallMessage(caller: .numbered(0xee), target: .call(.numbered(0xaa)), gas: 200_000)
        var (tree, steps) = (CallTracer(), StructLogger())
        _ = journal.run(message, in: environment, on: Machine(), tracer: &tree)
        let native = try #require(tree.outermost?.calls.first)
        #expect(tree.outermost?.calls.count == 1 && native.to == .numbered(0xdd))
        let inner = try #require(native.calls.first)
        #expect(inner.from == .numbered(0xdd) && inner.to == .numbered(0xbb) && inner.gas == 50_000)
        #expect(inner.calls.map(\.to) == [.numbered(0xcc)] && inner.calls.map(\.status) == [.reverted])
        _ = journal.run(message, in: environment, on: Machine(), tracer: &steps)
        let depths = Set(steps.entries.map(\.depth))
        #expect(depths == [0, 2, 3])
    }
}
