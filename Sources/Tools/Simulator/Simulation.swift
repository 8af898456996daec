import Chain
import Crypto
import Node
public import Primitives
import Ranger

/// The outcome of one run.
public struct SimulationReport: Sendable {
    public let scenario: SimulatedScenario
    public let violation: Oracle.Violation?
    public let height: Height
    /// Equal for two runs exactly if everything happened alike.
    public let digest: UInt64
    public let trace: [String]
    public let faultsRecorded: Int
    /// Everything as it was in the end.
    public let world: World
    /// The descendants of `world`.
    var descendants: [World] = []
    /// The features of a combined run, and the operations that took effect, in their order.
    package var combination: (features: [SimulatedFeature], operations: [SimulatedOperation])?
    package var plan: String?
    /// Counts of what has happened, by name.
    package var figures: [(name: String, count: UInt64)] = []

    /// What was simulated, on one line.
    public var summary: String { plan ?? scenario.description }
}

/// Runs scenarios: bad weather first, then calm, and the oracles throughout.
public enum Simulation {
    /// Runs `scenario` to its end.
    ///
    /// - Parameter keepsTrace: Whether the report holds what happened, line by line.
    public static func run(
        _ scenario: SimulatedScenario, keepsTrace: Bool = false, keepsNotes: Bool = true
    ) -> SimulationReport {
        var world = World(scenario)
        world.keepsTrace = keepsTrace
        world.keepsNotes = keepsNotes
        if scenario.conspiracy != nil {
            world.demandAccountability()
        } else {
            world.detection = DetectionLedger()
            _ = world.run(until: scenario.safetyPhase)
            if world.oracle.violation == nil {
                scenario.sealsCustomBlock ? world.demandVerdict() : world.demandProgress()
            }
            if scenario.sendsBlobs { world.demandSidecars() }
            world.demandDetection()
        }
        var report: SimulationReport = SimulationReport(of: world)
        if let outcome = world.outcomeOfCustomFault { report.figures = [(outcome, 1)] }
        return report
    }
}

extension World {
    /// After the storm everybody must reach a few more blocks; a frozen ranger must follow that far.
    ///
    /// Liars are excused: nobody may want to talk to them.
    mutating func demandProgress() {
        let wanted = oracle.sealedBlocks.lastHeight + scenario.livenessBlocks
        let deadline = now + scenario.livenessPatience
        let isDone = run(until: deadline) { $0.firstBelow(wanted) == nil }
        guard !isDone, let late = firstBelow(wanted).map({ machines[$0] }) else {
            demandInclusion()
            return demandProofs()
        }
        oracle.report(.noProgress(machine: late.name, height: late.progress, wanted: wanted))
    }

    /// What clients have handed in is in the chain by then, each of them once since it has a number.
    private mutating func demandInclusion() {
        guard oracle.laxHeights.isEmpty, oracle.violation == nil,
            let witness = machines.indices.first(where: { !oracle.liars.contains(machines[$0].address) })
        else { return }
        // In the worst case each has a block to itself, and rounds that last as long.
        let patience = Self.inclusionPatience + scenario.transferTime * scenario.transfers * 4
        let isDone = run(until: now + patience) { $0.firstMissing(at: witness) == nil }
        guard !isDone, let lost = firstMissing(at: witness) else { return }
        let hash = keccak256(lost.envelope)
        oracle.report(
            .lostTransaction(
                wallet: lost.wallet, nonce: lost.nonce, by: lost.holder.map { name($0) } ?? "nobody",
                waitsAt: machines.filter { $0.node?.pool.contains(hash) == true }.map(\.name)))
    }

    /// Where something wrong was sealed, every ranger has a proof of it a moment later.
    mutating func demandProofs() {
        guard oracle.wrongHeight != nil else { return }
        _ = run(until: now + Self.proofPatience) { world in
            world.rangers.indices.allSatisfy { world.machines[$0].disk.frozen?.height == world.oracle.wrongHeight }
        }
        for ranger in rangers { oracle.demandProof(by: ranger) }
    }

    /// Time from the moment when a ranger has a wrong block until it has proven it.
    static var proofPatience: Duration { .seconds(1) }

    private func firstBelow(_ wanted: Height) -> Int? {
        machines.indices.first { index in
            // The honest of a council that has sealed a wrong block do not follow it, and have nobody else to follow.
            let isExcused =
                oracle.laxHeights.isEmpty
                ? oracle.liars.contains(machines[index].address) : machines[index].node?.halted != nil
            return !isExcused && machines[index].progress < wanted
        }
    }
}

extension SimulatedMachine {
    /// The height this machine has sealed or, if it found a sealed block wrong, follows.
    fileprivate var progress: Height {
        (node?.ranger.frozen == nil ? node?.tail.height : node?.followedHead) ?? 0
    }
}

extension SimulationReport {
    /// Of a root chain and its descendants.
    package init(seed: Seed, worlds: [World], named names: [String]) {
        var scenario = worlds[0].scenario
        scenario.seed = seed
        // What happened on all chains, in the order of time.
        let lines = zip(names, worlds).flatMap { name, world in
            world.trace.map { line in
                let parts = line.split(separator: " ms  ", maxSplits: 1)
                return (time: Int(parts[0]) ?? 0, text: "\(parts[0]) ms  \(name): \(parts.dropFirst().joined())")
            }
        }
        let trace = lines.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
        self.init(
            scenario: scenario, violation: worlds.lazy.compactMap(\.oracle.violation).first,
            height: worlds[0].oracle.sealedBlocks.lastHeight, digest: worlds.reduce(0) { $0 ^ $1.digest },
            trace: trace.map(\.element.text), faultsRecorded: worlds[0].oracle.faults.count, world: worlds[0])
        descendants = Array(worlds.dropFirst())
    }
}

/// Returns the bytes under a key in a file of `configs`.
package typealias CompiledCode = (_ file: String, _ key: String, _ directory: String) throws -> Bytes

package typealias SimulationRun = @Sendable (Seed, _ keepsTrace: Bool) async -> SimulationReport
