public import Chain
import JSON
public import LinkModel
import NativeCalls
public import Primitives
public import ToolProfiles

/// Declares every key of a manifest. To add a setting, add a property here.
///
/// Each property appears under its name on `TestnetManifest` and `Up.Wishes`, and a `NodeSetting` also on
/// `NodeConfiguration`. The help of `up` and the configuration reference list the settings in this order.
public final class SettingTable: Sendable {
    package static let shared: SettingTable = .init()
    package static let all: [any SettingDeclaration] = Mirror(reflecting: shared).children.compactMap {
        $0.value as? any SettingDeclaration
    }

    public let council: NetworkSetting<Int> = .init(
        "council", alias: "validators", .integer(in: 1...TestnetManifest.councilMax), default: 4,
        "Number of validators, at most \(TestnetManifest.councilMax)",
        option: .init(
            "validators", value: "number", help: "The number of validators, named cn1, cn2, … (default: 4)."),
        fixed: { ($0.council == $1.validators, $1.validators.counted("validator")) })

    public let rangers: NetworkSetting<Int> = .init(
        "rangers", .integer(in: 0...TestnetManifest.rangersMax), default: 2,
        "Number of rangers, at most \(TestnetManifest.rangersMax)",
        option: .init("rangers", value: "number", help: "The number of rangers, named rn1, rn2, … (default: 2)."),
        fixed: { ($0.rangers == $1.rangers, $1.rangers.counted("ranger")) })

    public let blockTime: NodeSetting<Duration> = .init(
        "blockTime", .duration, default: .seconds(1),
        #"Minimum time between blocks; `"0"` means as fast as possible"#,
        option: .init(
            "block-time", value: "time", help: "The minimum time between blocks; 0 means no delay (default: 1s)."),
        optionFormat: .text("a duration such as 1s, 250ms or 0", parse: { Duration(text: $0) }, write: { $0.text }))

    public let emptyBlockPeriod: NodeSetting<Duration?> = .init(
        "emptyBlockPeriod", .optional(.duration), default: nil,
        shownAs: #"the block time, or `"1s"` if that is 0"#, traits: [.rootOnly],
        """
        How long to wait before producing an empty block. A block with transactions still follows the block time. If this \
        exceeds 10 seconds, `up` returns without waiting for a block
        """)

