import Configuration
import EVM
import EthereumChain
import Follower
import JSON
import Primitives
import Seals

/// GoQuorum: QBFT, Istanbul (its IBFT), Clique or Raft.
struct GoQuorum: ClientRules {
    static let keys = GenesisKeys(
        config: ForkKeys.shared + """
            istanbul ibft qbft transitions isQuorum isMPS txnSizeLimit maxCodeSize maxCodeSizeChangeBlock maxCodeSizeConfig
            qip714Block privacyEnhancementsBlock privacyPrecompileBlock enableGasPriceBlock
            """,
        consensus: """
            period epoch policy proposerPolicy ceil2Nby3Block testQBFTBlock allowedFutureBlockTime epochLength
            blockPeriodSeconds emptyBlockPeriodSeconds requestTimeoutSeconds maxRequestTimeoutSeconds validators
            validatorContractAddress validatorSelectionMode blockReward beneficiaryMode miningBeneficiary block algorithm
            contractSizeLimit transactionSizeLimit enhancedPermissioningEnabled privacyEnhancementsEnabled
            privacyPrecompileEnabled gasPriceEnabled miner.gaslimit 2FPlus1Enabled
            """)
    static let olderVersions = [ClientVersion(21, 10), ClientVersion(2, 5)]

    /// The gas limit that proposers raise a lower one to at once.
    private static let gasLimitFloor: Gas = 700_000_000
    /// The recipient of privacy marker transactions.
    private static let privacyPrecompile = Address(lastBytesOf: Hash32(0, 0, 0, 0x7a))

    static func canRun(_ config: JSONReader) -> Bool {
        Geth.hasForksInOrder(config) && !Besu.hasOwnSections(config)
            && (config.isTrue("isQuorum") || !GenesisKeys.hasKey(onlyFor: .besu, in: config))
    }

    /// Whether the configuration has a part that only GoQuorum can read.
    static func hasOwnSections(_ config: JSONReader) -> Bool {
        config.isTrue("isQuorum") || config.has("istanbul") || config.value("transitions")?.array != nil
    }

    private let config: JSONReader
    private let version: ClientVersion?
    /// The section of the BFT protocol that the chain begins with; the deprecated one wins.
    private let section: JSONReader?
    /// Ascending.
    private let transitions: [(start: Height, fields: JSONReader)]
    private let codeSizes: [(start: Height, fields: JSONReader)]

    private init(_ config: JSONReader, _ version: ClientVersion?) throws(JSONMismatch) {
        (self.config, self.version) = (config, version)
        let name = ["istanbul", "ibft"].first(where: config.has) ?? "qbft"
        section = try config.object(name)
        transitions = try config.transitions("transitions")
        codeSizes = try config.transitions("maxCodeSizeConfig")
    }

    static func configuration(of genesis: GenesisFields, version: ClientVersion?) throws(JSONMismatch)
        -> ChainConfiguration
    {
        let client = try GoQuorum(genesis.config, version)
        // No version has London, whatever the genesis says.
        let forks = Geth.forks(of: genesis.config, upTo: version.isBefore(22) ? .istanbul : .berlin)
        var chain = try forks.configuration(of: genesis)
        chain.seals = try Geth.clique(in: genesis.config)
        if chain.seals == nil { chain.seals = try client.seals() }
        var rules = Schedule(PermissionedRules())
        for height in try client.changes() {
            rules.change(from: height, to: try client.rules(at: height, format: chain.seals?.format[height]))
        }
        chain.rules.permissioned = rules
        chain.caveats += try client.caveats(rules)
        return chain
    }

    // MARK: Values by height

    /// The heights at which any setting changes, ascending from 0.
    private func changes() throws(JSONMismatch) -> [Height] {
        var heights = Set([0] + (transitions + codeSizes).map(\.start))
        for name in ["maxCodeSizeChangeBlock", "privacyPrecompileBlock", "enableGasPriceBlock"] {
            if let height = try config.optional(name, .uint64) { heights.insert(height) }
        }
        for name in ["testQBFTBlock", "ceil2Nby3Block"] {
            if let height = try section?.optional(name, .uint64) { heights.insert(height) }
        }
        return heights.sorted()
    }

