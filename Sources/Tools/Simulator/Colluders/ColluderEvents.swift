import Chain
import Primitives

/// What else happens while colluders attack a network, and while it recovers.
struct ColluderEvents {
    enum Phase: String, CaseIterable {
        case preparation = "before the attack"
        case attack = "during the attack"
        /// From the end of the attack until the operator recovers.
        case heal = "during heal"
        case recovery = "during the recovery"
        case replay = "during the replay"
    }

    /// What befalls one node.
    struct Outage {
        enum Kind: String, CaseIterable {
            case pause, crash
            case restoredDisk = "restored disk"
        }

        let kind: Kind
        let node: String
        let phase: Phase
        /// From the start of the phase.
        let delay: Duration
        let lasting: Duration
        /// For a crash: how many more actions the node performs.
        let actions: Int
        /// For a restored disk: the copy is from the start of this phase.
        let copyPhase: Phase
    }

    /// One call of `anvil_mine`.
    struct Run {
        let blocks: UInt64
        /// Whether it is the first thing that happens on its branch.
        let isEarly: Bool
    }

    /// Nil without load.
    private(set) var load: PaymentLoad?
    private(set) var hasCheatCodes: Bool = false
    private(set) var minesOnDemand: Bool = false
    /// Whether each side of a partition ends with as many pending cheat codes as a node takes.
    private(set) var floodsCheatCodes: Bool = false
    /// Whether somebody asks for a rollback while twins run, and again before their fork is proven.
    private(set) var triesRollback: Bool = false
    /// As `--prune-history`.
    private(set) var historyLimit: Height?
    /// Whether the chain outgrows that history before the attack.
    private(set) var prunesBeforeAttack: Bool = false
    /// How many blocks are mined at once before the attack.
    private(set) var commonRun: UInt64?
    /// By side. After an invalid block, its signers are the first side.
    private(set) var runs: [Run?] = [nil, nil]
    /// How many sealed blocks a rollback discards before the attack, and another after the recovery.
    private(set) var earlyRollback: Int?
    private(set) var lateRollback: (blocks: Int, delay: Duration)?
    private(set) var outages: [Outage] = []

    /// Nothing else happens.
    init() {}

    init(for attack: ColluderPlan.Attack, validators: [String], drawnBy generator: inout SeededGenerator) {
        load = generator.chance(70) ? PaymentLoad(drawnBy: &generator) : nil
        hasCheatCodes = generator.chance(40)
        minesOnDemand = attack == .partition && generator.chance(30)
        floodsCheatCodes = attack == .partition && generator.chance(20)
        triesRollback = attack == .partition && generator.chance(25)
        historyLimit = generator.chance(35) ? generator.oneOf([2, 4]) : nil
        commonRun = generator.chance(15) ? generator.oneOf([100, 1_000]) : nil
        let branches: Int = attack == .partition ? 2 : attack == .invalidBlock ? 1 : 0
        runs = (0..<2).map { side in
            guard side < branches, generator.chance(25) else { return nil }
            return Run(blocks: generator.oneOf([100, 100, 1_000, 1_000_000]), isEarly: generator.chance(50))
        }
        earlyRollback = generator.chance(20) ? Int(generator.pick(1...3)) : nil
        lateRollback =
            generator.chance(25) ? (Int(generator.pick(0...4)), .milliseconds(generator.pick(100...2_000))) : nil
        for _ in 0..<generator.pick(0...4) {
            let outage: Outage = Self.outage(for: attack, validators: validators, drawnBy: &generator)
            if !outages.contains(where: { $0.node == outage.node }) { outages.append(outage) }
        }
        prunesBeforeAttack = historyLimit != nil && generator.chance(40)
    }

    private static func outage(
        for attack: ColluderPlan.Attack, validators: [String], drawnBy generator: inout SeededGenerator
    ) -> Outage {
        let kind: Outage.Kind = generator.oneOf(Outage.Kind.allCases)
        // An absent node would change what an injection achieves. A validator with a restored disk is silent until it
        // has heard from its peers, so it would change what a partition achieves too.
        let first: [Phase] = kind == .restoredDisk ? [.preparation] : attack == .partition ? [.attack] : []
        let phase: Phase = generator.oneOf(first + [.heal, .heal, .recovery, .replay, .replay])
        // A ranger has no votes to forget.
        let isRanger: Bool = kind != .restoredDisk && generator.chance(40)
        let earlier: [Phase] = Array(Phase.allCases.prefix { $0 != phase })
        return Outage(
            kind: kind, node: generator.oneOf(isRanger ? ColluderPlan.rangers : validators), phase: phase,
            delay: .milliseconds(
                phase == .recovery || phase == .heal && generator.chance(60) ? 0 : generator.pick(100...1_500)),
            lasting: .milliseconds(generator.oneOf([100, 300, 1_000, kind == .crash ? 3_000 : 6_000])),
            actions: Int(generator.pick(0...40)), copyPhase: generator.oneOf(earlier + [phase]))
    }

    /// Whether the chain must accept cheat codes.
    var needsOverrides: Bool {
        hasCheatCodes || floodsCheatCodes || minesOnDemand || commonRun != nil || runs.contains { $0 != nil }
    }

    var summary: [String] {
        var parts: [String?] = [
            load.map { "\($0)" }, hasCheatCodes ? "cheat codes" : nil, minesOnDemand ? "blocks on demand" : nil,
            floodsCheatCodes ? "full queues of cheat codes" : nil, triesRollback ? "a rollback is tried" : nil,
            historyLimit.map { "a history of \($0) blocks\(prunesBeforeAttack ? ", pruned before" : "")" },
            earlyRollback.map { "a rollback of \($0.counted("block")) before" },
            commonRun.map { "a run of \($0.grouped) before" },
        ]
        for (side, run) in runs.enumerated() {
            parts.append(
                run.map { "\($0.isEarly ? "an early" : "a late") run of \($0.blocks.grouped) on side \(side + 1)" })
        }
        parts += outages.map { "\($0.kind.rawValue) of \($0.node) \($0.phase.rawValue)" }
        parts.append(lateRollback.map { "a rollback of \($0.blocks.counted("block")) afterwards" })
        return parts.compactMap(\.self)
    }
}
