internal import Chain
public import Configuration
internal import Primitives
internal import SystemContracts
public import Wasm

/// A task as contracts/TaskMarket.vy tells it.
public struct MarketTask: Sendable {
    enum Progress: UInt8 {
        case waiting = 1
        case claimed, upheld, finished, expired, cancelled
    }

    public let id: UInt64
    let state: Progress
    let giver: Address
    let program: Hash32
    let reward, deposit: UInt256
    let stepsMax, stride, window: UInt64
    let deadline, postedAt: Height
    /// The latest, also where it has fallen; zero before the first.
    let solver: Address
    let claim: UInt64
    /// Of a finished task, where it was asked for.
    public internal(set) var result: RunEnding?

    init(_ id: UInt64, answer: Bytes) throws {
        let types: [ABIType] = [
            .uint8, .address, .bytes32, .uint256, .uint256, .uint64, .uint64, .uint64, .uint64, .uint64, .address,
            .uint64,
        ]
        var values = DecodedValues(try ABIValue.decode(answer[...], as: types))
        let number: UInt8 = try values.next()
        (giver, program, reward, deposit) = try (values.next(), values.next(), values.next(), values.next())
        (stepsMax, stride, window) = try (values.next(), values.next(), values.next())
        (deadline, postedAt, solver, claim) = try (values.next(), values.next(), values.next(), values.next())
        guard let state = Progress(rawValue: number), stride > 0 else {
            throw TestnetError.operation(
                "the market returned an invalid task \(id)", reason: "it has state \(number) and stride \(stride)")
        }
        (self.id, self.state) = (id, state)
    }

    var isClosed: Bool { state == .finished || state == .cancelled }
    var hasSolver: Bool { state == .claimed || state == .upheld || state == .finished }

    /// What pays the solver, or gives the reward back; nil where it is not the time for either.
    var closing: Bytes? {
        guard state == .upheld || state == .expired else { return nil }
        return encodedCall(state == .upheld ? "finish(uint64)" : "cancel(uint64)", [id.abiValue])
    }

    func solving(with solution: Solution, on input: Bytes) -> Bytes {
        encodedCall(
            "solve(uint64,bytes,uint64,uint8,bytes,bytes32[])", [id.abiValue, .bytes(input)] + solution.arguments)
    }

    /// The task's state in one line.
    public func summary(format: ResultFormat = .hex) -> String {
        switch state {
        case .waiting:
            "task \(id) is waiting for a solver until block \(deadline)"
                + (claim == 0 ? "" : "; claim \(claim) was refuted")
        case .claimed:
            "task \(id) has claim \(claim) by \(solver); its challenge period is \(window.counted("block")) and at "
                + "least "
                + window.counted("second")
        case .upheld: "task \(id) is solved: claim \(claim) survived the challenge period"
        case .finished: "task \(id) is finished" + (result.map { ": \(format.string(for: $0))" } ?? "")
        case .expired: "task \(id) has expired: it was not solved by block \(deadline)"
        case .cancelled: "task \(id) is cancelled: \(reward.formattedKLAY) was refunded to the task owner"
        }
    }

    public var json: JSONTree {
        var members: [String: JSONTree] = result?.members ?? [:]
        let texts: [String: String] = [
            "state": "\(state)", "giver": giver.hex, "program": program.hex, "reward": "\(reward)",
            "deposit": "\(deposit)",
        ]
        var numbers: [String: UInt64] = [
            "task": id, "stepsMax": stepsMax, "stride": stride, "window": window, "deadline": deadline,
            "postedAt": postedAt,
        ]
        if hasSolver { (members["solver"], numbers["claim"]) = (JSONTree.string(solver.hex), claim) }
        for (key, text) in texts { members[key] = .string(text) }
        for (key, number) in numbers { members[key] = .integer(Int64(clamping: number)) }
        return .object(members)
    }

    public static func table(of tasks: [MarketTask], format: ResultFormat) -> Table {
        var table = Table("task", "state", "reward", "program", "solver", "result")
        for task in tasks {
            table.add(
                "\(task.id)", "\(task.state)", task.reward.formattedKLAY, String(task.program.hex.prefix(10)),
                task.hasSolver ? task.solver.hex : "-", task.result.map(format.abbreviatedString) ?? "-")
        }
        return table
    }
}

extension RunEnding {
    /// Of an object in JSON.
    public var members: [String: JSONTree] { ["status": .integer(Int64(status)), "output": .string(output.hex)] }
}
