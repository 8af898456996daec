import ABI
import Chain
import Crypto
import EVM
import NativeCalls
import Primitives
import Wasm

/// Judges claims about computations that no block could hold (Sources/Features/Court/README.md).
///
/// A dispute is a tree of moves, each with a deposit, and each against its parent. Anybody may reply to any of them, and a
/// bad reply costs only who made it. So one honest party wins for its side, whatever others do in that side's name.
struct Court: SystemContract {
    static let name = "Court"
    static let address = SystemAddress.court
    static let events = [
        deployed.declaration, claimed.declaration, challenged.declaration, reported.declaration,
        CourtABI.replayed.declaration,
        decided.declaration,
    ]

    static let deployed = ContractEvent<Hash32, UInt8>("Deployed", .indexed("program"), .plain("machine"))
    static let claimed = ContractEvent<UInt64, Address, Hash32, UInt8, Bytes>(
        "Claimed", .indexed("id"), .indexed("owner"), .indexed("program"), .plain("status"), .plain("output"))
    static let challenged = replyEvent("Challenged"), reported = replyEvent("Reported")
    static let decided = ContractEvent<UInt64, UInt64, Address, Bool, UInt256, UInt256>(
        "Verdict", .indexed("id"), .indexed("root"), .indexed("winner"), .plain("upheld"), .plain("paid"),
        .plain("burned"))

    typealias ReplyEvent = ContractEvent<UInt64, UInt64, Address, UInt64, UInt64, UInt64>

    private static func replyEvent(_ name: String) -> ReplyEvent {
        ReplyEvent(
            name, .indexed("id"), .indexed("root"), .indexed("owner"), .plain("parent"), .plain("first"),
            .plain("steps"))
    }

