public import Chain
internal import Crypto
public import JSON
internal import Primitives

/// A genesis as a JSON document.
///
///     {
///       "chainId": 1337,
///       "timestampMilliseconds": 1760000000000,
///       "gasLimit": 60000000,
///       "baseFeePerGas": "1000000000",
///       "rules": { "blockReward": "9600000000000000000", "pocFund": "0x…", "kirFund": "0x…", … },
///       "council": [ { "publicKey": "0x… (64 bytes)", "rewardAddress": "0x…" } ],
///       "alloc": { "0x…": { "balance": "10000000000000000000000" } }
///     }
///
/// Amounts are decimal digits or 0x quantities in strings. Keys under `rules` other than the two funds, and
/// `gasLimit` and `baseFeePerGas`, have the chain's defaults. `alloc` is that of geth's genesis files.
public struct GenesisFile: Sendable {
    public let genesis: Genesis

    public init(_ genesis: Genesis) {
        self.genesis = genesis
    }

    /// Reads the genesis in `file`.
    public init(file: String) throws(ConfigurationError) {
        self = try JSONValue.reading(file) { (document) throws(ConfigurationError) in
            try Self(document: document, file: file)
        }
    }

    /// Reads a parsed document; `file` names it in errors.
    public init(document: JSONValue, file: String) throws(ConfigurationError) {
        let root = JSONField(document, file: file)
        try root.object([
            "chainId", "timestampMilliseconds", "gasLimit", "baseFeePerGas", "rules", "council", "alloc",
        ])
        let members = try root["council"].councilMembers()
        let rules = try root["rules"].chainRules(chainID: try root["chainId"].unsigned(1...Transaction.chainIDMax))
        let accounts = try root["alloc"].allocation()
        let timestamp = try root["timestampMilliseconds"].unsigned()
        let gasLimit = try root["gasLimit"].present?.unsigned() ?? 60_000_000
        let baseFee = try root["baseFeePerGas"].present?.amount() ?? 1_000_000_000
        let council: Council
        do throws(CouncilError) {
            council = try Council(members)
        } catch {
            throw .wrong(file: file, keyPath: "council", expected: "a valid council", found: "\(error)")
        }
        do throws(GenesisError) {
            genesis = try Genesis(
                rules: rules, council: council, timestampMilliseconds: timestamp, gasLimit: gasLimit,
                baseFeePerGas: baseFee, accounts: accounts)
        } catch {
            throw .wrong(file: file, keyPath: "", expected: "a valid genesis", found: "\(error)")
        }
    }

    public func write(to file: String) throws(ConfigurationError) {
        try SettingsFile.write(json.json(pretty: true), to: file)
    }

    /// The document that `init(document:file:)` reads.
    public var json: JSONValue {
        [
            "chainId": .integer(Int64(clamping: genesis.rules.chainID)),
            "timestampMilliseconds": .integer(Int64(clamping: genesis.timestampMilliseconds)),
            "gasLimit": .integer(Int64(clamping: genesis.gasLimit)),
            "baseFeePerGas": .string(genesis.baseFeePerGas.description),
            "rules": genesis.rules.json,
            "council": .array(
                genesis.council.members.map { member in
                    [
                        "publicKey": .string(member.publicKey.bytes.hex),
                        "rewardAddress": .string(member.rewardAddress.hex),
                    ]
                }),
            "alloc": .object(
                [String: JSONValue](
                    genesis.writtenAccounts.map { ($0.address.hex, $0.json) },
                    uniquingKeysWith: { first, _ in first })),
        ]
    }
}

extension Genesis {
    /// Those that do not follow from the rules.
    fileprivate var writtenAccounts: [GenesisAccount] {
        let implied = Set(Genesis.accounts(impliedBy: rules, council).map(\.address))
        return accounts.filter { !implied.contains($0.address) }
    }
}

extension JSONField {
    /// The longest code of a contract, in bytes.
    func codeBytes() throws(ConfigurationError) -> Int {
        try integer(ChainRules.codeBytesUsual...ChainRules.codeBytesLimit)
    }
}

