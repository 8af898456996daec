public import Chain
import Primitives
public import ToolProfiles

/// A view of the settings with which nodes behave like anvil, Hardhat or Kaia, in a manifest or a config.json.
@dynamicMemberLookup
public struct ToolEmulation: Sendable {
    fileprivate let values: SettingValues
    /// Milliseconds by which the genesis was ahead of the clock when it was written.
    public let clockOffset: Int64

    public enum TransactionOrder: String, Sendable, CaseIterable { case fees, fifo }

    public static let slotsPerEpochMax: UInt64 = 1 << 32

    public subscript<Value>(dynamicMember property: KeyPath<SettingTable, NodeSetting<Value>>) -> Value {
        values[SettingTable.shared[keyPath: property]]
    }

    /// How the nodes behave.
    public var profile: ToolProfile {
        var profile: ToolProfile = self.tool?.profile ?? .geth
        profile.earliestBlock = self.earliestBlock
        profile.ordersByArrival = self.transactionOrder == .fifo
        profile.slotsPerEpoch = self.slotsPerEpoch ?? profile.slotsPerEpoch
        profile.suggestedTip = self.suggestedTip ?? profile.suggestedTip
        profile.tipMin = UInt256(self.limits[.poolTipMin] ?? 0)
        return profile
    }

    /// Whether any of it is set that requires a chain with cheat codes.
    public var isEnabled: Bool {
        clockOffset != 0
            || SettingTable.all.contains {
                $0.traits.contains(.needsCheatCodes) && values.differs(from: .nodeDefaults, in: $0)
                    && ($0.key != SettingTable.key(\.tool) || profile.isDevelopmentNode)
            }
    }
}

extension NodeConfiguration {
    public var emulation: ToolEmulation { .init(values: values, clockOffset: clockOffset) }

    /// The mining mode until a cheat code sets one. anvil and Hardhat use automine unless they have a block time.
    public var initialMining: ChainClock.Rhythm {
        if let automine = emulation.automine { return automine ? .onDemand : .byHand }
        return emulation.profile.isDevelopmentNode && blockTimeMilliseconds == 0 && !emulation.mixedMining
            ? .onDemand : .configured
    }
}

extension TestnetManifest {
    public var emulation: ToolEmulation { .init(values: values, clockOffset: clockOffset) }

    /// Takes the defaults of `tool` for the keys that the manifest's file does not set.
    public mutating func emulate(_ tool: EmulatedTool) {
        let wasDevelopmentNode: Bool = emulation.profile.isDevelopmentNode
        self.tool = tool
        guard tool.isDevelopmentNode else {
            // An option has replaced the tool of the manifest's file, whose defaults are already applied.
            if wasDevelopmentNode { restoreDefaults() }
            return
        }
        if !isChosen(\.chainID) { self.chainID = 31_337 }
        if !isChosen(\.blockTime) { self.blockTime = .zero }
        if !isChosen(\.gasLimit) { self.gasLimit = 30_000_000 }
        if !isChosen(\.baseFeePerGas) { self.baseFeePerGas = Self.defaultBaseFee }
        // As in anvil, block 1 has the base fee of block 0.
        continuation.start.baseFee = tool == .anvil ? self.baseFeePerGas : nil
        if !isChosen(\.blockReward) { self.blockReward = 0 }
        if !isChosen(\.accounts) { self.accounts = tool.profile.accounts }
    }

    private mutating func restoreDefaults() {
        let usual: TestnetManifest = .init()
        if !isChosen(\.chainID) { self.chainID = usual.chainID }
        if !isChosen(\.blockTime) { self.blockTime = usual.blockTime }
        if !isChosen(\.gasLimit) { self.gasLimit = usual.gasLimit }
        if !isChosen(\.baseFeePerGas) { self.baseFeePerGas = usual.baseFeePerGas }
        continuation.start.baseFee = nil
        if !isChosen(\.blockReward) { self.blockReward = usual.blockReward }
        if !isChosen(\.accounts) { self.accounts = usual.accounts }
    }

    /// Takes the tool's gas limit, unless contracts verify the chain's fault proofs, which are sized for the default.
    /// All other settings must be final.
    package mutating func takeToolGasLimit() {
        guard let limit = emulation.profile.blockGasLimit, !isChosen(\.gasLimit), self.economy == nil,
            self.parent == nil, self.shards == nil
        else { return }
        self.gasLimit = limit
    }

    /// Raises the gas of calls to a block's, as the tools have it.
    package mutating func allowCallsOfBlockSize() {
        guard emulation.tool != nil, self.gasLimit > self.limits[.callGasMax] ?? NodeLimit.callGasMax.usual else {
            return
        }
        self.limits[.callGasMax] = min(self.gasLimit, NodeLimit.callGasMax.range.upperBound)
    }
}
