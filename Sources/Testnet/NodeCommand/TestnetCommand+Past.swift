import ArgumentParser
import Configuration
import Primitives
import Testnet

struct RecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "After a bad sealed block or a fork: goes on from the last good block, without those who signed it.",
        discussion: """
            Whoever is proven guilty loses its seat in the council, and watches from then on; `add council NAME` gives it \
            another one. Transactions of the blocks that are left wait for a block again.
            """)

    @Flag(help: "Everybody keeps its seat: for faults that were ordered.")
    var keep = false
    @Flag(help: "Only say what would be done.")
    var dryRun = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let network = try options.network()
        let way = WayBack(network)
        try way.requireOwnDecision()
        guard let fault = await way.fault() else { return say("nothing to recover from: no node has stopped") }
        let names = fault.signers.map(\.name).joined(separator: ", ")
        say("\(fault.reason)\(names.isEmpty ? "" : "; signed by \(names)")")
        guard keep || !fault.areAllMembers else {
            throw TestnetError.operation(
                "nobody would be left in the council",
                reason: "\(network.command("recover --keep")) leaves everybody their seat")
        }
        let guilty = keep ? [] : fault.signers
        say("going on from block \(fault.lastGood)\(guilty.isEmpty ? "" : " without \(names)")")
        guard !dryRun else { return }
        let outcome = try await interruptible { () throws(TestnetError) in
            try await way.goOn(from: fault.lastGood, without: guilty, keepsTransactions: true)
        }
        say("block \(outcome.height + 1) reached every running node after \(outcome.duration.seconds(digits: 2)) s")
        outcome.tellOfTransactions()
        for node in guilty {
            say("to give \(node.name) its seat again: \(network.command("add council \(node.name)"))")
        }
    }
}

struct RewindCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rewind", abstract: "Takes all running nodes back to a block of the past, and goes on from there.",
        discussion: "Nodes that do not run follow when they start.")

    @Argument(help: "The last block that stays.")
    var height: UInt64
    @Flag(help: "Transactions of the blocks that are left wait for a block again.")
    var keepTransactions = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let way = WayBack(try options.network())
        let (height, keeps) = (height, keepTransactions)
        let outcome = try await interruptible { () throws(TestnetError) in
            try await way.goOn(from: height, keepsTransactions: keeps)
        }
        say(
            "the chain goes on from block \(outcome.height): every running node is there after "
                + "\(outcome.duration.seconds(digits: 2)) s")
        outcome.tellOfTransactions()
    }
}

extension WayBack.Outcome {
    fileprivate func tellOfTransactions() {
        let (left, kept) = transactions
        guard left > 0 else { return }
        say(
            "\(kept) of \(left) transactions of the left blocks wait for a block, or have one again"
                + (kept < left ? "; the others follow if these make them possible" : ""))
    }
}