    /// The last value that `first` and the transitions up to `height` give.
    private func latest<Value>(
        at height: Height, after first: JSONReader? = nil, _ read: (JSONReader) throws(JSONMismatch) -> Value?
    ) throws(JSONMismatch) -> Value? {
        for transition in transitions.reversed() where transition.start <= height {
            if let value = try read(transition.fields) { return value }
        }
        return try first.flatMap(read)
    }

    /// A feature that a transition's flag switches, or an older key turns on from its block.
    private func isOn(_ flag: String, orFrom key: String, at height: Height) throws(JSONMismatch) -> Bool {
        let switched = try latest(at: height) { fields throws(JSONMismatch) in try fields.optional(flag, .bool) }
        let start = try config.optional(key, .uint64)
        return switched == true || start.map { $0 <= height } == true
    }

    // MARK: Seals

    /// Nil under Raft.
    private func seals() throws(JSONMismatch) -> SealSettings? {
        guard let first = try format(at: 0) else { return nil }
        var seals = SealSettings(first)
        seals.enforcesValidatorList = false
        // 0 is round robin; what Istanbul calls sticky is 1.
        let policyKey: String = section?.has("policy") == true ? "policy" : "proposerPolicy"
        seals.takesTurns = try section?.optional(policyKey, .uint64) ?? 0 == 0
        // The deprecated section leaves the period to each node's command line.
        let timed = config.has("istanbul") ? nil : section
        for height in try changes() {
            seals.format.change(from: height, to: try format(at: height) ?? first)
            let period = try latest(at: height, after: timed) { part throws(JSONMismatch) in
                try part.positive("blockPeriodSeconds")
            }
            seals.blockPeriod.change(from: height, to: period ?? 0)
            let epoch = try latest(at: height, after: section) { part throws(JSONMismatch) in
                try part.positive(part.has("epochLength") ? "epochLength" : "epoch")
            }
            if let epoch { seals.epochLength.change(from: height, to: epoch) }
            let isRounded = try section?.optional("ceil2Nby3Block", .uint64).map { $0 <= height } == true
            let isForced = try latest(at: height) { part throws(JSONMismatch) in
                try part.optional("2FPlus1Enabled", .bool)
            }
            seals.usesTwoFPlusOne.change(from: height, to: isForced == true || !isRounded)
            try selectValidators(after: height, in: &seals)
        }
        return seals
    }

    private func format(at height: Height) throws(JSONMismatch) -> SealFormat? {
        let algorithm = try latest(at: height) { part throws(JSONMismatch) in
            try part.choice("algorithm", of: ["ibft", "istanbul", "qbft"])
        }
        let switchHeight = try section?.optional("testQBFTBlock", .uint64)
        if algorithm == "qbft" || switchHeight.map({ $0 <= height }) == true { return .qbft }
        if algorithm != nil || config.has("istanbul") || config.has("ibft") { return .istanbul }
        return config.has("qbft") ? .qbft : nil
    }

    /// What is configured at `height` selects the validators of the block after it.
    private func selectValidators(after height: Height, in seals: inout SealSettings) throws(JSONMismatch) {
        guard height < .max else { return }
        let mode = try latest(at: height, after: section) { part throws(JSONMismatch) in
            try part.choice("validatorSelectionMode", of: ["contract", "blockheader"])
        }
        let contract = try latest(at: height, after: section) { part throws(JSONMismatch) in
            try part.optional("validatorContractAddress", .hexAddress).flatMap { $0 == .zero ? nil : $0 }
        }
        seals.contract.change(from: height + 1, to: mode == "contract" ? contract : nil)
        guard mode != "contract" else { return }
        let parts = (height == 0 ? [section] : []) + transitions.filter { $0.start == height }.map(\.fields)
        for part in parts {
            if let validators = try part?.addresses("validators") { seals.overrides[height + 1] = validators }
        }
    }

    // MARK: Execution