extension ChainRules {
    fileprivate var json: JSONValue {
        var members: [String: JSONValue] = [
            "transactionGasMax": .integer(Int64(clamping: transactionGasMax)),
            "blockReward": .string(blockReward.description),
            "rewardSplit": [
                "proposer": .integer(Int64(clamping: rewardSplit.proposer)),
                "pocFund": .integer(Int64(clamping: rewardSplit.poc)),
                "kirFund": .integer(Int64(clamping: rewardSplit.kir)),
            ],
            "pocFund": .string(pocFund.hex),
            "kirFund": .string(kirFund.hex),
            "committeeSizeMax": .integer(Int64(committeeSizeMax)),
            "timestampDriftMilliseconds": .integer(Int64(clamping: timestampDriftMilliseconds)),
            "elasticity": .integer(Int64(clamping: elasticity)),
            "baseFeeChangeDenominator": .integer(Int64(clamping: baseFeeChangeDenominator)),
            "gasLimitBoundDivisor": .integer(Int64(clamping: gasLimitBoundDivisor)),
            "gasLimitMin": .integer(Int64(clamping: gasLimitMin)),
        ]
        // Programs that do not know the rule can go on reading the files of chains without it.
        if hasFixedBaseFee { members["fixedBaseFee"] = true }
        if hasCouncilVotes { members["councilVotes"] = true }
        if hasParameterVotes { members["parameterVotes"] = true }
        if let economy { members["economy"] = economy.json }
        if hasKlaytnTransactions { members["klaytnTransactions"] = true }
        if hasCourt { members["court"] = true }
        if !features.isEmpty { members["features"] = features.json }
        if canHaveChildren { members["children"] = true }
        if let parent { members["parent"] = parent.json }
        if isForDevelopment { members["development"] = true }
        if codeBytesMax != Self.codeBytesUsual { members["codeBytesMax"] = .integer(Int64(codeBytesMax)) }
        return .object(members)
    }
}

extension JSONField {
    fileprivate func councilMembers() throws(ConfigurationError) -> [CouncilMember] {
        var members: [CouncilMember] = []
        for field in try array(max: Council.memberMax) {
            try field.object(["publicKey", "rewardAddress"])
            members.append(
                CouncilMember(
                    publicKey: try field["publicKey"].nodePublicKey(),
                    rewardAddress: try field["rewardAddress"].address()))
        }
        return members
    }

    fileprivate func chainRules(chainID: UInt64) throws(ConfigurationError) -> ChainRules {
        try object([
            "transactionGasMax", "blockReward", "rewardSplit", "pocFund", "kirFund", "committeeSizeMax",
            "timestampDriftMilliseconds", "elasticity", "baseFeeChangeDenominator", "gasLimitBoundDivisor",
            "gasLimitMin", "fixedBaseFee", "councilVotes", "parameterVotes", "development", "codeBytesMax",
            "economy", "children", "parent", "klaytnTransactions", "court", "features",
        ])
        var rules = ChainRules(
            chainID: chainID, pocFund: try self["pocFund"].address(), kirFund: try self["kirFund"].address())
        func read(_ key: String, _ current: UInt64) throws(ConfigurationError) -> UInt64 {
            try self[key].present?.unsigned() ?? current
        }
        rules.transactionGasMax = try read("transactionGasMax", rules.transactionGasMax)
        rules.blockReward = try self["blockReward"].present?.amount() ?? rules.blockReward
        rules.rewardSplit = try self["rewardSplit"].present?.rewardSplit() ?? rules.rewardSplit
        rules.committeeSizeMax =
            try self["committeeSizeMax"].present?.integer(1...Council.memberMax) ?? rules.committeeSizeMax
        rules.timestampDriftMilliseconds = try read("timestampDriftMilliseconds", rules.timestampDriftMilliseconds)
        rules.elasticity = try read("elasticity", rules.elasticity)
        rules.baseFeeChangeDenominator = try read("baseFeeChangeDenominator", rules.baseFeeChangeDenominator)
        rules.gasLimitBoundDivisor = try read("gasLimitBoundDivisor", rules.gasLimitBoundDivisor)
        rules.gasLimitMin = try read("gasLimitMin", rules.gasLimitMin)
        rules.hasFixedBaseFee = try self["fixedBaseFee"].present?.bool() ?? false
        rules.hasCouncilVotes = try self["councilVotes"].present?.bool() ?? false
        rules.hasParameterVotes = try self["parameterVotes"].present?.bool() ?? false
        rules.economy = try self["economy"].present?.economy()
        rules.hasKlaytnTransactions = try self["klaytnTransactions"].present?.bool() ?? false
        rules.hasCourt = try self["court"].present?.bool() ?? false
        rules.features = try self["features"].present?.features() ?? []
        rules.canHaveChildren = try self["children"].present?.bool() ?? false
        rules.parent = try self["parent"].present?.parentTerms()
        rules.isForDevelopment = try self["development"].present?.bool() ?? false
        rules.codeBytesMax = try self["codeBytesMax"].present?.codeBytes() ?? rules.codeBytesMax
        return rules
    }
}
