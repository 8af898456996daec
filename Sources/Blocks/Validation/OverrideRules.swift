public import Chain
import Primitives

extension ChainRules {
    /// The most overrides of one block, and their total `Override.weight`. The limits are lower where a block's
    /// extension may have to fit into a transaction.
    public var overrideLimits: (count: Int, weight: Int) {
        economy == nil && parent == nil ? (BlockCheats.overridesMax, 1 << 20) : (128, 64 << 10)
    }

    /// Whether a block may be followed by an `EmptyRun`. An economy's epochs and a parent chain need every block.
    public var allowsEmptyRuns: Bool { hasOverrides && economy == nil && parent == nil }

    /// Why no block of this chain may carry `change`. Nil if one may.
    public func problem(with change: Override.Change) -> String? {
        guard hasOverrides else { return "the chain has no overrides" }
        switch change {
        case .code where Override(id: 0, change).weight > overrideLimits.weight:
            return "the code is too large for a chain with an economy or a parent"
        case .coinbase where economy != nil:
            return "on a chain with an economy, the coinbase is the reward address of the proposer"
        case .gasLimit where hasBoundedBlocks:
            return "on a chain with an economy or a parent, only a vote of the council changes the gas limit"
        // It keeps all transactions out of the blocks.
        case .gasLimit(0) where hasExtendedOverrides: return nil
        case .gasLimit(let gas) where gas < lowestGasLimit || gas > Self.overriddenGasLimitMax:
            return "the gas limit must be from \(lowestGasLimit.grouped) to \(Self.overriddenGasLimitMax.grouped)"
        case .baseFee(let fee) where headerForm < .london && !fee.isZero:
            return "a chain before London has no base fee"
        case .beaconRoot where headerForm < .cancun: return "a chain before Cancun has no beacon root"
        case .beaconRoot where !hasExtendedOverrides:
            return "this chain cannot set a beacon root; create a new network with --like anvil"
        case .mine(_, let run) where run > 0 && !allowsEmptyRuns:
            return "a chain with an economy or a parent has no runs of empty blocks"
        default: return change.problem
        }
    }

    /// The lowest gas limit besides 0. Below the divisor, Ethereum's rules would allow no next block.
    private var lowestGasLimit: Gas { hasExtendedOverrides ? min(gasLimitMin, gasLimitBoundDivisor) : gasLimitMin }

    /// The highest gas limit that JSON numbers represent exactly.
    private static let overriddenGasLimitMax: Gas = 1 << 53
}

/// The rules that the cheats of a block must keep by themselves.
func checkCheats(_ cheats: BlockCheats, under rules: ChainRules) throws(BlockFault) {
    guard !cheats.isEmpty else { return }
    try require(.overrides, rules.hasOverrides, expected: "no overrides on this chain", found: "overrides")
    let (limits, count) = (rules.overrideLimits, cheats.overrides.count)
    let weight = cheats.overrides.reduce(0) { $0 + $1.weight }
    try require(
        .overrides, count <= limits.count && weight <= limits.weight,
        expected: "at most \(limits.count.grouped) overrides of \(limits.weight.grouped) bytes",
        found: "\(count.grouped) of \(weight.grouped) bytes")
    for (position, entry) in cheats.overrides.enumerated() {
        let isMisplaced = entry.isMining && position < count - 1
        let problem = rules.problem(with: entry.change) ?? (isMisplaced ? "others follow a request to mine" : nil)
        try require(
            .overrides, problem == nil, expected: "valid overrides", found: "override \(position): \(problem ?? "")")
    }
}

/// Checks that a block has the settings that follow from its parent's and from its own overrides.
func checkCheats(_ cheats: BlockCheats, after parent: BlockCheats) throws(BlockFault) {
    func text(_ cheats: BlockCheats) -> String {
        "coinbase \(cheats.coinbase?.description ?? "unset"), timestamp interval "
            + "\(cheats.timestampInterval?.description ?? "unset"), \(cheats.parentRun) derived blocks before it"
    }
    let expected = BlockCheats(cheats.overrides, after: parent, clockOffset: cheats.clockOffset)
    try require(.overrides, cheats == expected, expected: text(expected), found: text(cheats))
}
