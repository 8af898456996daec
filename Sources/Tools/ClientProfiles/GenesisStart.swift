import EthereumChain
import JSON
import Primitives

/// Where the first block of a development chain lies in the schedule of its genesis file.
struct GenesisStart {
    let hasLondon: Bool
    private let rules: EthereumRules
    private let height: Height
    private let timestamp: UInt64
    private let isMerged: Bool

    /// Reads every hardfork's key, whichever client the file is written for.
    init(_ genesis: GenesisFields) throws(JSONMismatch) {
        let config: JSONReader = genesis.config
        let height: Height = try genesis.document.optional("number", .uint64) ?? 0
        func hasBegun(_ key: String) throws(JSONMismatch) -> Bool {
            try config.optional(key, .uint64).map { $0 <= height } ?? false
        }
        let difficulty: UInt256 = try genesis.document.optional("difficulty", .uint256) ?? 0
        let isPassed: Bool = try hasBegun("mergeNetsplitBlock") || config.isTrue("terminalTotalDifficultyPassed")
        isMerged =
            try config.optional("terminalTotalDifficulty", .uint256).map { $0 <= difficulty || isPassed } ?? false
        hasLondon = try hasBegun("londonBlock")
        rules = try ForkKeys().configuration(of: genesis).rules
        timestamp = genesis.timestamp
        self.height = height
    }

    func phase() throws(UnknownRules) -> EthereumRules.Phase {
        try rules.knownPhase(at: height, time: timestamp, isMerged: isMerged)
    }
}
