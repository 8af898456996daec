import Configuration
import JSON
import Launcher
import Primitives

/// Gives a restored network the access settings that are in force, so that a restore neither brings back a revoked token
/// nor opens the network.
struct AccessCarryover {
    private let restored: NetworkFolder
    private let current: NetworkFolder

    /// The keys that a manifest and a node's configuration have in common.
    private static let sharedKeys: [String] = [
        SettingTable.key(\.rpcToken), SettingTable.key(\.rpcHostNames), SettingTable.key(\.rpcOrigins),
        SettingTable.key(\.allowFaultInjection), SettingTable.key(\.development), SettingTable.key(\.autoImpersonate),
    ]
    private static let manifestKeys: [String] =
        sharedKeys + [SettingTable.key(\.rpcHost), SettingTable.key(\.unlockAccounts)]
    private static let nodeKeys: [String] = sharedKeys + ["deciders"]

    init(of restored: NetworkFolder, replacing current: NetworkFolder) {
        (self.restored, self.current) = (restored, current)
    }

    static func token(of network: NetworkFolder) -> Secret<String>? {
        Configured.all(in: network).compactMap(\.settings.rpcToken).first
    }

    /// Edits the restored files of the chain and its descendants.
    ///
    /// - Returns: The other settings in which the snapshot differs from the current network.
    func keepAccess() throws -> [String] { try keepAccess(inheriting: nil).sorted() }

    /// - Parameter parent: The configuration of a node of the parent chain, for a child that has been deleted since.
    private func keepAccess(inheriting parent: Configured?) throws -> Set<String> {
        let own: [Configured] = Configured.all(in: current)
        guard let first = own.first ?? parent else {
            guard System.exists(current.recordPath) else { return [] }
            throw TestnetError.operation(
                "cannot keep the network's access settings",
                reason: "no node in \(current.path) has a readable config.json. Repair one, or restore with --to")
        }
        var changed: Set<String> = []
        for node in try restored.record().nodes {
            let (file, now): (String, Configured?) = (
                restored.configPath(of: node.name), own.first { $0.settings.name == node.name }
            )
            try Self.apply(now ?? first, to: file, isSameNode: now != nil)
            guard let now else { continue }
            changed.formUnion(try NodeConfiguration(file: file).settings(differingFrom: now.settings))
        }
        if let (old, new) = try? (current.record(), restored.record()) {
            if old.basePort != new.basePort { changed.insert(SettingTable.key(\.basePort)) }
        }
        try keepAccessInManifest()
        for (name, child) in restored.children {
            changed.formUnion(try Self(of: child, replacing: current.child(name)).keepAccess(inheriting: first))
        }
        return changed
    }

    private static func apply(_ now: Configured, to file: String, isSameNode: Bool) throws {
        try NodeConfiguration.edit(file: file) { settings in
            settings.rpc = Endpoint(host: now.hostOutsideContainers ?? now.settings.rpc.host, port: settings.rpc.port)
            let webSocketHost: String = now.hostOutsideContainers ?? (now.settings.webSocket ?? now.settings.rpc).host
            settings.webSocket = settings.webSocket.map { Endpoint(host: webSocketHost, port: $0.port) }
            // A node that was removed since gets no further addresses.
            settings.otherRPC = settings.otherRPC.filter { isSameNode && now.settings.otherRPC.contains($0) }
            // A snapshot of another network may have other accounts.
            settings.developmentAccounts = now.settings.developmentAccounts.map { settings.developmentAccounts ?? $0 }
        }
        try copy(nodeKeys, from: now.document, to: file)
    }

    /// The next `up --manifest` compares with this file, which would also show the old token.
    private func keepAccessInManifest() throws {
        // `up` takes an unreadable one for an empty one too.
        let now: JSONValue = (try? JSONValue(file: current.manifestPath)) ?? [:]
        guard System.exists(restored.manifestPath) || Self.manifestKeys.contains(where: { now[$0] != nil }) else {
            return
        }
        try Self.copy(Self.manifestKeys, from: now, to: restored.manifestPath)
    }

    private static func copy(_ keys: [String], from source: JSONValue, to file: String) throws {
        var fields: JSONObject = try (System.exists(file) ? JSONValue(file: file).object : nil) ?? JSONObject()
        for key in keys { fields[key] = source[key] }
        try SettingsFile.write(JSONValue.object(fields).json(pretty: true), to: file, mode: 0o600)
    }
}

/// A node's configuration, both as it is written and as it is understood.
private struct Configured {
    let document: JSONValue
    let settings: NodeConfiguration
    /// In a container, a node listens on all addresses, which would expose a restored one.
    let hostOutsideContainers: String?

    /// Those that can be read. Services have another kind of configuration, and a restore may be meant to repair a node's.
    static func all(in network: NetworkFolder) -> [Configured] {
        let host: String? = (try? LocalNetwork(network))?.hostOutsideContainers
        return network.members.map { network.configPath(of: $0.name) }.compactMap {
            try? Configured(
                document: JSONValue(file: $0), settings: NodeConfiguration(file: $0), hostOutsideContainers: host)
        }
    }
}

extension NodeConfiguration {
    fileprivate func settings(differingFrom other: NodeConfiguration) -> [String] {
        SettingTable.all.filter { $0.isForNodes && values.differs(from: other.values, in: $0) }.map { $0.key }
    }
}
