import FaultCatalog
import Misconduct
import Primitives
import Simulator

/// The features, chains and operations of one combined run. The seed decides the rest on the way.
struct CombinedPlan: Sendable {
    let seed: Seed
    private(set) var features: [SimulatedFeature] = []
    /// The root, then its child, then that chain's child.
    private(set) var chains: [SimulatedScenario] = []
    /// In the order of time. An operation that is not possible at its time is tried again until `busyPhase` ends.
    private(set) var operations: [(kind: SimulatedOperation, time: Duration)] = []
    /// Before every `restoreSnapshot`. Nil if there is none.
    private(set) var snapshotTime: Duration?
    /// How long users send messages and operations happen.
    private(set) var busyPhase = Duration.seconds(12)
    /// The challenge period of every child, in blocks and seconds.
    private(set) var challengePeriod: UInt64 = 2
    /// The percentage of relayers' transactions of which an attacker sends a corrupted copy.
    private(set) var corruption: UInt64 = 0
    /// Whether a second relayer reads any node of each child, and so also submits checkpoints for invalid blocks.
    private(set) var hasCarelessRelayer = true
    /// The chains' own scenarios have failures and Byzantine nodes until then.
    private(set) var unreliablePhase = Duration.zero

    private static let operationCounts: ClosedRange<UInt64> = 3...8

    func has(_ feature: SimulatedFeature) -> Bool { features.contains(feature) }

    /// A plan that is written out, with a reliable network and a block every second.
    ///
    /// - Parameter councils: The number of validators of each chain, from the root down.
    init(
        features: [SimulatedFeature], councils: [Int], busyPhase: Duration, hasCarelessRelayer: Bool, seed: Seed
    ) {
        (self.seed, self.features) = (seed, features)
        (self.busyPhase, self.hasCarelessRelayer) = (busyPhase, hasCarelessRelayer)
        chains = councils.map { council in
            var chain = SimulatedScenario(seed: seed)
            (chain.council, chain.blockTime) = (council, .seconds(1))
            (chain.transfers, chain.safetyPhase) = (0, busyPhase)
            return chain
        }
    }

    /// Any combination of features and operations.
    init(seed: Seed) {
        self.seed = seed
        var generator = SeededGenerator(seed: seed.value ^ 0xc0_3b1)
        for (feature, percent): (SimulatedFeature, UInt64) in [
            (.economy, 60), (.court, 25), (.child, 70), (.grandchild, 35), (.klaytnTransactions, 50),
        ] where generator.chance(percent) && (feature != .grandchild || has(.child)) {
            features.append(feature)
        }
        // From a generator of its own, so that a seed keeps its other features and operations.
        var later = SeededGenerator(seed: seed.value ^ 0xc4a_22e1)
        if later.chance(15) { features.append(.channels) }
        if later.chance(15) { features.append(.plasma) }
        if later.chance(9) { features.append(.shards) }
        if later.chance(25), has(.child) { features.append(.tokens) }
        if later.chance(50) { features.append(.cheatCodes) }
        var latest = SeededGenerator(seed: seed.value ^ 0x70_4e2)
        if latest.chance(35), has(.child) { features.append(.rewardTokens) }
        if latest.chance(60), has(.economy) { features.append(.partners) }
        if has(.grandchild) || has(.shards) || has(.rewardTokens) || has(.partners) { busyPhase = .seconds(20) }
        (corruption, hasCarelessRelayer) = (generator.oneOf([0, 0, 20]), generator.chance(50))
        for level in 0..<1 + [.child, .grandchild].count(where: has) {
            chains.append(drawChain(level: level, &generator))
        }
        let possible = SimulatedOperation.allCases.filter { $0 != .recover && $0.requiredFeature.map(has) ?? true }
        var time = Duration.zero
        for _ in 0..<generator.pick(Self.operationCounts) {
            // An operation often begins while the network is still dealing with the previous one.
            let isClose = time > .zero && generator.chance(40)
            time = isClose ? time + .milliseconds(generator.pick(0...1_500)) : drawTime(&generator)
            operations.append((generator.oneOf(possible), time))
        }
        operations.sort { $0.time < $1.time }
        if has(.rewardTokens), latest.chance(25) { operations.append((.freeze, drawTime(&latest))) }
        prepareOperations(&later)
        if let restore = operations.first(where: { $0.kind == .restoreSnapshot }) {
            snapshotTime = .milliseconds(generator.pick(500...UInt64(restore.time.milliseconds) - 500))
        }
    }

