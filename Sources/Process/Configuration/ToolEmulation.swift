public import Chain
import JSON
public import Primitives
public import ToolProfiles

/// The settings with which nodes behave like anvil or Hardhat. A manifest and a config.json have the same keys.
public struct ToolEmulation: Hashable, Sendable {
    public var tool: EmulatedTool?
    /// The mining mode until a cheat code sets one, as `evm_setAutomine` takes it. Nil for the default.
    public var automine: Bool?
    /// Whether nodes start with all accounts impersonated.
    public var autoImpersonate = false

    /// Whether a block comes for each transaction, and otherwise after the idle period.
    public var mixedMining: Bool = false
    public var transactionOrder: TransactionOrder = .fees
    /// These replace the tool's own values.
    public var slotsPerEpoch: UInt64?
    public var suggestedTip: UInt256?
    /// Milliseconds by which the genesis was ahead of the clock when it was written. Only a config.json has it.
    public var clockOffset: Int64 = 0

    public enum TransactionOrder: String, Sendable, CaseIterable { case fees, fifo }

    public static let slotsPerEpochMax: UInt64 = 1 << 32

    public init() {}

    static let keys: [String] = [
        "like", "automine", "autoImpersonate", "mixedMining", "transactionOrder", "slotsPerEpoch", "suggestedTip",
    ]

    /// How the nodes behave.
    public var profile: ToolProfile {
        var profile: ToolProfile = tool?.profile ?? .geth
        profile.ordersByArrival = transactionOrder == .fifo
        profile.slotsPerEpoch = slotsPerEpoch ?? profile.slotsPerEpoch
        profile.suggestedTip = suggestedTip ?? profile.suggestedTip
        return profile
    }

    init(_ root: JSONField) throws(ConfigurationError) {
        tool = try root["like"].present?.choice(EmulatedTool.self)
        automine = try root["automine"].present?.bool()
        autoImpersonate = try root["autoImpersonate"].present?.bool() ?? false
        mixedMining = try root["mixedMining"].present?.bool() ?? false
        transactionOrder = try root["transactionOrder"].present?.choice(TransactionOrder.self) ?? .fees
        slotsPerEpoch = try root["slotsPerEpoch"].present?.unsigned(0...Self.slotsPerEpochMax)
        suggestedTip = try root["suggestedTip"].present?.amount()
        guard let offset = root["clockOffset"].present else { return }
        guard let milliseconds = offset.value?.int64,
            Override.Change.clockOffset(milliseconds: milliseconds).problem == nil
        else { throw offset.fault("a number of milliseconds") }
        clockOffset = milliseconds
    }

    /// The fields that differ from the default.
    var fields: [String: JSONValue] {
        var fields: [String: JSONValue] = [:]
        if let tool { fields["like"] = .string(tool.rawValue) }
        if let automine { fields["automine"] = .bool(automine) }
        if autoImpersonate { fields["autoImpersonate"] = true }
        if mixedMining { fields["mixedMining"] = true }
        if transactionOrder != .fees { fields["transactionOrder"] = .string(transactionOrder.rawValue) }
        if let slotsPerEpoch { fields["slotsPerEpoch"] = .integer(Int64(slotsPerEpoch)) }
        if let suggestedTip { fields["suggestedTip"] = .string(suggestedTip.description) }
        if clockOffset != 0 { fields["clockOffset"] = .integer(clockOffset) }
        return fields
    }

    /// Whether any of it is set, which requires a chain with cheat codes.
    public var isEnabled: Bool { self != ToolEmulation() }
}

extension NodeConfiguration {
    /// The mining mode until a cheat code sets one. Both tools use automine unless they are given a block time.
    public var initialMining: ChainClock.Rhythm {
        if let automine = emulation.automine { return automine ? .onDemand : .byHand }
        return emulation.tool != nil && blockTimeMilliseconds == 0 && !emulation.mixedMining ? .onDemand : .configured
    }
}

extension TestnetManifest {
    /// Takes the defaults of `tool` for the keys that the manifest's file does not set.
    public mutating func emulate(_ tool: EmulatedTool) {
        emulation.tool = tool
        if document["chainId"] == nil { chainID = 31_337 }
        if document["blockTime"] == nil { blockTime = .zero }
        if document["gasLimit"] == nil { gasLimit = 30_000_000 }
        // Frameworks set the base fee to 0 after connecting, which is not possible on a running chain.
        if document["baseFeePerGas"] == nil { baseFeePerGas = 0 }
        if document["accounts"] == nil { accounts = tool.profile.accounts }
    }

    /// Raises the gas of calls to a block's, as the tools have it.
    package mutating func allowCallsOfBlockSize() {
        guard emulation.tool != nil, gasLimit > limits[.callGasMax] ?? NodeLimit.callGasMax.usual else { return }
        limits[.callGasMax] = min(gasLimit, NodeLimit.callGasMax.range.upperBound)
    }

    /// Takes from a genesis file of geth what anvil takes.
    ///
    /// - Returns: What only a running chain can be given.
    package mutating func adopt(genesisFile path: String) throws(ConfigurationError) -> (
        number: Height?, coinbase: Address?
    ) {
        let (read, number, coinbase): (TestnetManifest, Height?, Address?) = try JSONValue.reading(path) {
            [self] document throws(ConfigurationError) in
            let root: JSONField = JSONField(document, file: path)
            var manifest: TestnetManifest = self
            manifest.alloc = try root["alloc"].allocation(max: Self.allocMax)
            manifest.chainID = try root["config"]["chainId"].present?.unsigned(Self.chainIDs) ?? chainID
            manifest.gasLimit = try root["gasLimit"].present?.unsigned(Self.gasLimits) ?? gasLimit
            manifest.baseFeePerGas = try root["baseFeePerGas"].present?.amount() ?? baseFeePerGas
            manifest.timestamp = try root["timestamp"].present?.unsigned(0...Override.timestampMax)
            return (manifest, try root["number"].present?.unsigned(), try root["coinbase"].present?.address())
        }
        self = read
        return (number, coinbase == .zero ? nil : coinbase)
    }
}
