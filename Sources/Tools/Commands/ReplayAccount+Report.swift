import JSON
import Launcher
import Primitives

// How `recover` and `rollback` report the discarded transactions.
extension ReplayAccount {
    /// The text names only so many dropped transactions. `--json` has all.
    private static let listedMax: Int = 20

    var fields: [String: JSONValue] {
        [
            "discardedTransactions": .integer(discarded), "keptTransactions": .integer(included + undecided),
            "undecidedTransactions": .integer(undecided), "dropped": .texts(dropped.map(\.hash)),
            "reasons": .object(Dictionary(uniqueKeysWithValues: dropped.map { ($0.hash.hex, .string($0.reason)) })),
        ]
    }

    func tell(of source: String, in network: any NetworkView) {
        if discarded > 0 {
            say(
                "\(included.grouped) of \(discarded.counted("transaction")) from \(source) "
                    + "\(included == 1 || discarded == 1 ? "is" : "are") included again")
        }
        for (hash, reason) in dropped.prefix(Self.listedMax) { say("dropped \(hash): \(reason)") }
        if dropped.count > Self.listedMax {
            say(
                "dropped \((dropped.count - Self.listedMax).grouped) more, which \(network.command("recover --json")) lists"
            )
        }
        if undecided > 0 {
            let advice: String =
                waitsForMining ? "until you mine a block" : "so far. To wait again, run \(network.command("recover"))"
            say("\(undecided.grouped) \(undecided == 1 ? "is" : "are") undecided \(advice)")
        }
        guard !silent.isEmpty else { return }
        say(
            "\(silent.enumeration) may have further discarded transactions. Start or resume \(silent.count == 1 ? "it" : "them"), "
                + "and run \(network.command("recover")) again")
    }
}
