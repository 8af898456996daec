import Configuration
import EVM
import EthereumChain
import Follower
import JSON
import Primitives
import Seals

/// Besu: QBFT, IBFT 2.0, Clique, blocks of the first IBFT that it has imported, or Ethereum's own consensus.
struct Besu: ClientRules {
    static let keys = GenesisKeys(
        config: ForkKeys.shared + """
            ibft ibft2 qbft transitions constantinopleFixBlock zeroBaseFee fixedBaseFee contractSizeLimit evmStackSize ecCurve
            withdrawalRequestContractAddress consolidationRequestContractAddress terminalBlockNumber terminalBlockHash
            fixedDifficulty discovery checkpoint
            """,
        consensus: """
            epochLength blockPeriodSeconds xBlockPeriodMilliseconds emptyBlockPeriodSeconds xEmptyBlockPeriodSeconds
            requestTimeoutSeconds blockReward miningBeneficiary perTxGasLimit validatorContractAddress startBlock
            createEmptyBlocks policy ceil2Nby3Block gossipedHistoryLimit messageQueueLimit duplicateMessageLimit
            futureMessagesLimit futureMessagesMaxDistance block validators validatorSelectionMode
            """)
    static let padsAddresses: Bool = true
    static let olderVersions = [ClientVersion(25, 12), ClientVersion(23, 10)]

    /// In the order in which a network can migrate through them.
    private static let formats: [(name: String, format: SealFormat)] = [
        ("clique", .clique), ("ibft", .istanbul), ("ibft2", .ibft2), ("qbft", .qbft),
    ]
    /// A transition's `block` from here on is a timestamp beyond doubt.
    private static let timestampMin: UInt64 = 1_000_000_000

    static func canRun(_ config: JSONReader) -> Bool {
        hasOwnSections(config)
            || !(GoQuorum.hasOwnSections(config) || config.has("ibft")
                || config.section("clique")?.has("period") == true)
    }

    /// Whether the configuration has a part that only Besu can read.
    static func hasOwnSections(_ config: JSONReader) -> Bool {
        config.has("ibft2") || config.section("transitions") != nil || config.section("qbft")?.has("startBlock") == true
            || config.section("clique")?.has("blockPeriodSeconds") == true
    }

    private let config: JSONReader
    private let version: ClientVersion?
    /// Transitions from this value on name a timestamp instead of a height.
    private let timesFrom: UInt64?
    /// The rules before any consensus section has changed them.
    private var base = PermissionedRules()
    private var chain: ChainConfiguration

    static func configuration(of genesis: GenesisFields, version: ClientVersion?) throws(JSONMismatch)
        -> ChainConfiguration
    {
        var client = try Besu(genesis, version)
        try client.readFees(genesis.document)
        try client.readConsensus()
        try client.readSystemCalls()
        try client.noteCaveats()
        return client.chain
    }

    private init(_ genesis: GenesisFields, _ version: ClientVersion?) throws(JSONMismatch) {
        (config, self.version) = (genesis.config, version)
        timesFrom = version.isBefore(24) ? nil : try ForkKeys.firstTime(in: config)
        // A milestone implies all earlier ones, so those that only delayed the difficulty bomb count too.
        var forks = ForkKeys()
        forks.byHeight += [
            ("constantinopleFixBlock", .petersburg), ("muirGlacierBlock", .istanbul), ("arrowGlacierBlock", .london),
            ("grayGlacierBlock", .london), ("mergeNetSplitBlock", .paris),
        ]
        forks.byHeight.sort { $0.fork < $1.fork }
        chain = try forks.configuration(of: genesis)
        base.codeBytesMax = try config.optional("contractSizeLimit", .uint64).map { Int(clamping: $0) }
    }

    private mutating func readFees(_ document: JSONReader) throws(JSONMismatch) {
        let named = try document.optional("baseFeePerGas", .uint256)
        chain.rules.londonBaseFee = named ?? EthereumRules.initialBaseFee
        chain.baseFee = try config.optional("londonBlock", .uint64) == 0 ? chain.rules.londonBaseFee : named
        if try config.optional("fixedBaseFee", .bool) == true { base.baseFee = .chosen }
        if try config.optional("zeroBaseFee", .bool) == true { base.baseFee = .fixed(0) }
    }

    // MARK: Consensus

    private mutating func readConsensus() throws(JSONMismatch) {
        let terminal = try config.optional("terminalTotalDifficulty", .uint256)
        let parts = terminal == 0 ? [] : Self.formats.filter { config.has($0.name) }
        guard let first = parts.first else {
            guard base != PermissionedRules() else { return }
            base.paysMiningRewards = true
            return chain.rules.permissioned = Schedule(base)
        }
        var (seals, rules) = (SealSettings(first.format), Schedule(base))
        seals.endsAtMerge = terminal != nil
        let migration = parts.count > 1 ? try config.object("qbft")?.optional("startBlock", .uint64) ?? 0 : nil
        for (name, format) in parts {
            guard let section = try config.object(name) else { continue }
            let start = format == .qbft ? migration ?? 0 : 0
            let end = format == .qbft ? .max : migration ?? .max
            var current = try begin(format, section, from: start, &seals)
            rules.change(from: start, to: current)
            for (value, fields) in try config.section("transitions")?.transitions(name) ?? [] where value < end {
                let (from, isTime) = (max(value, start), timesFrom.map { value >= $0 && value > start } == true)
                try apply(fields, from: from, isTime: isTime, &seals)
                if format == .qbft || format == .ibft2 { try applyRewards(fields, to: &current) }
                rules.change(from: from, isTime: isTime, to: current)
            }
        }
        (chain.seals, chain.rules.permissioned) = (seals, rules)
        if let migration, migration > 0 {
            let reason = "Besu may count epochs from the block at which the network moved to QBFT"
            chain.caveats.append(RuleCaveat(.validatorList(from: migration), reason))
        }
    }

