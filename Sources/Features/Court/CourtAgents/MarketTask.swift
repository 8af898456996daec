import Chain
import ChainAccess
package import Primitives
package import Wasm

/// A task, as contracts/TaskMarket.vy reports it.
package struct MarketTask: Sendable {
    /// The names of the cases appear in the output of `task list`.
    package enum Progress: UInt8, Sendable {
        case waiting = 1
        case claimed, upheld, finished, expired, cancelled
    }

    package let id: UInt64
    package let state: Progress
    package let giver: Address
    package let program: Hash32
    package let reward, deposit: UInt256
    package let stepsMax, stride, window: UInt64
    package let deadline, postedAt: Height
    /// Of the latest claim, even if that was refuted. Both are zero before the first.
    package let solver: Address
    package let claim: UInt64
    /// Set if the task is finished and was read with its result.
    package internal(set) var result: RunEnding?

    init(_ id: UInt64, _ fields: TaskMarketABI.TaskFields) throws(ChainError) {
        let number: UInt8
        (number, giver, program, reward, deposit, stepsMax, stride, window, deadline, postedAt, solver, claim) = fields
        guard let state = Progress(rawValue: number), stride > 0 else {
            throw .failed(
                "the market returned an invalid task \(id)", reason: "it has state \(number) and stride \(stride)")
        }
        (self.id, self.state) = (id, state)
    }

    package var isClosed: Bool { state == .finished || state == .cancelled }
    package var hasSolver: Bool { state == .claimed || state == .upheld || state == .finished }

    /// The task's state in one line.
    package func summary(format: ResultFormat = .hex) -> String {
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
}
