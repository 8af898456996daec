import Chain
import Lab
import Primitives

/// Every fourth seed goes through the attacks, sizes of the council and numbers of colluders. The others draw a small
/// council, in which further events cost less, and nearly always enough colluders.
struct ColluderPlan: CustomStringConvertible {
    enum Attack: CaseIterable { case partition, invalidBlock, fork }

    /// The ranger of each side of a partition.
    static let rangers: [String] = ["rn1", "rn2"]
    /// It is off from before the fault until after the recovery, and then fetches the chain.
    static let latecomer: String = "rn3"

    private struct Cast {
        let attack: Attack
        /// Of the committee.
        let size: Int
        var colluders: Int = 0

        var needed: Int {
            let quorum: Int = (2 * size + 2) / 3
            return attack == .invalidBlock ? quorum : 2 * quorum - size
        }

        init(_ attack: Attack, size: Int, colluders: Int) {
            self.attack = attack
            self.size = size
            self.colluders = colluders
        }

        init(drawnBy generator: inout SeededGenerator) {
            attack = generator.chance(70) ? .partition : generator.oneOf([.invalidBlock, .invalidBlock, .fork])
            size = generator.oneOf([4, 4, 4, 4, 5, 5, 6, 7])
            colluders = min(size, needed + (generator.chance(5) ? -1 : generator.oneOf([0, 0, 0, 1, 2])))
        }
    }

    private static let surveyPeriod: UInt64 = 4
    private static let casts: [Cast] = (4...13).flatMap { size in
        (1...size).flatMap { count in Attack.allCases.map { Cast($0, size: size, colluders: count) } }
    }

    let attack: Attack
    /// The number of colluders with which it succeeds.
    let needed: Int
    let scenario: Scenario
    let colluders: [String]
    /// With a partition: the honest nodes of each side, and how many blocks each side seals if it can.
    let sides: [[String]]
    let depth: Int
    /// The ranger whose branch is kept. Nil for a recovery from the common block.
    let preferred: String?
    let events: ColluderEvents

    init(seed: Seed) {
        var generator: SeededGenerator = .init(seed: seed.value)
        let position: UInt64? = seed.value.isMultiple(of: Self.surveyPeriod) ? seed.value / Self.surveyPeriod : nil
        let cast: Cast = position.map { Self.casts[Int($0 % UInt64(Self.casts.count))] } ?? Cast(drawnBy: &generator)
        let size: Int = cast.size
        attack = cast.attack
        needed = cast.needed
        let idle: Scenario.Step = .init(
            .afterwards(), .nothing, expecting: [Expectation(.progress(blocks: 0, by: .someone), within: .seconds(1))])
        // The first pass has no drawn committee.
        let isDrawn: Bool = position.map { $0 >= Self.casts.count && generator.chance(40) } ?? generator.chance(15)
        var scenario: Scenario = .init(
            name: "colluders", summary: "", fault: nil, level: nil,
            council: size + (isDrawn ? Int(generator.pick(1...2)) : 0),
            rangers: 3, blockTime: .milliseconds(500), seed: seed.value, steps: [idle], patience: .seconds(7_200))
        if isDrawn {
            scenario.settings = NetworkSettings(manifest: [])
            scenario.settings?.committeeSizeMax = size
        }
        var honest: [String] = scenario.councilNames
        colluders = (0..<cast.colluders).map { _ in honest.remove(at: Int(generator.pick(0...UInt64(honest.count - 1))))
        }
        sides = [
            honest.dropLast(honest.count / 2) + [Self.rangers[0]], honest.suffix(honest.count / 2) + [Self.rangers[1]],
        ]
        // Nodes have 256 headers in memory.
        let fixed: Int? = position != nil && size == 4 ? [2: 1_000, 3: 300][cast.colluders] : nil
        depth = fixed ?? generator.oneOf([1, 1, 3, 8, size <= 7 ? 20 : 2])
        self.scenario = scenario
        preferred = attack == .partition ? generator.oneOf([nil] + Self.rangers) : nil
        let hasEvents: Bool = position == nil || cast.colluders >= needed && generator.chance(30)
        events =
            hasEvents ? ColluderEvents(for: attack, validators: scenario.councilNames, drawnBy: &generator) : .init()
    }

    /// With the size of the committee.
    var size: Int { scenario.settings?.committeeSizeMax ?? scenario.council }
    var isDrawn: Bool { size < scenario.council }
    var hasEnoughColluders: Bool { colluders.count >= needed }

    var description: String {
        "\(attack) by \(colluders.listing) in a committee of \(size) of \(scenario.council)"
            + (attack == .partition ? ", \(depth) blocks deep, preferring \(preferred ?? "no branch")" : "")
            + events.summary.map { "; \($0)" }.joined()
    }
}
