public import Primitives

/// A node whose place a network can take.
public enum EmulatedTool: String, Sendable, CaseIterable {
    case anvil, hardhat, kaia

    public var profile: ToolProfile {
        switch self {
        case .anvil: .anvil
        case .hardhat: .hardhat
        case .kaia: .kaia
        }
    }

    /// Whether the tool is a local node with automine and cheat codes. Kaia's node belongs to an ordinary network.
    public var isDevelopmentNode: Bool { self != .kaia }
}

/// Everything in which geth, anvil, Hardhat and Kaia differ. The defaults are geth's.
public struct ToolProfile: Sendable {
    /// The limits of a pool without geth's defenses. The tools themselves have none.
    public struct OpenPool: Sendable {
        public let perSenderMax: Int = 16_384
        public let authorizationsMax: Int = 1_024
    }

    /// What a node does if a transaction that it signs has no gas limit.
    public enum DefaultGas: Sendable {
        case estimate
        /// If the estimate fails, the transaction is sent all the same.
        case estimateOrBlockLimit
        case blockLimit
    }

    /// When a node refuses a transaction that geth would keep for a later block.
    public enum Refusal: Sendable { case never, withAutomine, always }

    /// Nil for geth.
    public var tool: EmulatedTool?
    public var isDevelopmentNode: Bool { tool?.isDevelopmentNode == true }
    /// The start of `web3_clientVersion`, by which test frameworks choose their methods.
    public var clientVersionPrefix: String = ""

    // MARK: The chain

    public var accounts: Int = 10
    /// Whether the genesis has the CREATE2 deployer, and the request contracts of Prague.
    public var hasGenesisContracts: Bool = false
    public var allowsSendersWithCode: Bool = false
    /// Whether a cheat code can give two blocks the same timestamp.
    public var sharesTimestamps: Bool = false
    /// `safe` is this many blocks behind the head, and `finalized` twice as many.
    public var slotsPerEpoch: UInt64 = 0
    /// The height that `earliest` means, and the lowest one of `safe` and `finalized`, once the chain has reached it.
    public var earliestBlock: UInt64 = 0

    // MARK: The pool

    public var openPool: OpenPool?
    public var ordersByArrival: Bool = false
    public var refusesLowFeeCap: Refusal = .never
    public var refusesNonceGap: Refusal = .never

    // MARK: Requests

    /// Nil if the node takes only geth's forms of parameters, and has its errors.
    public var errors: ErrorWording?
    /// Whether JSON-RPC is served under every path.
    public var servesAnyPath: Bool = false
    /// In peb per gas. Nil if it follows the latest blocks.
    public var suggestedTip: UInt256?
    /// The tip that the pool requires, below which no suggestion may fall.
    public var tipMin: UInt256 = 0
    public var defaultGas: DefaultGas = .estimate
    /// Whether a transaction, and a call, without `from` come from the first account.
    public var sendsFromFirstAccount: Bool = false
    public var callsFromFirstAccount: Bool = false
    /// Whether a call without a sender needs no balance.
    public var skipsCallChecks: Bool = false
    /// Whether a range of logs may end after the head.
    public var clampsLogRange: Bool = false
    /// Whether `eth_signTransaction` fills in missing fields, and returns only the bytes.
    public var signsToBytes: Bool = false
    /// Whether sending a transaction that is mined at once and fails is an error.
    public var throwsOnFailure: Bool = false
    /// Whether callTracer gives an empty trace for the zero hash, by which titanoboa detects tracing.
    public var tracesUnknownHashes: Bool = false
    /// Whether opcode traces have words without 0x, and memory and storage in every step.
    public var hasBareTraces: Bool = false

    // MARK: Cheat codes

    /// Whether a cheat code without a result returns true. If not, it returns null.
    public var confirmsWithTrue: Bool = false
    /// Whether `evm_setAutomine`, and Ganache's `evm_setAccount…`, return true all the same.
    public var confirmsAutomine: Bool = true
    public var confirmsGanacheNames: Bool = true
    /// Whether times and counts are returned as decimal strings.
    public var returnsDecimalStrings: Bool = false
    /// Milliseconds per unit of a mining interval.
    public var intervalUnit: UInt64 = 1
    /// Whether turning automine off leaves an interval running, and turning the interval off leaves automine on.
    public var automineKeepsInterval: Bool = false
    public var intervalKeepsAutomine: Bool = false
    /// Seconds between the blocks of one mining call, unless it names them. If nil, they also precede the first block.
    public var miningStep: UInt64?
    /// Whether the metadata has `forkedNetwork` and `snapshots`.
    public var hasLongMetadata: Bool = false
    /// Whether a fork has the chain id of its origin.
    public var takesOriginChainID: Bool = false

    public static let geth: ToolProfile = ToolProfile()

    public static let kaia: ToolProfile = ToolProfile(tool: .kaia, refusesLowFeeCap: .always, errors: .kaia)

    private static var developmentNode: ToolProfile {
        var tool: ToolProfile = geth
        (tool.allowsSendersWithCode, tool.openPool, tool.suggestedTip) = (true, OpenPool(), 1_000_000_000)
        (tool.sendsFromFirstAccount, tool.clampsLogRange) = (true, true)
        (tool.confirmsAutomine, tool.automineKeepsInterval) = (false, true)
        return tool
    }

    /// The release whose behavior `anvil` has.
    public static let anvilRelease: String = "1.11.0"

    public static let anvil: ToolProfile = {
        var tool: ToolProfile = developmentNode
        tool.clientVersionPrefix = "anvil/v\(anvilRelease)/"
        tool.errors = .anvil
        (tool.hasGenesisContracts, tool.sharesTimestamps, tool.slotsPerEpoch) = (true, true, 32)
        (tool.refusesLowFeeCap, tool.defaultGas) = (.always, .estimateOrBlockLimit)
        (tool.skipsCallChecks, tool.signsToBytes, tool.tracesUnknownHashes) = (true, true, true)
        (tool.confirmsGanacheNames, tool.intervalUnit, tool.hasLongMetadata) = (false, 1_000, true)
        (tool.tool, tool.takesOriginChainID) = (.anvil, true)
        return tool
    }()

    public static let hardhat: ToolProfile = {
        var tool: ToolProfile = developmentNode
        (tool.clientVersionPrefix, tool.errors, tool.accounts) = ("HardhatNetwork/2.22.0/", .hardhat, 20)
        (tool.refusesLowFeeCap, tool.refusesNonceGap, tool.defaultGas) = (.withAutomine, .withAutomine, .blockLimit)
        (tool.callsFromFirstAccount, tool.throwsOnFailure, tool.hasBareTraces) = (true, true, true)
        (tool.confirmsWithTrue, tool.returnsDecimalStrings, tool.servesAnyPath) = (true, true, true)
        (tool.tool, tool.intervalKeepsAutomine, tool.miningStep) = (.hardhat, true, 1)
        return tool
    }()
}
