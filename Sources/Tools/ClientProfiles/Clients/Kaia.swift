import Follower
import JSON
import Primitives

extension KaiaGenesis {
    /// The nodes of the main network and of Kairos have these heights built in.
    private static let publicForks: [UInt64: [String: Height]] = [
        8217: ["istanbul": 86_816_005, "magma": 99_841_497, "kore": 119_750_400, "randao": 147_534_000],
        1001: ["istanbul": 75_373_312, "magma": 98_347_376, "kore": 111_736_800, "randao": 141_367_000],
    ]
    private static let forkSuffix: String = "compatibleblock"

    init(_ genesis: GenesisFields) throws(JSONMismatch) {
        let config: JSONReader = genesis.config
        guard !config.has("clique") else {
            throw JSONMismatch(
                "only Klaytn and Kaia networks with Istanbul consensus are supported", at: "config.clique")
        }
        let chainID: UInt64 = try config.required("chainId", .uint64)
        var forks: [String: Height] = Self.publicForks[chainID] ?? [:]
        for key in config.fields.members.map({ $0.name.lowercased() }) where key.hasSuffix(Self.forkSuffix) {
            forks[String(key.dropLast(Self.forkSuffix.count))] = try config.optional(key, .uint64)
        }
        let parameters: KaiaParameters = .init { name in
            let path: [String] = name.genesisPath
            return try? path.dropLast().reduce(config) { $0?.section($1) }?.optional(path[path.count - 1], .any)
        }
        self.init(
            chainID: chainID, parameters: parameters, forks: forks,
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