    public let roundTimeout: NodeSetting<Duration?> = .init(
        "roundTimeout",
        .optional(.duration.requiring(#"a duration above 0 and up to "1h""#) { $0 > .zero && $0 <= .seconds(3_600) }),
        default: nil,
        shownAs: #"half the block time, and at least `"500ms"`"#,
        "How long round 0 may take. Each later round gets twice as long, up to 10 seconds")

    public let regions: NodeSetting<[String]> = .init(
        "regions", Geography.regionsFormat, default: [],
        "The [regions](../guides/lab.md#place-nodes-in-regions) that validators take in turn, and so do rangers",
        option: .init(
            "regions", value: "names",
            help: "Spread the nodes over regions, such as virginia,london,tokyo, with their latencies."),
        optionFormat: Geography.regionsOptionFormat)

    public let links: NodeSetting<[String: LinkRule]> = .init(
        "links", Geography.linksFormat, default: [:],
        #"One-way delays: `{ "all": "40ms", "virginia-tokyo": { "delay": "80ms", "jitter": "5ms" } }`"#)

    public let basePort: NetworkSetting<Int> = .init(
        "basePort", .integer(in: 1024...TestnetManifest.basePortMax), default: 8545,
        "See [Ports](#ports)",
        option: .init(
            "base-port", value: "port",
            help: "The JSON-RPC port of the first node; 0 picks free ports for a new network (default: 8545)."),
        optionFormat: .integer.requiring("1024 to \(TestnetManifest.basePortMax)") {
            $0 == 0 || (1024...TestnetManifest.basePortMax).contains($0)
        })

    public let unlockAccounts: NetworkSetting<Bool> = .init(
        "unlockAccounts", .bool, default: true, traits: [.inheritedByShards, .restriction],
        "Nodes sign transactions for the funded accounts. `up --locked` sets it to `false`",
        option: .init(
            "locked", implies: "false",
            help: "Lock the development accounts: nodes sign no transactions, and eth_accounts is empty."))

    public let chainID: NetworkSetting<UInt64> = .init(
        "chainId", .integer(in: TestnetManifest.chainIDs), default: 1337, traits: [.fixed],
        #"The default is what wallets expect for "Localhost 8545""#,
        option: .init(
            "chain-id", value: "number", group: .genesis, help: "The chain id (default: 1337, or 31337 like anvil)."))

    public let gasLimit: NetworkSetting<Gas> = .init(
        "gasLimit", .integer(in: TestnetManifest.gasLimits), default: 60_000_000, traits: [.inheritedByShards],
        "Block gas limit",
        option: .init(
            "gas-limit", value: "number", group: .genesis,
            help: "The gas limit of a block (default: 60000000; 30000000 like anvil, 500000000 like kaia)."),
        fixed: { ($0.gasLimit == $1.genesis.gasLimit, "a gas limit of \($1.genesis.gasLimit.grouped)") })

    public let baseFeePerGas: NetworkSetting<UInt256?> = .init(
        "baseFeePerGas", .optional(.amount), default: nil, shownAs: #"`"1000000000"`"#,
        "Base fee of the first block, in peb. With 0, the base fee stays 0 and transactions are free",
        fixed: {
            // A child chain does not get a tool's minimum.
            let minimum: UInt256? = $0.emulation.profile.baseFeeBounds?.lowerBound
            let usual: UInt256 =
                minimum != nil && $1.rules.parent != nil ? 0 : minimum ?? TestnetManifest.defaultBaseFee
            let fee: UInt256 = $1.rules.hardfork < .london ? 0 : $0.baseFeePerGas ?? usual
            return (fee == $1.genesis.baseFeePerGas, "an initial base fee of \($1.genesis.baseFeePerGas.grouped) peb")
        })

    public let blockReward: NetworkSetting<UInt256?> = .init(
        "blockReward", .optional(.amount), default: nil, shownAs: "9.6 KLAY, or 0 like anvil or Hardhat",
        "KLAY minted per block",
        fixed: {
            let wanted: UInt256 = $0.blockReward ?? ChainRules.defaults.blockReward
            let actual: UInt256 = $1.rules.blockReward
            return (wanted == actual, "a block reward of \(actual.formattedKLAY(versus: wanted).own)")
        })

    public let rewardSplit: NetworkSetting<RewardSplit> = .init(
        "rewardSplit", .rewardSplit, default: .init(), shownAs: "34/54/12",
        #"The split of the block reward in percent: `{ "proposer": 34, "pocFund": 54, "kirFund": 12 }`"#,
        fixed: { ($0.rewardSplit == $1.rules.rewardSplit, "a different reward split") })

    public let rewardToken: NetworkSetting<RewardToken?> = .init(
        "rewardToken", .optional(.rewardToken), default: nil,
        """
        A child chain's [reward token](../features/bridge.md#reward-tokens): `"2.5 SHOP"` per block, or `{ "name": "Shop \
        Points", "symbol": "SHOP", "perBlock": 2.5 }`
        """,
        option: .init(
            "reward-token", value: "reward",
            help: "Reward each block of a new child chain in a token of its own, such as '2.5 SHOP'."),
        fixed: {
            let actual: String? = $1.rules.rewardToken.map {
                "a reward of \(RewardToken.formatted($0.perBlock, symbol: $0.symbol)) (\($0.name)) per block"
            }
            return ($0.rewardToken == $1.rules.rewardToken, actual ?? "no reward token")
        })

    public let committeeSizeMax: NetworkSetting<Int?> = .init(
        "committeeSizeMax", .optional(.integer(in: 1...TestnetManifest.councilMax)), default: nil,
        shownAs: "`\(ChainRules.defaults.committeeSizeMax)`",
        "If the council is larger, a committee of this size is drawn for each height",
        fixed: {
            let size: Int = $0.committeeSizeMax ?? ChainRules.defaults.committeeSizeMax
            return (
                size == $1.rules.committeeSizeMax, "a maximum committee size of \($1.rules.committeeSizeMax.grouped)"
            )
        })

    public let development: NodeSetting<Bool?> = .init(
        "development", .optional(.bool), default: nil, shownAs: "same as `allowFaultInjection`",
        traits: [.rootOnly, .restriction],
        """
        Nodes serve [cheat codes](../guides/cheat-codes.md), including impersonation. On a chain that was created without \
        it, no cheat code is ever valid
        """)

    public let codeBytesMax: NetworkSetting<Int?> = .init(
        "codeBytesMax", .optional(.codeSize), default: nil, shownAs: "that of the hardfork",
        traits: [.inheritedByShards],
        "Maximum size of a contract's code in bytes; can be raised up to 131072",
        fixed: {
            let size: Int = $0.codeBytesMax ?? $1.rules.hardfork.codeBytesMax
            return (size == $1.rules.codeBytesMax, "a contract size limit of \($1.rules.codeBytesMax.counted("byte"))")
        })

    public let economy: NetworkSetting<EconomyRules?> = .init(
        "economy", .economy, default: nil, shownAs: "`false`",
        "Enables [staking, slashing and rewards](../features/economy.md)",
        option: .init(
            "economy", implies: "true", help: "Enable staking, slashing and contribution rewards on a new network."),
        fixed: {
            ($0.economy == $1.rules.economy, $1.rules.economy == nil ? "no economy" : "different economy settings")
        })

    public let children: NetworkSetting<Bool> = .init(
        "children", .bool, default: true,
        "Whether the chain accepts [child chains](../features/child-chains.md). Under Amsterdam it cannot",
        option: .init(
            "children", implies: "true",
            help:
                "Allow child chains on a new network, even if the manifest disables them. They are allowed by default."),
        fixed: { compare("child chains", $0.children, $1.rules.canHaveChildren) })

    public let klaytnTransactions: NetworkSetting<Bool> = .init(
        "klaytnTransactions", .bool, default: true,
        """
        Enables [fee delegation and account keys](../features/klaytn.md). Under `rules` in a genesis file, the \
        default is `false`
        """,
        fixed: { compare("Klaytn transaction types", $0.klaytnTransactions, $1.rules.hasKlaytnTransactions) })

    public let shards: NetworkSetting<UInt8?> = .init(
        "shards", .optional(.integer(in: ShardRules.counts)), default: nil,
        "Creates 2 to 16 [shards](../features/shards.md) below the chain, and their router",
        option: .init(
            "shards", value: "number",
            help: "Create this many shards below a new network, and a router on the port below the base port."),
        fixed: { ($0.shards == $1.rules.shards?.count, $1.rules.shards.map { "\($0.count) shards" } ?? "no shards") })

    public let court: NetworkSetting<Bool> = .init(
        "court", .bool, default: true,
        "Enables the [court](../features/tasks.md). Under `rules` in a genesis file, the default is `false`",
        fixed: { ($0.court == $1.rules.hasCourt, $1.rules.hasCourt ? "a court" : "no court") })

    public let rangersChallenge: NodeSetting<ChallengePolicy?> = .init(
        "rangersChallenge", .optional(ChallengePolicy.format), default: nil, shownAs: #"`"fallback"`"#,
        nodeDefault: ChallengePolicy.never, traits: [.rootOnly],
        """
        When rangers [challenge](../features/tasks.md#rangers-as-challengers) a false claim in the court: \
        `"fallback"` if nobody else does, `true` at once, `false` never. The default on a child chain is `false`
        """)

    public let features: NetworkSetting<[FeatureEntry]> = .init(
        "features", .installedFeatures, default: [],
        """
        Features beyond the built-in ones, by name: `{ "NAME": true }` or `{ "NAME": { "version": 1, "parameters": { \
        "KEY": 10 } } }`. Parameters are named numbers, or bytes in hex. In a genesis file, the key is under \
        `rules`. A chain that lists features has [rules version 11](../internals/rules-versions.md)
        """,
        fixed: {
            let chosen: [FeatureEntry] = $1.rules.features.withoutAmendments.withoutOptions
            let isSame: Bool = $0.features == chosen.filter { $0.name != ShardRules.featureName }
            return (isSame, chosen.isEmpty ? "no features" : "different features")
        })

    public let hardfork: NetworkSetting<Hardfork> = .init(
        "hardfork", .keyword, default: .osaka,
        "[Ethereum's rules](../guides/anvil.md#choose-a-hardfork)",
        fixed: { ($0.hardfork == $1.rules.hardfork, "the hardfork \($1.rules.hardfork)") })

    public let blobSchedule: NetworkSetting<BlobSchedule?> = .init(
        "blobSchedule", .optional(BlobSchedule.format), default: nil, shownAs: "that of the hardfork",
        "The [blob schedule](../guides/blobs.md#schedules) of a chain that has blobs",
        fixed: {
            guard let actual = $1.rules.blobs?.schedule else {
                return ($0.blobSchedule == nil || $0.blobRules == nil, "no blobs")
            }
            return ($0.blobSchedule ?? actual == actual, "another blob schedule, with at most \(actual.max) per block")
        })

    public let timestamp: NetworkSetting<UInt64?> = .init(
        "timestamp", .optional(.integer(in: 0...Override.timestampMax)), default: nil, shownAs: "now",
        "The time of block 0 in Unix seconds, at which the chain's clock starts",
        fixed: {
            let actual: UInt64 = $1.genesis.timestampMilliseconds
            return ($0.timestamp.map { $0 * 1_000 == actual } ?? true, "another timestamp in block 0")
        })

    public let accounts: NetworkSetting<Int> = .init(
        "accounts", .integer(in: 1...TestnetManifest.accountsMax), default: 10, traits: [.inheritedByShards],
        "Number of funded development accounts",
        option: .init(
            "a", "accounts", value: "number", group: .genesis, help: "The number of funded accounts (default: 10)."),
        fixed: { ($0.accounts == $1.accounts, $1.accounts.counted("development account")) })

    public let accountBalance: NetworkSetting<UInt256> = .init(
        "accountBalance", .amount, default: UInt64(10_000).klay, shownAs: "10,000 KLAY",
        "Balance of each development account",
        option: .init("balance", value: "KLAY", group: .genesis, help: "The balance of each account (default: 10000)."),
        optionFormat: .text("an amount of KLAY", parse: { UInt256(typedKLAY: $0) }, write: { $0.formattedKLAY }),
        fixed: { ($1.hasRequestedBalances, "different balances in its development accounts") })

    public let mnemonic: NetworkSetting<Secret<String>> = .init(
        "mnemonic", JSONFormat<String>.string.secret, default: Access.publicMnemonic,
        shownAs: "`test … junk`; random with a token; the parent's on a child chain", traits: [.inheritedByShards],
        "The BIP-39 mnemonic of the development accounts, 12 to 24 English words",
        option: .init("m", "mnemonic", value: "words", group: .genesis, help: "The BIP-39 mnemonic of the accounts."),
        fixed: { ($1.hasRequestedMnemonic, "accounts from a different mnemonic") })

    public let alloc: NetworkSetting<[GenesisAccount]> = .init(
        "alloc", .allocation(max: TestnetManifest.allocMax), default: [],
        """
        More genesis accounts: `{ "0x…": "5000 KLAY" }`, or geth's format with `balance`, `nonce`, `code` and \
        `storage`
        """,
        fixed: { ($1.hasRequestedAllocation, "genesis accounts that differ from alloc") })

    public let fork: NetworkSetting<ForkSettings?> = .init(
        "fork", .optional(ForkSettings.format), default: nil, traits: [.fixed],
        """
        A [fork](../guides/fork.md): a URL, or an object with `url`, `blockNumber`, `headers`, `offline`, `cache`, \
        `fallbackUrls`, `noNodeInfo`, `stateByNumber`, `asEthereum`, `timeout`, `retries` and `retryBackoff`
        """)

    public let logLevel: NodeSetting<LogLevel> = .init(
        "logLevel", .keyword, default: .info,
        "Log level of the nodes, from `trace` to `critical`")

    public let hosts: NetworkSetting<NodeHosts?> = .init(
        "hosts", .optional(NodeHosts.format), default: nil,
        """
        Addresses of nodes on separate machines: `{ "cn1": "192.0.2.1", … }`, or one pattern such as \
        `"{node}.example.org"`
        """)

    public let rpcHost: NetworkSetting<String> = .init(
        "rpcHost", NodeHosts.hostFormat, default: "127.0.0.1", traits: [.inheritedByShards],
        "Address on which JSON-RPC listens. With an address beyond loopback, the network gets an `rpcToken`")

    public let rpcHostNames: NodeSetting<[String]> = .init(
        "rpcHostNames", .array(.trimmed, max: NodeConfiguration.rpcNamesMax), default: [],
        "Host names that clients may use, besides localhost and IP addresses; `*` allows any")

    public let rpcOrigins: NodeSetting<[String]> = .init(
        "rpcOrigins", .array(.trimmed, max: NodeConfiguration.rpcNamesMax), default: [],
        "Web origins that may call the nodes (CORS), besides loopback origins; `*` allows any")

    public let rpcToken: NodeSetting<Secret<String>?> = .init(
        "rpcToken", RPCToken.settingFormat, default: nil, shownAs: "random if other machines can reach the nodes",
        """
        A secret that clients must send to [control the network or have nodes sign](../guides/access.md). In a manifest, \
        `true` generates one, and only `false` omits or removes it
        """)

    public let allowFaultInjection: NodeSetting<Bool> = .init(
        "allowFaultInjection", .bool, default: true, nodeDefault: false, traits: [.restriction],
        "Enables `firetower inject`")

    public let allowUnprotected: NodeSetting<Bool> = .init(
        "allowUnprotected", .bool, default: true, nodeDefault: false, traits: [.restriction],
        "Accept transactions without EIP-155 replay protection")

    public let recoverByItself: NodeSetting<Bool> = .init(
        "recoverByItself", .bool, default: false, traits: [.rootOnly],
        """
        After an invalid block is sealed, [recover](../guides/rollback.md#recover-from-an-invalid-block) \
        automatically and remove its signers
        """)

    public let tool: NodeSetting<EmulatedTool?> = .init(
        "like", .optional(.keyword), default: nil, traits: [.needsCheatCodes],
        """
        `"anvil"` or `"hardhat"`: nodes [take that tool's place](../guides/anvil.md), which changes the defaults of \
        other keys. `"kaia"`: an ordinary network with [Kaia's fees and limits](../features/klaytn.md#run-like-kaia)
        """,
        option: .init(
            "like", value: "tool",
            help: "Take the place of anvil or hardhat: use its client version, its chain id and automine. "
                + "With kaia, use Kaia's fees, limits and pool rules."),
        optionFormat: .optional(.choice.described(as: "anvil, hardhat or kaia")))

    public let automine: NodeSetting<Bool?> = .init(
        "automine", .optional(.bool), default: nil, shownAs: "`true` like anvil or Hardhat without a block time",
        traits: [.needsCheatCodes],
        """
        The [mining mode](../guides/cheat-codes.md#control-block-production) until a cheat code sets one: `true` \
        mines for each transaction, `false` only on request. Either overrides `blockTime`
        """)

    public let mixedMining: NodeSetting<Bool> = .init(
        "mixedMining", .bool, default: false, traits: [.needsCheatCodes],
        "With `like`: mine for each transaction, and also after `emptyBlockPeriod`")

    public let autoImpersonate: NodeSetting<Bool> = .init(
        "autoImpersonate", .bool, default: false, traits: [.needsCheatCodes],
        "Nodes start with all accounts impersonated")

    public let transactionOrder: NodeSetting<ToolEmulation.TransactionOrder> = .init(
        "transactionOrder", .keyword, default: .fees, traits: [.needsCheatCodes],
        #"`"fifo"` fills blocks in the order of arrival"#)

    public let slotsPerEpoch: NodeSetting<UInt64?> = .init(
        "slotsPerEpoch", .optional(.integer(in: 0...ToolEmulation.slotsPerEpochMax)), default: nil,
        shownAs: #"0, or 32 if `like` is `"anvil"`"#, traits: [.needsCheatCodes],
        "`safe` is this many blocks behind the head, and `finalized` twice as many")

    public let earliestBlock: NodeSetting<UInt64> = .init(
        "earliestBlock", .unsigned, default: 0, traits: [.needsCheatCodes],
        "With `like`: the block that `earliest` means, and the lowest one that `safe` and `finalized` can mean")

    public let suggestedTip: NodeSetting<UInt256?> = .init(
        "suggestedTip", .optional(.amount), default: nil, shownAs: "none; 1 gwei like anvil or Hardhat",
        traits: [.needsCheatCodes],
        """
        A fixed tip for `eth_gasPrice`. If none is set, the suggested tip rises when blocks are more than half full
        """)

    public let gasPrice: NodeSetting<UInt256?> = .init(
        "gasPrice", .optional(.amount), default: nil, shownAs: #"the suggested tip; 1.875 gwei if `like` is `"anvil"`"#,
        traits: [.needsCheatCodes], "The result of `eth_gasPrice` on a hardfork before London")

    public let allowEqualTimestamps: NodeSetting<Bool> = .init(
        "allowEqualTimestamps", .bool, default: false, traits: [.needsCheatCodes],
        "Blocks within one second share a timestamp, instead of running ahead of the clock")

    public let poolBalanceChecks: NodeSetting<Bool> = .init(
        "poolBalanceChecks", .bool, default: true, traits: [.needsCheatCodes],
        "If `false`, the pool accepts a transaction before its sender can pay for it")

    public let automineTransactionsMax: NodeSetting<Int?> = .init(
        "automineTransactionsMax", .optional(.integer(in: 1...Int(Int32.max))), default: nil,
        traits: [.needsCheatCodes],
        "Maximum number of transactions in a block that automine starts")

    public let coalescingWindow: NodeSetting<Duration?> = .init(
        "coalescingWindow", .optional(.duration), default: nil, traits: [.needsCheatCodes],
        #"If `like` is `"anvil"`: how long automine [waits for more transactions](compatibility.md#automine)"#)

    public let pruneHistory: NodeSetting<UInt64?> = .init(
        "pruneHistory", .optional(.integer(in: HistoryLimit.range)), default: nil,
        "Keep the state of only this many [recent blocks](#limit-the-history)",
        option: .init(
            "prune-history", value: "blocks", implies: "\(HistoryLimit.usual)",
            help: "Keep the state of only this many recent blocks. Off unless given."))

    public let blobRetention: NodeSetting<Int> = .init(
        "blobRetention", .integer(in: 1...32_768), default: 4_096,
        "How many of the most recently sealed blobs a node keeps",
        option: .init(
            "blob-retention", value: "blobs",
            help: "Keep this many of the most recently sealed blobs, of 128 KiB each (default: 4096)."))

    public let parent: NetworkSetting<ParentTerms?> = .init(
        "parent", .optional(.parentTerms), default: nil,
        "The parent chain of a child chain",
        fixed: {
            let actual: String = $1.rules.parent == nil ? "no parent chain" : "a different parent chain"
            return ($0.parent == nil || $0.parent == $1.rules.parent, actual)
        })

    public let parentNode: NodeSetting<String?> = .init(
        "parentNode", .optional(.string.concealed), default: nil, traits: [.rootOnly],
        "JSON-RPC URL of a node of the [parent chain](../features/child-chains.md)",
        option: .init(
            "parent", value: "url", help: "Create a child chain of the chain whose JSON-RPC endpoint is at this URL."))

    public let rulesChange: NodeSetting<RulesChange?> = .init(
        "rulesChange", .optional(.rulesChange), default: nil, traits: [.rootOnly],
        "Schedules [newer chain rules](../guides/networks.md#upgrade-the-chain-rules)")

    public let limits: NodeSetting<[NodeLimit: UInt64]> = .init(
        "limits", NodeLimit.format, default: [:],
        "[Node limits](#node-limits) by name, applied to every node")
}

private func compare(_ subject: String, _ wanted: Bool, _ actual: Bool) -> (isSame: Bool, actual: String) {
    (wanted == actual, "\(subject) \(actual ? "enabled" : "disabled")")
}
