import EthereumChain
import Follower
import JSON
import Primitives
import Seals

/// How one client reads a genesis. Everything that is particular to a client is in the one file that conforms to this.
protocol ClientRules {
    /// The keys that the client reads, or that have no effect on blocks.
    static var keys: GenesisKeys { get }
    /// One version for each earlier period in which the client had other rules.
    static var olderVersions: [ClientVersion] { get }
    /// Whether addresses in `alloc` may lack leading zeros.
    static var padsAddresses: Bool { get }

    /// Whether the client would start with this configuration and nothing in it is meant for another client.
    static func canRun(_ config: JSONReader) -> Bool

    /// - Parameter version: Nil for the latest.
    static func configuration(of genesis: GenesisFields, version: ClientVersion?) throws(JSONMismatch)
        -> ChainConfiguration
}

extension ClientRules {
    static var padsAddresses: Bool { false }
}

/// A genesis file, with the two parts that every client reads first.
struct GenesisFields: Sendable {
    let document: JSONReader
    let config: JSONReader
    let timestamp: UInt64
    /// If set, the file needs no chain id, and so no `config`.
    let defaultChainID: UInt64?

    init(_ document: JSONReader, defaultChainID: UInt64? = nil) throws(JSONMismatch) {
        let found: JSONReader? = try document.object("config")
        guard found != nil || defaultChainID != nil else { throw document.mismatch("config", expected: "an object") }
        config = if let found { found } else { try JSONReader([:]) }
        (self.document, self.defaultChainID) = (document, defaultChainID)
        timestamp = try document.optional("timestamp", .uint64) ?? 0
    }
}

/// What a genesis means to one client.
struct ChainConfiguration {
    var rules: EthereumRules
    /// Nil if blocks are not sealed by validators.
    var seals: SealSettings?
    /// Of block 0; nil if its header has none.
    var baseFee: UInt256?
    var caveats: [RuleCaveat] = []
}
