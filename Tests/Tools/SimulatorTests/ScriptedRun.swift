import Chain
import ChainAccess
import ChildChainAgents
import Configuration
import Crypto
import FaultCatalog
import Misconduct
import Primitives
import Testing

@testable import ChildChainSimulator
@testable import Simulator

/// A combined run whose operations a test writes out. Each waits for a situation, and the test fails if that does not
/// occur. All invariants are checked on the way.
struct ScriptedRun {
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    var simulation: CombinedSimulation

    private static let contracts = Result { try SimulatedContracts(compiled: ShippedFile.compiled) }
    private static let timeout = Duration.seconds(40)

    /// - Parameter busyPhase: How long users send random messages and payments.
    init(
        _ features: [SimulatedFeature], councils: [Int], busyPhase: Duration = .zero,
        hasCarelessRelayer: Bool = false
    ) async throws {
        let plan = CombinedPlan(
            features: features, councils: councils, busyPhase: busyPhase, hasCarelessRelayer: hasCarelessRelayer,
            seed: Seed(1))
        simulation = await CombinedSimulation(plan, try Self.contracts.get(), keepsTrace: true)
        try await wait(for: "the chains to start") { $0.height > 0 && $0.simulation.operations.registering.isEmpty }
    }

    var root: World {
        get { simulation.worlds[0] }
        set { simulation.worlds[0] = newValue }
    }
    var child: World {
        get { simulation.worlds[1] }
        set { simulation.worlds[1] = newValue }
    }
    var childID: UInt64 { child.genesis.rules.chainID }
    /// Of the root's last valid block.
    var height: Height { root.sight().height }
    var isFrozen: Bool { root.sight().isFrozen(childID) }

    // MARK: Situations

    func require(_ situation: String, _ holds: Bool) throws {
        guard !holds || simulation.violation != nil else { return }
        let report = SimulationReport(seed: simulation.plan.seed, worlds: simulation.worlds, named: ["root", "child"])
        let reason = simulation.violation.map { "\($0)" } ?? "expected \(situation)"
        let events = report.trace.filter { !$0.hasSuffix(" 0 transactions") }
        throw Failure(description: ([reason] + events.suffix(40)).joined(separator: "\n"))
    }

    /// - Parameter isBrief: Whether to check after every millisecond of the root, and not only after every step.
    mutating func wait(for situation: String, isBrief: Bool = false, _ holds: (ScriptedRun) -> Bool) async throws {
        let deadline = simulation.now + Self.timeout
        while !holds(self), simulation.violation == nil, simulation.now < deadline {
            // This postpones the health probe, whose messages would mix with those of the test.
            simulation.operations.lastDisturbance = simulation.now
            let time = root.now + .milliseconds(1)
            if isBrief, time < simulation.now + CombinedSimulation.interval {
                _ = simulation.worlds[0].run(until: time)
                simulation.worlds[0].now = time
            } else {
                await simulation.step()
            }
        }
        try require(situation, holds(self))
    }

    mutating func wait(blocks: Height) async throws {
        try await wait(for: "\(blocks) more blocks") { [height] in $0.height >= height + blocks }
    }

    /// Requires that the network becomes healthy with nothing left to do, and that it has noted `situations`.
    mutating func finish(having situations: String...) async throws {
        await simulation.finish()
        try require("\(situations)", simulation.situations.isSuperset(of: situations))
    }

    // MARK: Operations

    /// Orders a fault, and returns its height.
    @discardableResult
    mutating func inject(_ kind: SimulatedOperation, _ fault: FaultKind = .wrongStateRoot) throws -> Height {
        let level = kind == .childForgery ? 1 : 0
        let isOrdered = simulation.injectFault(kind, fault, on: level, mayFreeze: true)
        try require("the fault to be accepted", isOrdered)
        return simulation.worlds[level].sight().height + 2
    }

    mutating func rollBack(_ kind: SimulatedOperation, to target: Height) async throws {
        let era = root.oracle.eras.identity
        let isDecided = simulation.rollBack(kind, blocks: height - target)
        try require("the rollback to be accepted", isDecided)
        try await wait(for: "a rollback to block \(target)") {
            $0.root.oracle.eras.identity != era && $0.root.oracle.eras.latest?.height == target
        }
    }

    mutating func restoreSnapshot() async throws {
        let isRestored = await simulation.restoreSnapshot()
        try require("a snapshot", isRestored)
    }

    /// The first wallet sends KLAY to itself on the other chain.
    mutating func transfer(klay: UInt64, from level: Int) {
        let target = simulation.worlds[1 - level].genesis.rules.chainID
        let call = ContractCall.transfer(
            SimulatedNetwork.klay(klay), to: SimulatedNetwork.wallet(0).address, on: target)
        simulation.send(call, from: 0, on: level)
    }

    mutating func deposit() async throws {
        let supply = child.sight().supply
        transfer(klay: 10, from: 0)
        try await wait(for: "the deposit to arrive") { $0.child.sight().supply > supply }
    }
}
