import EthereumChain
import Follower
import JSON
import Primitives

extension KaiaGenesis {
    private static let forkSuffix: String = "compatibleblock"

    init(_ genesis: GenesisFields) throws(JSONMismatch) {
        let config: JSONReader = genesis.config
        guard !config.has("clique") else {
            throw JSONMismatch(
                "only Klaytn and Kaia networks with Istanbul consensus are supported", at: "config.clique")
        }
        let chainID: UInt64 = try config.required("chainId", .uint64)
        var entries: [(name: String, height: Height?)] = []
        for key in config.fields.members.map({ $0.name.lowercased() }) where key.hasSuffix(Self.forkSuffix) {
            entries.append((String(key.dropLast(Self.forkSuffix.count)), try config.optional(key, .uint64)))
        }
        let parameters: KaiaParameters = .init { name in
            let path: [String] = name.genesisPath
            return try? path.dropLast().reduce(config) { $0?.section($1) }?.optional(path[path.count - 1], .any)
        }
        self.init(
            chainID: chainID, parameters: parameters, schedule: KaiaSchedule(chainID: chainID, entries: entries),
            extraData: try genesis.document.optional("extraData", .hexData), timestamp: genesis.timestamp)
    }
}

extension KaiaParameters.Name {
    /// The keys below `config`, which match in any letter case.
    fileprivate var genesisPath: [String] {
        switch self {
        case .committeeSize: ["istanbul", "sub"]
        case .rootKind: ["deriveShaImpl"]
        default: (rawValue.hasPrefix("kip71") ? ["governance"] : []) + rawValue.split(separator: ".").map(String.init)
        }
    }
}
