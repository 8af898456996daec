package import Chain
package import EthereumChain
import JSON
package import Primitives
import ToolProfiles

/// Where a new chain continues: after an origin's block, a state file, both or neither. A start, a load and a reset all
/// begin with the user's own settings, and then call `continueOrigin` and `continueFile`.
package struct ChainContinuation: Hashable, Sendable {
    package var start: ChainStart = .init()
    /// Nil until something has changed the user's settings.
    fileprivate var baseline: ChainBaseline?
    /// Those of the state file.
    package var accounts: [GenesisAccount] = []
    package var recentHashes: [Origin.Pin] = []
    var lastFileHeader: EthereumHeader?
    package var originBlobs: OriginBlobs?
}

/// The settings that a chain has without an origin or a state file, and those of them that the user has chosen.
package struct ChainBaseline: Hashable, Sendable {
    fileprivate var chainID: UInt64 = 0
    fileprivate var gasLimit: Gas = 0
    fileprivate var baseFee: UInt256?
    fileprivate var firstBaseFee: UInt256?
    fileprivate var hardfork: Hardfork = .osaka
    fileprivate var codeBytesMax: Int?
    fileprivate var timestamp: UInt64?
    fileprivate var children: Bool = false
    fileprivate var omitsCreate2Deployer: Bool = false
    fileprivate var chosen: [String] = []
    fileprivate var derivesNodeKeys: Bool = false
    fileprivate var slotOffset: UInt64?
    /// False if the manifest turns off the `blobs` amendment, and for a network of a release without it.
    var allowsBlobs: Bool = false
    fileprivate var blobSchedule: BlobSchedule?
    /// The accounts of the genesis before a state file was loaded. Nil if none has been.
    package var accounts: [GenesisAccount]?

    /// In the network's directory.
    package static let fileName: String = "baseline.json"

    private static let format: JSONFormat<ChainBaseline> = .settings("ChainBaseline", blank: .init()) { fields in
        fields.required("chainId", \.chainID, .quantity)
        fields.required("gasLimit", \.gasLimit, .quantity)
        fields.optional("baseFeePerGas", \.baseFee, .amount)
        fields.optional("firstBaseFee", \.firstBaseFee, .amount)
        fields.required("hardfork", \.hardfork, .keyword)
        fields.optional("codeBytesMax", \.codeBytesMax, .codeSize)
        fields.optional("timestamp", \.timestamp, .quantity)
        fields.required("children", \.children, .bool)
        fields.required("omitsCreate2Deployer", \.omitsCreate2Deployer, .bool)
        fields.required("chosen", \.chosen, .array(.string))
        fields.sparse("derivesNodeKeys", \.derivesNodeKeys, .bool)
        fields.optional("slotOffset", \.slotOffset, .quantity)
        fields.sparse("blobs", \.allowsBlobs, .bool)
        fields.optional("blobSchedule", \.blobSchedule, BlobSchedule.format)
        fields.optional("alloc", \.accounts, .allocation())
    }

    package func write(to file: String) throws(ConfigurationError) {
        try SettingsFile.write(Self.format.write(self).json(pretty: true), to: file)
    }
}

extension ChainBaseline {
    package init(file: String) throws(ConfigurationError) { self = try Self.format.load(file: file) }

    /// For the migration of a directory that has no such file. It keeps its chain id, and stays without fees.
    package init(_ genesis: Genesis, keepsHardfork: Bool) {
        self.init(
            chainID: genesis.rules.chainID, gasLimit: genesis.gasLimit, baseFee: genesis.baseFeePerGas,
            hardfork: genesis.rules.hardfork, allowsBlobs: genesis.rules.blobs != nil,
            blobSchedule: genesis.rules.blobs?.schedule)
        chosen = [SettingTable.key(\.chainID)]
        if genesis.rules.hasFixedBaseFee { chosen.append(SettingTable.key(\.baseFeePerGas)) }
        if keepsHardfork { chosen.append(SettingTable.key(\.hardfork)) }
    }
}

extension TestnetManifest {
    package var baseline: ChainBaseline {
        func key<Scope, Value>(_ property: KeyPath<SettingTable, Setting<Scope, Value>>) -> String? {
            isChosen(property) ? SettingTable.key(property) : nil
        }
        return continuation.baseline
            ?? ChainBaseline(
                chainID: self.chainID, gasLimit: self.gasLimit, baseFee: self.baseFeePerGas,
                firstBaseFee: continuation.start.baseFee,
                hardfork: self.hardfork, codeBytesMax: self.codeBytesMax, timestamp: self.timestamp,
                children: self.children,
                omitsCreate2Deployer: omitsCreate2Deployer,
                chosen: [key(\.chainID), key(\.gasLimit), key(\.baseFeePerGas), key(\.hardfork)].compactMap(\.self),
                derivesNodeKeys: derivesNodeKeys, slotOffset: continuation.start.slotOffset,
                allowsBlobs: document[SettingTable.key(\.features)]?[BlobRules.featureName] != false,
                blobSchedule: self.blobSchedule)
    }

