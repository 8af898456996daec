internal import ChainClient
internal import Configuration
internal import Primitives

/// What a load was asked for: its outcome is held against it.
struct LoadGoal: Sendable {
    /// Transfers in all.
    let count: Int
    /// How long to send them.
    let duration: Duration
    let blockTime: Duration
    /// Transfers that a block holds without the next one costing more: EIP-1559 aims at a part of the gas limit.
    let perBlock: Int

    /// Less than this part of what was asked for is worth a word.
    private static let enough = 0.95

    /// Why fewer transfers a second came through than were asked for, and what to do; nil where the network kept up, or
    /// went back, which the report tells by itself.
    ///
    /// - Parameter command: Makes a command out of its arguments that people can paste.
    func shortfall(of report: LoadReport, command: (String) -> String) -> String? {
        let asked = Double(count) / duration.inSeconds
        // The last transfer waits for its block, and the one after it where it just missed one.
        let taken = max(duration, report.elapsed - blockTime * 2 - .seconds(1))
        let reached = Double(report.included) / taken.inSeconds
        guard reached < asked * Self.enough, !report.hasRolledBack else { return nil }
        let goal = "than the requested \(Int(asked.rounded()).grouped) transfers/s: "
        let lasting = Double(perBlock) / max(blockTime, .milliseconds(1)).inSeconds
        // Who stays below what blocks hold for good was held up by something else.
        guard asked > lasting, reached > lasting * Self.enough else {
            return goal
                + "the nodes did not keep up. Check them with \(command("status")); if all are running, this machine "
                + "is not fast enough"
        }
        return goal
            + "the gas target allows a sustained rate of \(Int(lasting.rounded()).grouped) transfers/s. Above that, "
            + "the base fee rises with each block (EIP-1559) until transfers stay pending. To double the limit, run "
            + "\(command("down")) and \(command("up --block-time \((blockTime / 2).text)"))"
    }
}
