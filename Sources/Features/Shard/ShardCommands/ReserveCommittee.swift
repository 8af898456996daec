import Chain
import Configuration
import Crypto
import JSON
import Launcher
import Primitives
import ServiceHost

/// The validators that take a shard over when its committee is proven faulty or stalls.
///
/// On one machine they are only keys until then, so that they cost neither memory nor processor time.
struct ReserveCommittee {
    private let number: UInt8
    private let network: ShardNetwork

    private static let privateKeys: JSONFormat<[Hash32]> = .array(.hash)

    init(of number: UInt8, in network: ShardNetwork) { (self.number, self.network) = (number, network) }

    /// The council that should be registered as the reserve. If the registry has called the present one, this first
    /// replaces the shard's validators by it.
    ///
    /// - Parameter current: The hash of the council that the registry expects seals from.
    /// - Returns: Nil if the shard runs on other machines, and its standby validators are in office.
    func next(after current: Hash32?, report: @escaping @Sendable (String) -> Void) async throws -> Council? {
        let shard: LocalNetwork = try network.shard(number)
        guard shard.record.hosts == nil else {
            let standby = shard.record.council.dropFirst(Provision.shardValidators)
            let council: Council = try council(
                of: standby.map { try NodeKeyFile.read(shard.folder.keyPath(of: $0.name)) })
            return council.hash == current ? nil : council
        }
        let path: String = try network.routerFolder.path("reserve-\(number).json")
        if System.exists(path) {
            let keys: [NodeKey] = try Self.privateKeys.load(file: path).map { try NodeKey($0) }
            guard try council(of: keys).hash == current else { return try council(of: keys) }
            // The shard is being stopped, or is down. Its reserve starts when it is back.
            guard !shard.reachable(shard.record.rangers).isEmpty else { return try council(of: keys) }
            let name: String = NetworkFolder.name(ofShard: number)
            var membership = Membership(shard, executable: try ThisProgram.path()) { report("\(name): \($0)") }
            try await membership.replaceValidators(by: keys)
        }
        let keys: [NodeKey] = (0..<Provision.shardValidators).map { _ in NodeKey() }
        try SettingsFile.write(Self.privateKeys.write(keys.map(\.secret)).json(pretty: true), to: path, mode: 0o600)
        return try council(of: keys)
    }

    /// A shard pays no rewards. The reward accounts are those with which validators vote.
    private func council(of keys: [NodeKey]) throws -> Council {
        let wallet = HDWallet(network.root.record.mnemonic)
        let sorted: [NodeKey] = keys.sorted { $0.publicKey.address < $1.publicKey.address }
        return try Council(
            zip(sorted, Provision.rewardAccountsFrom...).map {
                CouncilMember(publicKey: $0.publicKey, rewardAddress: try Provision.account($1, of: wallet).address)
            })
    }
}