    package init(_ baseline: ChainBaseline) {
        self.init()
        func restore<Scope, Value>(_ property: KeyPath<SettingTable, Setting<Scope, Value>>, _ value: Value) {
            if baseline.chosen.contains(SettingTable.key(property)) {
                choose(property, value)
            } else {
                self[dynamicMember: property] = value
            }
        }
        restore(\.chainID, baseline.chainID)
        restore(\.gasLimit, baseline.gasLimit)
        restore(\.baseFeePerGas, baseline.baseFee)
        restore(\.hardfork, baseline.hardfork)
        self.blobSchedule = baseline.blobSchedule
        self.codeBytesMax = baseline.codeBytesMax
        derivesNodeKeys = baseline.derivesNodeKeys
        continuation.start.slotOffset = baseline.slotOffset
        (self.timestamp, self.children, omitsCreate2Deployer) = (
            baseline.timestamp, baseline.children, baseline.omitsCreate2Deployer
        )
        (continuation.baseline, continuation.start.baseFee) = (baseline, baseline.firstBaseFee)
    }

    /// Makes the chosen chain id one of the first origin only, so that a reset does not keep it.
    package mutating func tieChainIDToOrigin() {
        var (kept, usual): (ChainBaseline, TestnetManifest) = (baseline, .init())
        if let tool = self.tool { usual.emulate(tool) }
        kept.chainID = usual.chainID
        kept.chosen.removeAll { $0 == SettingTable.key(\.chainID) }
        continuation.baseline = kept
    }

    /// Takes the values of a fork's pinned block for all settings that the user has not chosen.
    ///
    /// - Parameter hardfork: Nil if the origin's is not known.
    package mutating func continueOrigin(after header: EthereumHeader, chainID: UInt64, hardfork: Hardfork?) {
        continuation.baseline = baseline
        self.children = false
        continuation.start.slotOffset = nil
        if emulation.profile.takesOriginChainID, !isChosen(\.chainID) { self.chainID = chainID }
        if !isChosen(\.hardfork) { self.hardfork = hardfork ?? self.hardfork }
        follow(header, gasLimit: header.gasLimit, takesFees: !isChosen(\.baseFeePerGas))
        if isForDevelopment { self.timestamp = max(self.timestamp ?? 0, header.timestamp) }
    }

    /// The same for the last block of a state file, which names no chain id or hardfork. The same command line usually
    /// wrote the file, so its time and its fees count even if options have set those of block 0.
    package mutating func continueFile(after header: EthereumHeader, hash: Hash32, gasLimit: Gas) {
        continuation.baseline = baseline
        continuation.start.lastBlock = Origin.Pin(number: header.number, hash: hash)
        continuation.lastFileHeader = header
        let takesFees: Bool = !isChosen(\.baseFeePerGas) || (self.baseFeePerGas != 0 && !header.baseFee.isZero)
        follow(header, gasLimit: gasLimit, takesFees: takesFees)
        self.timestamp = header.timestamp
    }

    private mutating func follow(_ header: EthereumHeader, gasLimit: Gas, takesFees: Bool) {
        if !isChosen(\.gasLimit), Self.gasLimits.contains(gasLimit) { self.gasLimit = gasLimit }
        allowCallsOfBlockSize()
        continueSlots(from: header.slotNumber, at: header.number)
        guard takesFees else { return }
        let staysZero: Bool = self.tool == .anvil && header.baseFeePerGas == 0
        self.baseFeePerGas = header.baseFee
        continuation.start.baseFee = staysZero ? 0 : EthereumChain.baseFee(after: header)
    }

    /// Gives the block at `height` this slot, and each later block the next one.
    package mutating func continueSlots(from slot: UInt64?, at height: Height) {
        // A development node has the slot 0 in every block.
        if let slot, slot > 0 { continuation.start.slotOffset = slot &- height }
    }

    /// Whether the base fee is 0 for good.
    package var isWithoutFees: Bool { self.baseFeePerGas == 0 || self.hardfork < .london }

    /// The base fee of block 0.
    package var initialBaseFee: UInt256 {
        isWithoutFees ? 0 : self.baseFeePerGas ?? emulation.profile.baseFeeBounds?.lowerBound ?? Self.defaultBaseFee
    }

    /// The entries of the chain's rules that say where it continues.
    package var continuationEntries: [FeatureEntry] {
        var start: ChainStart = continuation.start
        if isWithoutFees { start.baseFee = nil }
        if self.hardfork < .amsterdam { start.slotOffset = nil }
        if let bounds = emulation.profile.baseFeeBounds, !isWithoutFees, self.parent == nil {
            start.baseFeeBounds = min(bounds.lowerBound, initialBaseFee)...max(bounds.upperBound, initialBaseFee)
        }
        let deposits: FeatureEntry? =
            pinned?.prefix?.entries.contains(where: \.isDeposit) == true ? .optimismDeposits : nil
        return [pinned?.origin.entry, pinned?.environment.entry, deposits, start.entry, blobRules?.entry]
            .compactMap(\.self)
    }
}