    /// A root and a child, each with failures and Byzantine nodes of its own. The root rolls back, and the child forges.
    init(childChainsFrom seed: Seed) {
        self.seed = seed
        var generator = SeededGenerator(seed: seed.value ^ 0xfa_311)
        (features, corruption, unreliablePhase, challengePeriod) = ([.child], 40, busyPhase, 8)
        for level in UInt64(0)...1 {
            var chain = SimulatedScenario.drawnSteady(from: Seed(seed.value &* 2 &+ level))
            (chain.transfers, chain.transferTime, chain.frames) = (0, .zero, .values)
            (chain.rangers, chain.safetyPhase) = (max(1, chain.rangers), busyPhase)
            chain.injections.removeAll { $0.level == .sealed || $0.fault == .lyingRanger }
            chains.append(chain)
        }
        for _ in 0..<generator.pick(0...2) { operations.append((.rollbackKeepingTransactions, drawTime(&generator))) }
        if chains[1].deceivers.isEmpty, chains[1].injections.isEmpty, generator.chance(60) {
            operations.append((.childForgery, drawTime(&generator)))
        }
        operations.sort { $0.time < $1.time }
    }

    /// Makes situations likely that need more than one operation at a random time.
    private mutating func prepareOperations(_ generator: inout SeededGenerator) {
        if has(.cheatCodes), generator.chance(40) { operations.append((.drain, drawTime(&generator))) }
        if has(.cheatCodes), generator.chance(has(.channels) || has(.plasma) ? 60 : 10) {
            // By then the channels are open.
            let time: Duration = busyPhase - .milliseconds(generator.pick(1_000...3_000))
            operations += [(.timeJump, time), (.revert, time + .milliseconds(generator.pick(1_500...4_000)))]
            busyPhase += .seconds(4)
            for level in chains.indices { chains[level].safetyPhase = busyPhase }
        }
        if has(.shards) { operations.append((generator.oneOf([.feeVote, .gasLimitVote]), drawTime(&generator))) }
        for index in operations.indices where operations[index].kind == .freeze {
            // A chain that is frozen early has nothing to withdraw.
            operations[index].time = max(operations[index].time, busyPhase - operations[index].time)
            if generator.chance(50) { chains[chains.count - 1].council = 1 }
        }
        operations.sort { $0.time < $1.time }
    }

    private func drawTime(_ generator: inout SeededGenerator) -> Duration {
        .milliseconds(generator.pick(1_000...UInt64(busyPhase.milliseconds) - 1_000))
    }

    private func drawChain(level: Int, _ generator: inout SeededGenerator) -> SimulatedScenario {
        var chain = SimulatedScenario(seed: Seed(generator.next()))
        chain.council = level == 0 ? generator.oneOf([4, 4, 4, 4, 5, 1]) : generator.oneOf([4, 4, 1])
        chain.rangers = level == 0 && has(.economy) && generator.chance(25) ? 2 : 1
        chain.blockTime = .milliseconds(
            has(.court) || has(.channels) || has(.plasma) ? 1_000 : generator.oneOf([500, 1_000, 1_000, 1_000]))
        chain.delay = 1...generator.oneOf([5, 20, 60])
        (chain.loss, chain.duplication) = (generator.oneOf([0, 0, 0, 1]), generator.oneOf([0, 0, 5]))
        (chain.transfers, chain.safetyPhase) = (0, busyPhase)
        return chain
    }
}

extension CombinedPlan: CustomStringConvertible {
    var description: String {
        let steps = operations.map { "\($0.kind.name) at \($0.time.milliseconds.grouped) ms" }
        return (features.map(\.name) + steps).joined(separator: ", ") + chains.map { "; \($0)" }.joined()
    }
}
