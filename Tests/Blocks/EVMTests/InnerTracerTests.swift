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

/// Logs and calls 0xbb three times, and reverts the second time.
private struct Announcer: NativeContract {
    func price(ofInput byteCount: Int) -> Gas { 0 }

    func run<State: StateReader>(
        _ call: NativeCall, in journal: inout Journal<State>, gas: inout GasMeter
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        for turn: UInt8 in 1...3 {
            let checkpoint: Checkpoint = journal.checkpoint()
            journal.log(LogRecord(address: call.address, topics: [], data: [turn]))
            _ = try Forwarder().run(call, in: &journal, gas: &gas)
            if turn == 2 { journal.revert(to: checkpoint) }
        }
        return []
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

    @Test(arguments: [false, true])
    func `sees its logs between its calls, except for those that it reverts`(onlyOutermost: Bool) throws {
        var state: TableState = TableState()
        state.set(.numbered(0xdd), nonce: 1, code: [0xfe])
        state.set(.numbered(0xbb), nonce: 1, code: try assemble("0 0 LOG0 STOP"))
        var journal: Journal<TableState> = Journal(state)
        let natives: NativeContracts = NativeContracts([.numbered(0xdd): Announcer()])
        let environment: Environment = Environment(block: .sample(), origin: .numbered(0xee), natives: natives)
        let message: CallMessage = CallMessage(caller: .numbered(0xee), target: .call(.numbered(0xdd)), gas: 200_000)
        var tracer: CallTracer = CallTracer(CallTracer.Options(logs: true, onlyOutermost: onlyOutermost))
        _ = journal.run(message, in: environment, on: Machine(), tracer: &tracer)
        let native: CallTracer.Call = try #require(tracer.outermost)
        #expect(native.logs.map(\.record.data) == [[1], [3]])
        #expect(native.logs.map(\.position) == (onlyOutermost ? [0, 0] : [0, 2]))
        #expect(native.calls.map(\.logs.count) == (onlyOutermost ? [] : [1, 0, 1]))
        #expect(journal.closeTransaction().logs.map(\.data) == [[1], [], [3], []])
    }
}
