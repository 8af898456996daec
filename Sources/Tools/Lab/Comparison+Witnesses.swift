import Incidents
package import Primitives

// "Nothing was found" counts only if an honest node has validated the blocks in question.
extension Observations {
    /// The nodes that have validated the chain up to `height` in the era of `act`. An honest node shows no other blocks.
    package func witnesses(of height: Height, after act: Act, except culprits: [String]) -> [String] {
        let view: StepView = .init(self, era: era(atStep: act.step))
        return nodes.map(\.name).filter {
            !culprits.contains($0) && view[$0].head.map { $0 >= height } == true
        }
    }
}

extension Comparison {
    /// Why no honest node vouches for the blocks that were sealed up to `end`. Nil if one does.
    func missingWitness(for act: Observations.Act, until end: Duration) -> String? {
        let view: StepView = view(of: act)
        let sealed: [Height] = seen.nodes.flatMap { view[$0.name].blocks }.filter { $0.at <= end }.map(\.height)
        guard let lowest = sealed.min(), var highest = sealed.max() else { return nil }
        // Honest nodes halt below a proven block, while its signers continue.
        for observed in seen.faults
        where observed.report.isSealed && observed.rollbacks == seen.era(atStep: act.step) && isOfPresentEra(observed) {
            highest = min(highest, max(observed.report.height, 1) - 1)
        }
        guard highest >= lowest else { return nil }
        let isValidated: Bool = !seen.witnesses(of: highest, after: act, except: culprits).isEmpty
        return isValidated ? nil : "no honest node has validated block \(highest)"
    }

    /// Nodes report their old proofs again after a rollback.
    private func isOfPresentEra(_ observed: ObservedFault) -> Bool {
        !seen.faults.contains { $0.report.id == observed.report.id && $0.rollbacks < observed.rollbacks }
    }

    /// The steps whose fault file has an `expect.rule` that is not met so far.
    var unmetFileExpectations: [(reason: String, isChecked: Bool)] {
        seen.acts.compactMap { act in
            guard scenario.steps[act.step].edits != nil, act.isConfirmed, let judgment = seen.judgment(of: act),
                let rule = judgment.outcome.injection.expectedRule
            else { return nil }
            let height: Height = judgment.outcome.injection.height
            let isWitnessed: Bool = !seen.witnesses(of: height, after: act, except: culprits).isEmpty
            guard let isMet = judgment.hasExpectedProofs(isWitnessed: isWitnessed) else {
                return ("the fault file expects none, but no honest node has validated block \(height)", false)
            }
            let found: String = judgment.proofs.map(\.proof.rule).distinct.joined(separator: ", ")
            return isMet
                ? nil : ("the fault file expects \(rule), but \(found.isEmpty ? "nothing" : found) is proven", true)
        }
    }
}
