internal import ChainAccess
package import ChainClient
internal import Configuration
internal import Lab
package import Launcher
package import Primitives
package import Scenarios
internal import Synchronization

/// A step that a feature adds to scenarios.
package protocol ScenarioAction: ScenarioTerm {
    /// Returns when the action has taken effect. It is cancelled at the scenario's timeout.
    func perform(on network: ScenarioNetwork) async throws
    /// Whether it calls `launched()`. A scenario with such a step is refused on an existing network.
    var startsProcesses: Bool { get }
    /// Whether it creates a child chain, which not every hardfork allows.
    var createsChild: Bool { get }
}

extension ScenarioAction {
    package var startsProcesses: Bool { false }
    package var createsChild: Bool { false }
}

/// An expectation that a feature adds to scenarios. The runner checks it repeatedly.
package protocol ScenarioCondition: ScenarioTerm {
    /// What is found instead, or nil if the condition holds now. An error counts as a condition that does not hold.
    func problem(on network: ScenarioNetwork) async throws -> String?
}

/// The network of a running scenario, as the actions and conditions of features see it.
package final class ScenarioNetwork: Sendable {
    package typealias Agent = @Sendable () async throws -> Void

    private struct State {
        var clients: [String?: ChainClient] = [:]
        var notes: [any Sendable] = []
        var effects = Effects()
    }

    /// What an action leaves to the runner.
    struct Effects {
        var agents: [Agent] = []
        var culprits: [String] = []
    }

    package let root: any NetworkView
    /// The blocks of the root chain up to this one are from before the scenario.
    package let origin: Height
    /// The program that nodes run.
    package let executable: String
    private let notebook: LabNotebook
    private let state = Mutex(State())

    /// The development account that steps send from. Traffic uses accounts 1 to 4.
    package static let sender = 9

    init(_ root: any NetworkView, origin: Height, executable: String, notebook: LabNotebook) {
        (self.root, self.origin, self.executable, self.notebook) = (root, origin, executable, notebook)
    }

    /// The directory of a network that the scenario has started.
    package func launched() throws(TestnetError) -> LocalNetwork {
        if let launched = root.launched { return launched }
        throw .operation("cannot control processes", reason: "the scenario has not started this network")
    }

    /// The child chain of this name, such as "shop" or "shop/till". Nil for the root.
    package func chain(_ child: String?) throws(TestnetError) -> any NetworkView {
        guard let child else { return root }
        return try root.descendant(child)
    }

    /// All steps share one client for each chain, so that a check does not read a node that lags behind the action.
    package func client(of child: String? = nil) throws(TestnetError) -> ChainClient {
        let network = try chain(child)
        return state.withLock { state in
            let client = state.clients[child] ?? network.chainClient()
            state.clients[child] = client
            return client
        }
    }

    /// The client for a check.
    ///
    /// - Throws: If the chain has sealed an invalid block, because its validators may then report forged state.
    package func trustedClient(of child: String? = nil) async throws -> ChainClient {
        let network = try chain(child)
        let running = network.reachableNodes
        guard await !ChainClient.hasHalted(at: running.map(network.address)) else {
            throw TestnetError.operation(
                "the state of \(child ?? "the chain") cannot be trusted", reason: "it has sealed an invalid block")
        }
        return try client(of: child)
    }

    /// The nodes that took part in the injected faults so far.
    package var faultyNodes: [String]? {
        let injections: [Observations.Act] = notebook.observations.acts.filter { $0.fault != nil }
        // The culprits are known only once a fault's turn has come.
        return injections.contains { $0.effect == nil } ? nil : injections.flatMap(\.culprits)
    }

    /// Keeps a value for later steps.
    package func note(_ value: some Sendable) { state.withLock { $0.notes.append(value) } }

    /// The values of one type that steps have kept, oldest first.
    package func notes<Value: Sendable>(_: Value.Type) -> [Value] {
        state.withLock { $0.notes }.compactMap { $0 as? Value }
    }

    /// Runs `agent` until the scenario ends. If it throws, the scenario fails.
    package func start(_ agent: @escaping Agent) { state.withLock { $0.effects.agents.append(agent) } }

    /// Declares that the current action makes a node misbehave, so that a proof against it is no false accusation.
    package func expectAccusation(of node: String) { state.withLock { $0.effects.culprits.append(node) } }

    func takeEffects() -> Effects {
        state.withLock { state in
            defer { state.effects = Effects() }
            return state.effects
        }
    }
}
