package import Primitives

/// The hardforks of Klaytn and Kaia that this version knows. The raw value is the name before "CompatibleBlock" in a
/// genesis, in lower case.
package enum KaiaHardfork: String, Sendable {
    case istanbul, london, ethtxtype, magma, kore, shanghai, cancun, kip103, kip160, randao, kaia, prague, osaka
    case permissionless
}

/// The heights at which the hardforks of a Klaytn or Kaia chain begin.
package struct KaiaSchedule: Sendable {
    private var heights: [KaiaHardfork: Height]
    package private(set) var unknownHardforks: [UnknownHardfork] = []

    /// Those hardforks of the main network and of Kairos on which an audit or a fork depends.
    private static let publicHeights: [UInt64: [KaiaHardfork: Height]] = [
        8_217: [
            .istanbul: 86_816_005, .magma: 99_841_497, .kore: 119_750_400, .randao: 147_534_000,
            .permissionless: 237_081_600,
        ],
        1_001: [
            .istanbul: 75_373_312, .magma: 98_347_376, .kore: 111_736_800, .randao: 141_367_000,
            .permissionless: 233_366_400,
        ],
    ]

    /// The schedule of the main network or of Kairos. Nil for any other id.
    package init?(publicChain chainID: UInt64) {
        guard let heights = Self.publicHeights[chainID] else { return nil }
        self.heights = heights
    }

    /// The schedule of a genesis, whose entries replace the built-in heights of a public chain.
    ///
    /// - Parameter entries: Named like `KaiaHardfork`. A nil height means that the hardfork never begins.
    package init(chainID: UInt64, entries: [(name: String, height: Height?)] = []) {
        heights = Self.publicHeights[chainID] ?? [:]
        for (name, height) in entries.sorted(by: { $0.name < $1.name }) {
            if let hardfork = KaiaHardfork(rawValue: name) {
                heights[hardfork] = height
            } else if let height {
                unknownHardforks.append(UnknownHardfork(name, from: .height(height)))
            }
        }
    }

    package func isActive(_ hardfork: KaiaHardfork, at height: Height) -> Bool {
        heights[hardfork].map { $0 <= height } ?? false
    }

    /// Why the rules of the block at `height` are unknown. Nil if they are known.
    package func unknownRules(at height: Height, unknownField: String? = nil) -> UnknownRules? {
        // Kaia activates hardforks only by height.
        UnknownRules(at: height, time: 0, unknownField: unknownField, among: unknownHardforks)
    }
}
