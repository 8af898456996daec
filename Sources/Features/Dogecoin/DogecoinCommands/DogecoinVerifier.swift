import ChainAccess
import CourtCommands
import Primitives
import Wasm

/// A result of the header verifier, samples/court/dogecoin.c.
struct DogecoinFinding: Equatable, Sendable {
    private let output: Bytes

    private static let outputBytes: Int = 6 * 32
    /// By verdict.
    private static let problems: [String?] = [
        nil, "it is malformed", "its auxpow is missing", "its chain id is wrong",
        "the coinbase transaction of its auxpow is not the first of the parent block",
        "its auxpow does not commit to it", "it has the wrong slot in the merged-mining tree", "its target is invalid",
        "it has too little work for its target",
    ]

    /// Nil for what the verifier never returns.
    init?(_ ending: RunEnding?) {
        guard let ending, ending.status == 0, ending.output.count == Self.outputBytes,
            ending.output[31] < Self.problems.count
        else { return nil }
        output = ending.output
    }

    var verdict: UInt8 { output[31] }
    var hash: Hash32 { Hash32(output[32..<64]) }
    var previous: Hash32 { Hash32(output[64..<96]) }
    /// Nil if the header is valid.
    var problem: String? { Self.problems[Int(verdict)] }
}

/// Runs the court's header verifier locally.
struct DogecoinVerifier: Sendable {
    private let program: WasmProgram

    /// The contract's limits.
    static let stepsMax: UInt64 = 1 << 24
    private static let headerBytesMax: Int = 16_384

    init() throws { program = try TaskQuestion.dogecoinHeader().program }

    func check(_ header: DogecoinHeader) throws(ChainError) -> DogecoinFinding {
        let failure: String = "cannot verify header \(header.hash.bareHex)"
        guard header.bytes.count <= Self.headerBytesMax else {
            throw .failed(
                failure,
                reason: "expected at most \(Self.headerBytesMax.grouped) bytes, found \(header.bytes.count.grouped)")
        }
        let machine = WasmMachine(program, input: header.bytes)
        machine.run(Self.stepsMax)
        guard let finding = DogecoinFinding(machine.ending) else {
            throw .failed(failure, reason: "the verifier has no result after \(machine.steps.counted("step"))")
        }
        return finding
    }
}
