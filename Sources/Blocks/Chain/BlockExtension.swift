import Crypto
public import Primitives

/// What a block says beyond Ethereum's header. The header's `extraData` is its hash (architecture.md D2).
///
/// Round and seals are not here: they stand in the commit certificate, so a block that is proposed again in a
/// later round keeps its hash.
public struct BlockExtension: Hashable, Sendable {
    /// The meaning of the other fields. A block of an unknown version is refused by validation.
    public var version: UInt64
    /// The hash of the council that seals this block. So whoever signs it says whom it takes for the council.
    public var councilHash: Hash32
    /// The council that seals the next height, where it is another one: all its members, so that whoever reads the chain
    /// knows them.
    public var nextCouncil: Council?
    /// The version of the chain's rules from the next height on, once the council has taken up another than that of
    /// genesis.
    public var rulesVersion: UInt64?
    /// The time of a chain for development from the next height on.
    public var clock = ChainClock()
    /// What votes have made of the gas from the next height on.
    public var gas = GasTerms()
    /// The cheat codes that this block applies, on a development chain.
    public var cheats = BlockCheats()
    /// Only in the genesis of a fork, which covers all heights up to this block of the origin.
    public var pin: Origin.Pin?
    /// The root of the block's access list.
    public var accessListRoot: Hash32
    /// Milliseconds since 1970; strictly above the parent's. The header's timestamp is this in whole seconds.
    public var timestampMilliseconds: UInt64

    /// Of a block that changes neither the council nor the rules of genesis.
    public static let steadyVersion: UInt64 = 1
    /// Of one that leaves the clocks alone.
    public static let changeVersion: UInt64 = 2
    /// Of one whose gas is as the genesis says.
    public static let clockVersion: UInt64 = 3
    /// Of one without cheats.
    public static let gasVersion: UInt64 = 4
    /// Of any other.
    public static let cheatsVersion: UInt64 = 5
    /// Of the genesis of a fork. No sealed block may have it.
    public static let forkVersion: UInt64 = 6

    /// That of a block whose council seals the next height too.
    public init(
        version: UInt64 = BlockExtension.steadyVersion, nextCouncilHash: Hash32, accessListRoot: Hash32,
        timestampMilliseconds: UInt64
    ) {
        self.version = version
        councilHash = nextCouncilHash
        self.accessListRoot = accessListRoot
        self.timestampMilliseconds = timestampMilliseconds
    }

    /// That of a block sealed by `council`.
    ///
    /// - Parameters:
    ///   - next: Who seals the next height.
    ///   - amendments: Those of the next height.
    ///   - clock: That of the next height.
    public init(
        of council: Council, before next: Council, amendments: Amendments = Amendments(),
        clock: ChainClock = ChainClock(), cheats: BlockCheats = BlockCheats(), accessListRoot: Hash32,
        timestampMilliseconds: UInt64
    ) {
        self.init(
            nextCouncilHash: council.hash, accessListRoot: accessListRoot, timestampMilliseconds: timestampMilliseconds)
        if next != council { nextCouncil = next }
        (rulesVersion, gas, self.clock, self.cheats) = (amendments.rulesVersion, amendments.gas, clock, cheats)
        version = expectedVersion
    }

    /// The lowest version that can say what this says. No other is valid, so that there is one encoding.
    public var expectedVersion: UInt64 {
        if !cheats.isEmpty { return Self.cheatsVersion }
        if gas != GasTerms() { return Self.gasVersion }
        if clock != ChainClock() { return Self.clockVersion }
        return nextCouncil == nil && rulesVersion == nil ? Self.steadyVersion : Self.changeVersion
    }

    /// The hash of the council that seals the next height.
    public var nextCouncilHash: Hash32 {
        get { nextCouncil?.hash ?? councilHash }
        set { (nextCouncil, councilHash) = (nil, newValue) }
    }

    /// What holds of the rules from the next height on.
    public var amendments: Amendments { Amendments(rulesVersion: rulesVersion, gas: gas) }

    /// keccak(rlp(extension)).
    public var hash: Hash32 { keccak256(rlp) }
}

extension BlockExtension: RLPEncodable, RLPDecodable {
    /// [version, hash of the council, access list root, milliseconds]; from version 2 on also the next council, or
    /// an empty list where it is the same, and the version of the rules, or 0 for that of genesis; from 3 on the clock,
    /// from 4 on the gas, and from 5 on the cheats, unless they are empty. The genesis of a fork has its pin instead.
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(version)
            list.append(councilHash)
            list.append(accessListRoot)
            list.append(timestampMilliseconds)
            guard version >= Self.changeVersion else { return }
            if let nextCouncil { list.append(nextCouncil) } else { list.list { _ in } }
            list.append(rulesVersion ?? 0)
            if version >= Self.clockVersion { list.append(clock) }
            if version >= Self.gasVersion { list.append(gas) }
            if version == Self.forkVersion, let pin { return list.append(pin) }
            if version >= Self.cheatsVersion, !cheats.isEmpty { list.append(cheats) }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        version = try list.uint64()
        councilHash = try list.hash()
        accessListRoot = try list.hash()
        timestampMilliseconds = try list.uint64()
        if version >= Self.changeVersion {
            var council = list
            if try council.list().isAtEnd { list = council } else { nextCouncil = try Council(from: &list) }
            let rules = try list.uint64()
            rulesVersion = rules == 0 ? nil : rules
            if version >= Self.clockVersion { clock = try ChainClock(from: &list) }
            if version >= Self.gasVersion { gas = try GasTerms(from: &list) }
            // An invalid block may have this version with cheats, and its proof must still decode.
            var rest: RLPDecoder = list
            if version == Self.forkVersion, let found = try? Origin.Pin(from: &rest) { (pin, list) = (found, rest) }
            if version >= Self.cheatsVersion, pin == nil, !list.isAtEnd { cheats = try BlockCheats(from: &list) }
        }
        try list.finish()
    }
}
