import ArgumentParser
import Configuration
import Primitives

/// The options of anvil for the transaction pool and for automine.
struct AnvilPoolOptions: ParsableArguments {
    @Option(help: "The suggested gas price before London, in peb (default: 1875000000).")
    var gasPrice: UInt64?
    @Flag(help: "Accept a transaction before its sender can pay for it.")
    var disablePoolBalanceChecks: Bool = false
    @Option(help: ArgumentHelp("The maximum number of transactions in an automined block.", valueName: "number"))
    var maxTransactions: UInt64?
    @Option(help: ArgumentHelp("How long automine waits for more transactions.", valueName: "milliseconds"))
    var transactionCoalescingWindow: UInt64?
    @Flag(help: "Let blocks within one second share a timestamp.")
    var allowEqualTimestamps: Bool = false

    func apply(to manifest: inout TestnetManifest) {
        manifest.allowEqualTimestamps = allowEqualTimestamps
        manifest.gasPrice = gasPrice.map { UInt256($0) }
        manifest.poolBalanceChecks = !disablePoolBalanceChecks
        manifest.automineTransactionsMax = maxTransactions.map { max(1, Int(Int32(clamping: $0))) }
        manifest.coalescingWindow = transactionCoalescingWindow.map { min(.milliseconds($0), .settingMax) }
    }
}
