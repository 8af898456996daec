public import Primitives

/// The parameters of the `shards` feature, which a root chain and its shards have alike
/// (Sources/Features/Shard/README.md).
///
/// Shards are numbered from 1. Each has a chain id of its own, by which the registry and the mailboxes know it.
public struct ShardRules: Hashable, Sendable {
    public let count: UInt8
    /// What users sign for on every shard. The shards' own chain ids follow it.
    public let chainID: UInt64
    /// The account on the root that registers the shards and orders moves.
    public let operatorAccount: Address
    /// The peb in the shards' genesis states, which the root holds in escrow from its own genesis on.
    public let supply: UInt256

    public static let featureName: String = "shards"
    /// Beside the genesis file of a shard that runs on several machines: what `shard_nodes` would return.
    public static let nodesFileName: String = "shard-nodes.json"
    public static let counts: ClosedRange<UInt8> = 2...16

    public init(count: UInt8, chainID: UInt64, operatorAccount: Address, supply: UInt256) {
        (self.count, self.chainID, self.operatorAccount, self.supply) = (count, chainID, operatorAccount, supply)
    }

    fileprivate init?(_ entry: FeatureEntry) {
        guard let parameters = FeatureParameters(bytes: entry.parameters),
            let count = parameters["count"]?.asUInt64.flatMap(UInt8.init(exactly:)), Self.counts.contains(count),
            let chainID = parameters["chainId"]?.asUInt64, chainID <= Transaction.chainIDMax - UInt64(count),
            let account = parameters["operator"], let supply = parameters["supply"]
        else { return nil }
        self.init(count: count, chainID: chainID, operatorAccount: Address(lastBytesOf: account.hash), supply: supply)
    }

    public var entry: FeatureEntry {
        var parameters = FeatureParameters()
        (parameters["count"], parameters["chainId"]) = (UInt256(UInt64(count)), UInt256(chainID))
        (parameters["operator"], parameters["supply"]) = (UInt256(operatorAccount), supply)
        return FeatureEntry(name: Self.featureName, parameters: parameters.bytes)
    }

    public var numbers: ClosedRange<UInt8> { 1...count }

    public func chainID(ofShard number: UInt8) -> UInt64 { chainID + UInt64(number) }

    /// Nil if no shard has this chain id.
    public func number(ofChain id: UInt64) -> UInt8? {
        id > chainID && id - chainID <= UInt64(count) ? UInt8(id - chainID) : nil
    }

    /// The shard of an account that no directory mentions. An address is a hash already.
    public func defaultHome(of account: Address) -> UInt8 { UInt8(account.word2 % UInt32(count)) + 1 }

    /// Whether every shard has its own instance of this account: a precompiled, native or predeployed contract.
    public static func isOnEveryShard(_ account: Address) -> Bool {
        SystemAddress.builtIn.contains(account)
            || account == SystemAddress.history || account == SystemAddress.beaconRoots
            || account == SystemAddress.caller
    }
}

extension ShardRules {
    /// The code at the address of a contract that lives elsewhere. Without it, a call would find an empty account and
    /// succeed. It copies the `Error(string)` behind its nine bytes to memory, and reverts with that.
    public static let stubCode: Bytes = {
        let text = Bytes(
            ("Shard: this contract is on another shard. Call it with send() of 0x040a, or bring the two together with "
                + "`firetower shards move`").utf8)
        let reason: Bytes =
            [0x08, 0xc3, 0x79, 0xa0] + UInt256(32).hash.bytes + UInt256(UInt64(text.count)).hash.bytes + text
            + Bytes(repeating: 0, count: (32 - text.count % 32) % 32)
        return [0x60, UInt8(reason.count), 0x80, 0x60, 0x09, 0x5f, 0x39, 0x5f, 0xfd] + reason
    }()
}

/// One shard among all.
public struct ShardIdentity: Hashable, Sendable {
    public let rules: ShardRules
    public let number: UInt8

    public let hasIsolatedMessages: Bool

    public init(rules: ShardRules, number: UInt8, hasIsolatedMessages: Bool = false) {
        (self.rules, self.number, self.hasIsolatedMessages) = (rules, number, hasIsolatedMessages)
    }
}

extension ChainRules {
    /// Nil unless this is a shard or the root of shards.
    public var shards: ShardRules? { feature(named: ShardRules.featureName).flatMap(ShardRules.init) }

    /// Nil unless this is a shard.
    public var shard: ShardIdentity? {
        guard parent != nil, let shards, let number = shards.number(ofChain: chainID) else { return nil }
        return ShardIdentity(rules: shards, number: number, hasIsolatedMessages: hasIsolatedMessages)
    }
}

/// What a shard's directory says about an account. It is one word in the storage of `SystemAddress.shards`.
public struct DirectoryEntry: Hashable, Sendable {
    public var home: UInt8
    /// Grows with each move.
    public var version: UInt32
    public var isContract: Bool
    /// Whether the account is frozen at its home, because its storage is on the way to another shard.
    public var isMoving: Bool
    /// For a contract: the account whose group it belongs to.
    public var owner: Address

    /// The slot that has the newest height of the root that the shard has seen proven.
    public static let rootHeightSlot: UInt256 = 1

    public static func slot(of account: Address) -> UInt256 { UInt256(1) << 160 | UInt256(account) }

    public init(word: UInt256, of account: Address, under rules: ShardRules) {
        let low: UInt64 = word.truncatedToUInt64
        home = word.isZero ? rules.defaultHome(of: account) : UInt8(truncatingIfNeeded: low)
        version = UInt32(truncatingIfNeeded: low >> 8)
        (isContract, isMoving) = (low >> 40 & 1 == 1, low >> 41 & 1 == 1)
        owner = Address(truncating: word >> 96)
    }

    public var word: UInt256 {
        let flags: UInt64 = (isContract ? 1 : 0) | (isMoving ? 2 : 0)
        return UInt256(UInt64(home) | UInt64(version) << 8 | flags << 40) | UInt256(owner) << 96
    }

    /// Whether the account can send transactions and be called on shard `number`.
    public func isActive(on number: UInt8) -> Bool { home == number && !isMoving }

    /// News can arrive in any order. That a contract was created at an address outranks any move of the bare address.
    public func supersedes(_ other: DirectoryEntry) -> Bool {
        isContract == other.isContract ? version > other.version : isContract
    }
}

/// Where a shard with `isolatedMessages` keeps what it knows of the root, in the storage of `SystemAddress.shards`.
public enum RootSlots {
    /// The seconds by which the root's clock is ahead.
    public static let clockOffset: UInt256 = 3
    /// The lowest height within reach of BLOCKHASH whose hash is unknown.
    public static let firstMissingHash: UInt256 = 4
    /// How far back BLOCKHASH reaches.
    public static let hashesMax: Height = 256

    /// It holds zero while the hash is unknown.
    public static func hash(of height: Height) -> UInt256 { UInt256(1_024 + height % (hashesMax + 1)) }
}