    /// A section stands alone: what it does not name has its default, not the value of the section before.
    private func begin(
        _ format: SealFormat, _ section: JSONReader, from start: Height, _ seals: inout SealSettings
    ) throws(JSONMismatch) -> PermissionedRules {
        seals.format.change(from: start, to: format)
        seals.epochLength.change(from: start, to: try section.positive("epochLength") ?? 30_000)
        seals.blockPeriod.change(from: start, to: try period(in: section) ?? (format == .clique ? 15 : 1))
        seals.usesTwoFPlusOne.change(from: start, to: format == .istanbul)
        var rules = base
        switch format {
        case .clique: return rules
        case .istanbul:
            let end = try config.object("qbft")?.optional("startBlock", .uint64) ?? .max
            if let height = try section.optional("ceil2Nby3Block", .uint64), height < end {
                seals.usesTwoFPlusOne.change(from: height, to: false)
            }
            return rules
        case .qbft: seals.contract.change(from: start, to: try contract(in: section))
        case .ibft2: break
        }
        rules.unenforced = [.baseFee]
        try applyRewards(section, to: &rules)
        return rules
    }

    private mutating func apply(
        _ transition: JSONReader, from start: UInt64, isTime: Bool, _ seals: inout SealSettings
    ) throws(JSONMismatch) {
        // Milliseconds in the section keep overriding the seconds of a transition.
        let hasMilliseconds = Self.formats.contains { config.section($0.name)?.has("xBlockPeriodMilliseconds") == true }
        if let period = try period(in: transition), !hasMilliseconds || transition.has("xBlockPeriodMilliseconds") {
            seals.blockPeriod.change(from: start, isTime: isTime, to: period)
        }
        // An address without a mode changes nothing.
        if let mode = try transition.choice("validatorSelectionMode", of: ["contract", "blockheader"]) {
            let contract = mode == "contract" ? try contract(in: transition) : nil
            seals.contract.change(from: start, isTime: isTime && !version.isBefore(26, 1), to: contract)
        }
        guard let validators = try transition.addresses("validators") else { return }
        seals.overrides[start] = validators
        if isTime, start >= Self.timestampMin {
            let reason = "Firetower does not apply a list of validators in a transition by timestamp"
            chain.caveats.append(RuleCaveat(.fromTime(start), reason))
        }
    }

    private func applyRewards(_ fields: JSONReader, to rules: inout PermissionedRules) throws(JSONMismatch) {
        if let reward = try fields.optional("blockReward", .uint256) { rules.blockReward = reward }
        // An empty string clears the beneficiary; the zero address is paid like any other.
        if let text = try fields.optional("miningBeneficiary", .string) {
            rules.beneficiary =
                text.allSatisfy(\.isWhitespace) ? nil : try fields.optional("miningBeneficiary", .hexAddress)
        }
        if let limit = try fields.optional("perTxGasLimit", .uint64) {
            rules.transactionGasMax = limit == 0 ? .max : limit
        }
    }

    /// In whole seconds, which is all that timestamps show.
    private func period(in fields: JSONReader) throws(JSONMismatch) -> UInt64? {
        if let milliseconds = try fields.positive("xBlockPeriodMilliseconds") { return milliseconds / 1_000 }
        return try fields.optional("blockPeriodSeconds", .uint64)
    }

    private func contract(in fields: JSONReader) throws(JSONMismatch) -> Address? {
        try fields.optional("validatorContractAddress", .hexAddress).flatMap { $0 == .zero ? nil : $0 }
    }

    // MARK: The rest

    private mutating func readSystemCalls() throws(JSONMismatch) {
        let withdrawals = try config.optional("withdrawalRequestContractAddress", .hexAddress)
        let consolidations = try config.optional("consolidationRequestContractAddress", .hexAddress)
        if let withdrawals, let consolidations, config.has("depositContractAddress") {
            (chain.rules.systemCalls.withdrawals, chain.rules.systemCalls.consolidations) = (
                withdrawals, consolidations
            )
        } else if Self.formats.contains(where: { config.has($0.name) }) {
            chain.rules.systemCalls.collectsRequests = false
            chain.rules.systemCalls.recordsHistory = version.isBefore(26, 1)
        }
    }

    private mutating func noteCaveats() throws(JSONMismatch) {
        if let size = try config.optional("evmStackSize", .uint64), size != 1_024 {
            chain.caveats.append(RuleCaveat(.everything, "Firetower ignores evmStackSize: its stack has 1,024 words"))
        }
        if let curve = try config.optional("ecCurve", .string), curve.lowercased() != "secp256k1" {
            chain.caveats.append(
                RuleCaveat(.everything, "Firetower ignores ecCurve: it checks secp256k1 signatures only"))
        }
        if chain.baseFee == nil, !config.has("londonBlock"), timesFrom != nil, base.baseFee == .market {
            chain.caveats.append(
                RuleCaveat(.heights(1...1), "the genesis activates a fork after London without londonBlock"))
        }
    }
}
