import ArgumentParser
import Chain
import Primitives
import SampleChain
import Validation

/// `benchmarks transfers`: what a node spends on a transfer in a block, beside its signature and the disk.
struct TransfersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfers", abstract: "Decoding and validating a block of transfers whose senders are known.")

    private static let count: Int = 2_000
    private static let tries: Int = 100

    func run() throws {
        try measure("Ethereum's transactions alone", on: SampleChain())
        try measure("with Klaytn's transactions", on: SampleChain(changingRules: { $0.hasKlaytnTransactions = true }))
    }

    private func measure(_ name: String, on chain: SampleChain) throws {
        let people = 4
        let sent = try (0..<Self.count).map { try chain.transfer(from: $0 % people, nonce: UInt64($0 / people)) }
        let senders = Dictionary(uniqueKeysWithValues: sent.map { ($0.transaction.hash, $0.sender) })
        let block = try chain.build(sent).block
        let times = try (0..<Self.tries).map { _ in
            try ContinuousClock().measure {
                _ = try Validation.validate(
                    Block(block.encoding), after: chain.ancestry, reading: chain.ledger, on: chain.spec,
                    round: .sealed(0), senders: senders)
            }
        }
        let each = (times.min() ?? .zero) / block.transactions.count
        print(
            "\(name): \(Int(each / .nanoseconds(1))) ns for each of \(block.transactions.count), best of \(Self.tries)")
    }
}
