import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import Primitives
import Simulator

/// Test messages that are sent when a network is healthy: one in each direction of every link, and a transaction on the
/// root.
struct HealthProbe: Sendable {
    /// Tells these messages from those of earlier probes.
    private let tag: Bytes
    private let rootNonce: UInt64
    private let deadline: Duration
    private var nextAttempt = Duration.zero

    /// If the gossip of a transaction is lost, its node announces it again after 30 seconds.
    private static let timeout = Duration.seconds(60)
    private static let retryInterval = Duration.seconds(2)
    private static let gas: Gas = 300_000

    init(root: Sight, at now: Duration) {
        tag = UInt256(UInt64(now.milliseconds)).bigEndianBytes
        (rootNonce, deadline) = (root.account(TreeAccounts.probers[0].address).nonce, now + Self.timeout)
    }

    enum Outcome {
        case pending, arrived
        case failed(Oracle.Violation)
    }

    /// Sends what the source chains do not have yet, and looks for what has arrived.
    ///
    /// - Parameter totals: Of the chains that are not frozen.
    mutating func step(in worlds: inout [World], _ totals: [ChainTotals], at now: Duration) -> Outcome {
        let isDue = now >= nextAttempt
        if isDue { nextAttempt = now + Self.retryInterval }
        var missing: String?
        let upward = TreeAccounts.probers[0]
        if worlds[0].sight().account(upward.address).nonce == rootNonce {
            missing = "a transaction was not included in the root"
            if isDue { worlds[0].send(ContractCall(to: upward.address), gas: Self.gas, from: upward) }
        }
        for (source, target) in totals.indices.dropFirst().flatMap({ [($0 - 1, $0), ($0, $0 - 1)] }) {
            let (from, to) = (worlds[source].genesis.rules.chainID, worlds[target].genesis.rules.chainID)
            let position = totals[source][to].sent.firstIndex { $0.data == tag }
            guard position ?? .max >= totals[target][from].opened else { continue }
            missing = "a message from chain \(from) did not reach chain \(to)"
            guard position == nil, isDue else { continue }
            let key = TreeAccounts.probers[source < target ? 1 : 0]
            worlds[source].send(.mailbox(MailboxCall.send(to: to, key.address, gas: 0, tag)), gas: Self.gas, from: key)
        }
        guard let missing else { return .arrived }
        return now < deadline ? .pending : .failed(.falseHealth(missing))
    }
}
