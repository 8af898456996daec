public import Chain
import JSON
import Primitives

/// A development node whose place a network can take.
public enum EmulatedTool: String, Sendable, CaseIterable {
    case anvil, hardhat

    /// The start of the tool's `web3_clientVersion`, by which test frameworks choose their methods.
    public var clientVersionPrefix: String {
        switch self {
        case .anvil: "anvil/v1.0.0"
        case .hardhat: "HardhatNetwork/2.22.0"
        }
    }
}

/// The settings with which nodes behave like anvil or Hardhat. A manifest and a config.json have the same keys.
public struct ToolEmulation: Hashable, Sendable {
    public var tool: EmulatedTool?
    /// The mining mode until a cheat code sets one, as `evm_setAutomine` takes it. Nil for the default.
    public var automine: Bool?
    /// Whether nodes start with all accounts impersonated.
    public var autoImpersonate = false

    public init() {}

    static let keys = ["like", "automine", "autoImpersonate"]

    init(_ root: JSONField) throws(ConfigurationError) {
        tool = try root["like"].present?.choice(EmulatedTool.self)
        automine = try root["automine"].present?.bool()
        autoImpersonate = try root["autoImpersonate"].present?.bool() ?? false
    }

    /// The fields that differ from the default.
    var fields: [String: JSONTree] {
        var fields: [String: JSONTree] = [:]
        if let tool { fields["like"] = .string(tool.rawValue) }
        if let automine { fields["automine"] = .bool(automine) }
        if autoImpersonate { fields["autoImpersonate"] = true }
        return fields
    }

    /// Whether any of it is set, which requires a chain with cheat codes.
    public var isEnabled: Bool { self != ToolEmulation() }
}

extension NodeConfiguration {
    /// The mining mode until a cheat code sets one. Both tools use automine unless they are given a block time.
    public var initialMining: ChainClock.Rhythm {
        if let automine = emulation.automine { return automine ? .onDemand : .byHand }
        return emulation.tool != nil && blockTimeMilliseconds == 0 ? .onDemand : .configured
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
        if document["accounts"] == nil { accounts = tool == .hardhat ? 20 : 10 }
    }
}
