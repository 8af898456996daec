public import Primitives

/// What members of a council can change of their chain by votes, each effective from a height that they name.
public enum ChainParameter: UInt64, CaseIterable, Hashable, Sendable {
    case gasLimit, baseFeeMin, baseFeeMax, blockReward, rewardSplit, committeeSize
    // On chains with an economy only.
    case minimumStake, proposerPart, rangerBond, findSplit, contributionSplit

    /// What votes and tools call it: Klaytn's name, where it has one.
    public var name: String {
        switch self {
        case .gasLimit: "block.gaslimit"
        case .baseFeeMin: "kip71.lowerboundbasefee"
        case .baseFeeMax: "kip71.upperboundbasefee"
        case .blockReward: "reward.mintingamount"
        case .rewardSplit: "reward.ratio"
        case .committeeSize: "istanbul.committeesize"
        case .minimumStake: "reward.minimumstake"
        case .proposerPart: "reward.kip82ratio"
        case .rangerBond: "ranger.bond"
        case .findSplit: "ranger.ratio"
        case .contributionSplit: "poc.ratio"
        }
    }

    /// Those on which the council of a chain with `rules` can vote.
    public static func all(under rules: ChainRules) -> [ChainParameter] {
        guard rules.hasParameterVotes else { return [] }
        return allCases.filter { rules.economy != nil || $0.rawValue <= committeeSize.rawValue }
    }

    /// What the parameter sets, and its valid values.
    public var meaning: String {
        switch self {
        case .gasLimit:
            "the block gas limit, \(Self.gasLimits.lowerBound.grouped) to \(Self.gasLimits.upperBound.grouped)"
        case .baseFeeMin: "the minimum base fee, in peb per gas"
        case .baseFeeMax: "the maximum base fee, in peb per gas"
        case .blockReward: "the amount minted in each block, in peb, less than 2^128"
        case .rewardSplit:
            "the percentages of the block reward for the proposer, the PoC fund and the KIR fund, such as 34/54/12"
        case .committeeSize: "the number of validators that vote on each block, 1 to \(Council.memberMax.grouped)"
        case .minimumStake: "the minimum stake of a validator, in whole KLAY"
        case .proposerPart:
            "the percentages of the council's share of minted KLAY for the proposer and for validators that stake "
                + "more than the minimum, such as 20/80"
        case .rangerBond: "the bond of a ranger, in whole KLAY"
        case .findSplit:
            "the percentages of slashed stake that go to the reporter, go to all rangers, and are burned, "
                + "such as 50/25/25"
        case .contributionSplit:
            "the percentages of the PoC fund for node operators, services, stakers and rangers, such as 40/20/20/20"
        }
    }

    /// The same inside revert reasons of native contracts. It is part of the chain rules and must not change.
    public var revertText: String {
        switch self {
        case .gasLimit: "the gas limit of every block, \(Self.gasLimits.lowerBound) to \(Self.gasLimits.upperBound)"
        case .baseFeeMin: "the least base fee, in peb per gas"
        case .baseFeeMax: "the greatest base fee, in peb per gas"
        case .blockReward: "peb newly made in each block, less than 2^128"
        case .rewardSplit: "hundredths of that for the proposer, the PoC fund and the KIR fund, as 34/54/12"
        case .committeeSize: "how many members agree on a height, 1 to \(Council.memberMax)"
        case .minimumStake: "what a member has at stake at least, in whole KLAY"
        case .proposerPart:
            "hundredths of the council's share of new KLAY for the proposer, and for all who have more than the minimum "
                + "at stake, as 20/80"
        case .rangerBond: "the bond of a ranger, in whole KLAY"
        case .findSplit: "hundredths of what the guilty lose for the finder, for all rangers, and to burn, as 50/25/25"
        case .contributionSplit:
            "hundredths of the PoC fund for node operators, services, investors and rangers, as 40/20/20/20"
        }
    }

    /// How many hundredths its values are, which add up to 100; nil where it is one number.
    public var shareCount: Int? {
        switch self {
        case .rewardSplit, .findSplit: 3
        case .proposerPart: 2
        case .contributionSplit: 4
        default: nil
        }
    }

    /// - Parameter name: In any letter case.
    public init?(name: String) {
        let wanted = name.lowercased()
        guard let found = Self.allCases.first(where: { $0.name == wanted }) else { return nil }
        self = found
    }

    /// Votes must fit into a block, and whoever proves that a block is wrong must be able to run it.
    public static let gasLimits: ClosedRange<Gas> = 5_000_000...(1 << 28)

