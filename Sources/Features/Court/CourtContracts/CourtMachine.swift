import ABI
import Chain
import Crypto
import EVM
import FaultProofs
import NativeCalls
import Primitives
import Validation
import Wasm

/// All that the court knows of a kind of computation. Each function pays for its work before it does it.
protocol CourtMachine {
    typealias Replayed = (post: Hash32, used: UInt64)

    /// Checks what somebody deploys, and gives what is kept of it.
    func prepare<State>(_ code: Bytes, _ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) -> Bytes

    /// The state before the first step. The last one is the root of a `RunEnding`.
    func start(on input: Bytes) -> Hash32

    /// Takes steps from a state that is no ending, and reverts where the witness does not show all that they need.
    func replay<State>(
        _ program: Bytes, from pre: Hash32, steps: UInt64, _ witness: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Replayed
}

/// The number of a machine stands for its semantics for ever: other semantics get another one.
public enum MachineKind: UInt8, Sendable {
    case wasm = 1
    case transaction

    func machine(on chain: ChainContext) -> any CourtMachine {
        switch self {
        case .wasm: WasmJudge()
        case .transaction: TransactionJudge(chain: chain)
        }
    }
}

private struct WasmJudge: CourtMachine {
    func prepare<State>(_ code: Bytes, _ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) -> Bytes {
        try call.charge(WasmProgram.gas(toLower: code))
        return try call.attempt { try WasmProgram(module: code).lowered }
    }

    func start(on input: Bytes) -> Hash32 { WasmMachine.start(on: input) }

    func replay<State>(
        _ program: Bytes, from pre: Hash32, steps: UInt64, _ witness: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Replayed {
        try call.charge(Gas(witness.count) * WasmReplay.gasPerByte)
        let replay = try call.attempt { try WasmReplay(WasmProgram(lowered: program), witness: witness) }
        try call.charge(replay.gas(steps: steps))
        return try call.attempt { try replay.run(steps, from: pre) }
    }
}

/// One transaction of any chain, in one step. The program is that chain's genesis, the input a block's hash and a position
/// in it, and the witness a `TransactionEvidence`.
private struct TransactionJudge: CourtMachine {
    /// Putting a chain's contracts together. It also bounds how deep replays can stand in each other.
    private static let chainGas: Gas = 400_000

    /// The chain of the court itself.
    let chain: ChainContext

    func prepare<State>(_ code: Bytes, _ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) -> Bytes {
        try call.genesis(code, on: chain).rlp
    }

    func start(on input: Bytes) -> Hash32 { keccak256([MachineKind.transaction.rawValue] + input) }

    func replay<State>(
        _ program: Bytes, from pre: Hash32, steps: UInt64, _ witness: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Replayed {
        try call.charge(Self.chainGas + SystemGas.hashing(witness.count))
        let (genesis, evidence) = (
            try call.genesis(program, on: chain), try call.attempt { try TransactionEvidence(rlp: witness) }
        )
        let found = start(on: ABIValue.encode([evidence.header.hash.abiValue, UInt64(evidence.position).abiValue]))
        try call.require(found == pre, "\(WitnessFlaw.ofAnotherState(expected: pre, found: found))")
        try call.charge(evidence.replayGas)
        let replayed = chain.replayedChain(of: genesis, verifying: P256())
        let replay = try call.attempt { try evidence.replayed(on: replayed.spec) }
        try call.requireFaithfulReplay(on: replayed)
        guard let replay, case .success(let outcome) = replay.outcome else { return (RunEnding(status: 1).root, 1) }
        let writes = keccak256(replay.writes.flatMap(\.rlp))
        let output = ABIValue.encode([outcome.succeeded.abiValue, outcome.gasUsed.abiValue, writes.abiValue])
        return (RunEnding(output: output).root, 1)
    }
}

extension SystemCall {
    /// Reverts with the words of whatever `work` throws.
    func attempt<Result>(_ work: () throws -> Result) throws(Failure) -> Result {
        do { return try work() } catch { throw reverted((error as? ProofRejection)?.revertText ?? "\(error)") }
    }
}
