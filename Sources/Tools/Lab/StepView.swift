import FaultProofs
import Incidents
import Primitives

/// The observations that the expectations of one step may use: those of its era, since its fault was injected.
struct StepView {
    typealias Fork = (height: Height, at: Duration)

    private let seen: Observations
    /// How many rollbacks came before.
    private let era: Int
    private let start: Duration

    init(_ seen: Observations, era: Int, since start: Duration = .zero) {
        (self.seen, self.era, self.start) = (seen, era, start)
    }

    subscript(node: String) -> BlockLog.Track { seen.places[node].map { seen.blockLog[$0, era: era] } ?? .init() }

    /// The first sight of a second block at some height, or of a proof that there is one. A node that has the proof
    /// serves neither block, and may have it before the runner has seen both.
    var fork: Fork? {
        [rivalBlock, provenFork].compactMap(\.self).min { $0.at < $1.at }.flatMap { $0.at >= start ? $0 : nil }
    }

    private var rivalBlock: Fork? {
        var (known, current): ([Height: Hash32], Int) = ([:], 0)
        for block in seen.blocks where block.era <= era {
            // A rollback replaces blocks, which is not a fork.
            if block.era != current {
                (known, current) = (known.filter { $0.key <= seen.rollbacks[block.era - 1].commonHeight }, block.era)
            }
            if block.era == era, known[block.height] ?? block.hash != block.hash { return (block.height, block.at) }
            known[block.height] = known[block.height] ?? block.hash
        }
        return nil
    }

    /// Nodes report their old proofs again after a rollback, and may prove an old fork only then.
    private var provenFork: Fork? {
        let forks: [ObservedFault] = seen.faults.filter { $0.report.kind == .fork }
        return forks.first { observed in
            observed.rollbacks == era && !forks.contains { $0.rollbacks < era && $0.report.era == observed.report.era }
                && (era == 0 || observed.report.era >= era
                    || StepView(seen, era: era - 1).rivalBlock?.height != observed.report.height)
        }.map { ($0.report.height, $0.at) }
    }
}

extension Comparison {
    func view(of act: Observations.Act) -> StepView {
        StepView(seen, era: seen.era(atStep: act.step), since: fault(before: act).at)
    }
}
