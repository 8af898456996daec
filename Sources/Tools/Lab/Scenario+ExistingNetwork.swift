package import Primitives

extension Scenario {
    /// The block that counts as block 0 on a chain that is at `head`. After it, the proposers take their turns in the
    /// same order as on a new chain.
    package func origin(from head: Height) -> Height {
        let hasHeights: Bool = shifted(by: 1) != self
        let turns: Height = hasHeights ? Height(council) : 1
        return (head + turns - 1) / turns * turns
    }

    /// The same scenario with its heights counted from `origin`.
    package func shifted(by origin: Height) -> Scenario {
        func shift(_ height: Height) -> Height { min(height, .max - origin) + origin }
        var shifted: Scenario = self
        for (index, step) in steps.enumerated() {
            if case .height(let height, let round) = step.moment {
                shifted.steps[index].moment = .height(shift(height), round: round)
            }
            if case .rewind(let height?) = step.disruption {
                shifted.steps[index].disruption = .rewind(to: shift(height))
            }
        }
        return shifted
    }
}