    /// Its values in one word, as contracts keep them; nil where it cannot have them.
    public func word(of values: [UInt256]) -> UInt256? {
        if let shareCount {
            let shares = values.compactMap(\.asUInt64)
            guard values.count == shareCount, shares.count == shareCount else { return nil }
            return Hundredths(checking: shares)?.word
        }
        guard values.count == 1 else { return nil }
        func isIn(_ range: ClosedRange<UInt64>) -> Bool { values[0].asUInt64.map { range.contains($0) } ?? false }
        let isPossible =
            switch self {
            case .gasLimit: isIn(Self.gasLimits)
            case .committeeSize: isIn(1...UInt64(Council.memberMax))
            case .minimumStake, .rangerBond: isIn(0...EconomyRules.amountMax)
            default: values[0] < UInt256(1) << 128
            }
        return isPossible ? values[0] : nil
    }

    /// The values in a word that `word(of:)` has made.
    public func values(of word: UInt256) -> [UInt256] {
        guard let shareCount else { return [word] }
        return Hundredths(word: word, count: shareCount)?.shares.map { UInt256($0) } ?? []
    }

    /// The values that a text names: "34/54/12", or one number.
    public func values(named text: String) -> [UInt256]? {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        let values = parts.compactMap { try? UInt256(decimal: String($0)) }
        return values.count == parts.count && word(of: values) != nil ? values : nil
    }
}

extension RewardSplit {
    /// That which `ChainParameter.word(of:)` has packed.
    init(word: UInt256) {
        let packed = word.asUInt64 ?? 0
        self.init(proposer: packed >> 16 & 0xff, poc: packed >> 8 & 0xff, kir: packed & 0xff)
    }
}

/// The words that a parameter has had, as the contract of the council keeps them: ascending by first height.
public struct ParameterTerms: Sendable {
    /// One word, from a height on.
    public struct Term: Hashable, Sendable {
        public let first: Height
        public let word: UInt256
    }

    private let base: UInt256

    public init(of parameter: ChainParameter) {
        // Far above the slots of members, and below those of votes, which are hashes.
        base = UInt256((parameter.rawValue + 1) << 32)
    }

    /// Where it stands how many there are.
    public var countSlot: UInt256 { base }
    public func firstSlot(ofTerm index: UInt64) -> UInt256 { base + UInt256(1 + 2 * index) }
    public func wordSlot(ofTerm index: UInt64) -> UInt256 { base + UInt256(2 + 2 * index) }

    /// - Parameter read: The word in a slot of the contract.
    public func count<Failure: Error>(
        reading read: (UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> UInt64 {
        try read(countSlot).asUInt64 ?? 0
    }

    public func term<Failure: Error>(
        _ index: UInt64, reading read: (UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> Term {
        Term(first: try read(firstSlot(ofTerm: index)).asUInt64 ?? .max, word: try read(wordSlot(ofTerm: index)))
    }

    /// The word in force at `height`; nil: as the genesis says. The latest are looked at first.
    public func word<Failure: Error>(
        at height: Height, reading read: (UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> UInt256? {
        var index = try count(reading: read)
        while index > 0 {
            index -= 1
            let term = try term(index, reading: read)
            if term.first <= height { return term.word }
        }
        return nil
    }
}

/// What each block makes and how it is divided, as far as votes have changed it.
public struct RewardTerms: Hashable, Sendable {
    public var blockReward: UInt256
    public var split: RewardSplit

    /// Those of a genesis.
    public init(_ rules: ChainRules) { (blockReward, split) = (rules.blockReward, rules.rewardSplit) }

    /// Those of the block at `height`.
    ///
    /// - Parameter read: The word in a slot of the council's contract.
    public init<Failure: Error>(
        _ rules: ChainRules, at height: Height, reading read: (UInt256) throws(Failure) -> UInt256
    ) throws(Failure) {
        self.init(rules)
        guard rules.hasParameterVotes else { return }
        if let word = try ParameterTerms(of: .blockReward).word(at: height, reading: read) { blockReward = word }
        if let word = try ParameterTerms(of: .rewardSplit).word(at: height, reading: read) {
            split = RewardSplit(word: word)
        }
    }
}

extension ChainParameter {
    /// Why no council of such a chain may set it above zero. Its contract enforces that only with `isolatedMessages`.
    package func objection(under rules: ChainRules) -> String? {
        switch self {
        case .blockReward where rules.parent != nil:
            "a child chain cannot mint KLAY, because its parent holds none for that"
        case .baseFeeMin where rules.hardfork < .london: "a chain before London has no base fee"
        case .baseFeeMin where rules.shard != nil: "a shard has no fees, and its rangers could not pay them"
        default: nil
        }
    }
}