    /// - Parameter format: Nil under Raft.
    private func rules(at height: Height, format: SealFormat?) throws(JSONMismatch) -> PermissionedRules {
        var rules = PermissionedRules()
        (rules.allowsSendersWithCode, rules.isBeneficiaryCoinbase) = (true, false)
        rules.paysMiningRewards = format == nil
        if format != .clique { rules.unenforced = [.gasLimit] }
        let floor = try latest(at: height) { part throws(JSONMismatch) in try part.positive("miner.gaslimit") }
        rules.gasLimitFloor = floor ?? Self.gasLimitFloor
        if format == .qbft {
            let reward = try latest(at: height, after: config.section("qbft")) { part throws(JSONMismatch) in
                try part.optional("blockReward", .uint256)
            }
            rules.blockReward = reward ?? 0
        }
        rules.beneficiary = try beneficiary(at: height)
        rules.codeBytesMax = try codeKiBMax(at: height).map { Int(clamping: min($0, 1 << 20)) << 10 }
        // `geth init` assumes isQuorum if the key is missing. It cannot be meant for chain 1, whose signatures are the
        // marks of private transactions.
        let chainID = try config.optional("chainId", .uint64)
        guard try config.optional("isQuorum", .bool) ?? (chainID != 1) else { return rules }
        rules.hasPrivateTransactions = true
        rules.chargesPrivateTransactions = try isOn("gasPriceEnabled", orFrom: "enableGasPriceBlock", at: height)
        var skipped = SkippedTransfers(restoresRemovedPrecompiles: !version.isBefore(2, 6))
        if try isOn("privacyPrecompileEnabled", orFrom: "privacyPrecompileBlock", at: height) {
            skipped.extraPrecompile = Self.privacyPrecompile
        }
        rules.skippedTransfers = skipped
        return rules
    }

    /// Who receives fees and reward; nil for the proposer.
    private func beneficiary(at height: Height) throws(JSONMismatch) -> Address? {
        let qbft = config.section("qbft")
        var account = try qbft?.optional("miningBeneficiary", .hexAddress)
        if let mode = try qbft?.optional("beneficiaryMode", .string) {
            account = mode.lowercased() == "fixed" ? account ?? .zero : nil
        }
        for (start, fields) in transitions where start <= height {
            let mode = try fields.optional("beneficiaryMode", .string)
            if mode == "validator" || mode == "validators" { account = nil }
            // A transition that says "fixed" without an address changes nothing.
            if let named = try fields.optional("miningBeneficiary", .hexAddress), mode == nil || mode == "fixed" {
                account = named
            }
        }
        return account
    }

    private func codeKiBMax(at height: Height) throws(JSONMismatch) -> UInt64? {
        let size = try latest(at: height) { part throws(JSONMismatch) in try part.positive("contractSizeLimit") }
        if let size { return size }
        guard codeSizes.isEmpty else { return try codeSizes.last { $0.start <= height }?.fields.positive("size") }
        return try config.optional("maxCodeSizeChangeBlock", .uint64) ?? 0 <= height
            ? config.positive("maxCodeSize") : nil
    }

    /// What no recording has confirmed, and what depends on more than the genesis.
    private func caveats(_ rules: Schedule<PermissionedRules>) throws(JSONMismatch) -> [RuleCaveat] {
        var caveats: [RuleCaveat] = []
        if rules.values.contains(where: { $0.skippedTransfers?.extraPrecompile != nil }) {
            let reason = "what a privacy marker transaction does depends on data that only its parties have"
            caveats.append(RuleCaveat(.calls(to: Self.privacyPrecompile), reason))
        }
        if rules.values.contains(where: { $0.chargesPrivateTransactions && $0.beneficiary != nil }) {
            let reason = "GoQuorum may pay the fee of a private transaction to the proposer instead of the beneficiary"
            caveats.append(RuleCaveat(.privateFees, reason))
        }
        if let change = transitions.first(where: { $0.start > 0 && $0.fields.has("epochLength") }) {
            let reason = "a GoQuorum node may keep the old epoch length after a transition until it restarts"
            caveats.append(RuleCaveat(.validatorList(from: change.start), reason))
        }
        for part in [config.section("qbft")].compactMap(\.self) + transitions.map(\.fields) {
            guard let mode = try part.optional("beneficiaryMode", .string),
                !["fixed", "validator", "validators"].contains(mode)
            else {
                continue
            }
            let reason = "\(part.path(of: "beneficiaryMode")) has a value that Firetower does not understand"
            caveats.append(RuleCaveat(.heights((try part.optional("block", .uint64) ?? 0)...Height.max), reason))
        }
        return caveats
    }
}
