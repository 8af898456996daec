package import ChainClient
import Coordination
import Synchronization
import Waiting

/// Asks all nodes for a proven fault. Validators that have sealed an invalid block continue, and a service may be
/// reading one of them.
package final class FaultWatch: Sendable {
    private let nodes: [RPCAddress]
    private let found: Atomic<Bool> = Atomic(false)

    private static let interval: Duration = .seconds(1)
    /// The outcome of every step while there is a fault.
    package static let outcome: StepOutcome = StepOutcome(
        .blocked("its chain has a proven fault"), wakingOn: .state, orAfter: interval / 4)

    package init(_ chain: ChainClient) { nodes = chain.addresses }

    package var hasFault: Bool { found.load(ordering: .relaxed) }

    package func run() async { repeat { await probe() } while await Poll(every: Self.interval).next() }

    /// A barrier may come directly after the recovery.
    package func refresh() async { if hasFault { await probe() } }

    /// Without a response, what is known stays.
    private func probe() async {
        if case .success(let hasHalted) = await ChainClient.haltVerdict(at: nodes, within: Self.interval) {
            found.store(hasHalted, ordering: .relaxed)
        }
    }
}