    let chain: ChainContext
    /// Gets a quarter of what losers pay: rangers are paid from it.
    var fund: Address { chain.rules.pocFund }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CourtABI.deploy, body: deploy),
            SystemFunction(CourtABI.claim, body: claim),
            SystemFunction(CourtABI.refute, body: refute),
            SystemFunction(CourtABI.challenge, body: challenge),
            SystemFunction(CourtABI.report, body: report),
            SystemFunction(CourtABI.settle, body: settle),
            SystemFunction(CourtABI.finalize, body: finalize),
            SystemFunction(CourtABI.replay, body: replay),
        ] + views()
    }

    private func views<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CourtABI.depositMin) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                Self.depositMin(in: call.block)
            },
            SystemFunction(CourtABI.isProgram) {
                (call: inout SystemCall<State>, name: Hash32) throws(NativeFailure<State.Failure>) in
                try call.machine(of: name) != nil
            },
            SystemFunction(CourtABI.program) {
                (call: inout SystemCall<State>, name: Hash32) throws(NativeFailure<State.Failure>) in
                (try kind(of: name, &call).rawValue, try call.document(name))
            },
            SystemFunction(CourtABI.count) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                try call.moveCount()
            },
            SystemFunction(CourtABI.open, body: undecided),
            SystemFunction(CourtABI.verdict) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                try call.verdict(ofMove: id).rawValue
            },
            SystemFunction(CourtABI.move) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let (move, standing) = (try call.move(id), try call.standing(ofMove: id))
                return (move, standing.verdict(at: call.moment).rawValue, standing.takesReplies(at: call.moment))
            },
            SystemFunction(CourtABI.input) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                try call.document(Docket.name(ofInput: call.move(id).root))
            },
        ]
    }

    private func undecided<State: StateReader>(_ call: inout SystemCall<State>, from first: UInt64)
        throws(NativeFailure<State.Failure>) -> [UInt64]
    {
        let last = try call.moveCount()
        guard first <= last else { return [] }
        var ids: [UInt64] = []
        for id in first...first + min(last - first, CourtCall.pageSize - 1)
        where try call.standing(ofMove: id).verdict == .open {
            ids.append(id)
        }
        return ids
    }

    /// The winner's half pays for the largest transaction twice, so that nobody loses by defending the truth.
    private static func depositMin(in block: BlockEnvironment) -> UInt256 {
        CourtCall.depositMin(atBaseFee: block.baseFeePerGas)
    }

    // MARK: Programs

    private func deploy<State: StateReader>(_ call: inout SystemCall<State>, machine: UInt8, _ code: Bytes)
        throws(NativeFailure<State.Failure>) -> Hash32
    {
        guard let kind = MachineKind(rawValue: machine) else {
            throw call.reverted("expected machine 1 (WebAssembly) or 2 (a transaction), found \(machine)")
        }
        let prepared = try kind.machine(on: chain).prepare(code, &call)
        try call.charge(SystemGas.hashing(prepared.count))
        let name = CourtCall.name(of: prepared, on: kind)
        if try call.machine(of: name) == nil { try call.enter(program: prepared, of: kind, as: name) }
        try call.emit(Self.deployed, name, machine)
        return name
    }

    private func kind<State: StateReader>(of program: Hash32, _ call: inout SystemCall<State>) throws(NativeFailure<
        State.Failure
    >) -> MachineKind {
        guard let kind = try call.machine(of: program) else { throw call.reverted("there is no program \(program)") }
        return kind
    }

    /// The one primitive that every verdict rests on, whatever the machine.
    func replay<State: StateReader>(
        _ call: inout SystemCall<State>, _ program: Hash32, from pre: Hash32, steps: UInt64, _ witness: Bytes
    ) throws(NativeFailure<State.Failure>) -> (Hash32, UInt64) {
        let machine = try kind(of: program, &call).machine(on: chain)
        try call.require(steps, in: 1...CourtMove.stepsMax, "steps")
        guard let found = RunEnding(witness: witness)?.root else {
            return try machine.replay(call.document(program), from: pre, steps: steps, witness, &call)
        }
        try call.require(found == pre, "\(WitnessFlaw.ofAnotherState(expected: pre, found: found))")
        return (pre, 0)
    }

    // MARK: Claims

    /// The court works out the first state and the last one itself: only those between can be made up.
    private func claim<State: StateReader>(
        _ call: inout SystemCall<State>, _ program: Hash32, _ input: Bytes, steps: UInt64, status: UInt8,
        _ output: Bytes,
        _ checkpoints: [Hash32], window: UInt64, owner: Address
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        let (machine, least) = (try kind(of: program, &call).machine(on: chain), Self.depositMin(in: call.block))
        try call.require(input.count, in: 0...WasmLimits.inputBytes, "bytes of input")
        try call.require(output.count, in: 0...WasmLimits.outputBytes, "bytes of output")
        try call.require(steps, in: 1...CourtMove.stepsMax, "steps")
        try call.require(checkpoints.count, in: 0...min(CourtMove.segmentsMax, Int(steps)) - 1, "checkpoints")
        try call.require(window, in: CourtMove.windows, "blocks in a window")
        try call.require(call.value >= least, "expected a deposit of \(least) peb at least, found \(call.value)")
        try call.require(owner != .zero, "a claim needs an owner, who gets the deposit back")
        let id = try call.moveCount() &+ 1
        try call.keep(input, as: Docket.name(ofInput: id))
        try call.emit(Self.claimed, id, owner, program, status, output)
        return try call.enter(
            CourtMove(
                parent: 0, root: id, owner: owner, deposit: call.value, window: window, program: program, first: 0,
                steps: steps, parts: 0,
                states: [machine.start(on: input)] + checkpoints + [RunEnding(status: status, output: output).root]))
    }
}

extension SystemCall {
    func require<Number: BinaryInteger>(_ found: Number, in range: ClosedRange<Number>, _ what: String) throws(Failure)
    {
        try require(range ~= found, "expected \(range.lowerBound) to \(range.upperBound) \(what), found \(found)")
    }
}
