import Configuration
import Launcher
import Platform
import Primitives

/// Puts a snapshot into a directory, in the place of the network that is there. It starts nothing.
struct SnapshotRestore {
    /// The snapshot's directory.
    let source: String
    let target: NetworkFolder
    /// The network whose access settings apply. Nil keeps those of the snapshot.
    let current: NetworkFolder?

    /// Where the files of an earlier version's interrupted restore are kept.
    private static let leftoversName: String = "interrupted-restore"
    /// Only their owner may read the files with these names.
    private static let secrets: Set<String> = [
        "key", "config.json", "network.json", "manifest.json", ".env", ForkSettings.keyName,
    ]

    private var files: FileManager { .default }

    /// - Returns: The block from which the chain continues, and the settings that now differ from those before.
    func run() async throws -> (height: Height, changedSettings: [String]) {
        let isOurs: Bool = [target.recordPath, "\(target.path)/\(NetworkFolder.lockName)"].contains(
            where: System.exists)
        let replacement: ChainReplacement = try .init(of: target)
        defer { replacement.end() }
        let draft: NetworkFolder = replacement.draft
        let height: Height = try prepare(draft, from: source)
        var changed: [String] = []
        try await replacement.commitAfterStopping {
            changed = try current.map { try RestoredSettings(of: draft, replacing: $0).keepAccess() } ?? []
            let old: NetworkFolder = try gatherLeftovers(in: draft) ?? target
            let names: Set<String> = Set(System.names(in: draft.path) + (isOurs ? oldNames : []))
            return try names.sorted() + ReplacedFaults.keep(in: replacement, from: old)
        }
        return (height, changed)
    }

    /// What belongs to the old chain, even if the snapshot has nothing of that name.
    private var oldNames: [String] {
        let nodes: [String] = ((try? target.record())?.nodes ?? []).map(\.name)
        let unlisted: [String] = System.names(in: target.path).filter {
            System.exists(target.keyPath(of: $0)) && System.exists(target.configPath(of: $0))
        }
        return nodes + unlisted + target.services.map(\.name) + GenesisReplacement.chainFiles
            + [NetworkFolder.childrenName, NetworkFolder.earlierRestoreName, "manifest.json"]
            + (target.hasInterruptedLoad ? [EarlierChains.directoryName] : [])
    }

    /// After an earlier version's interrupted restore, puts the old network together again in the draft.
    private func gatherLeftovers(in draft: NetworkFolder) throws -> NetworkFolder? {
        guard let moved = target.interruptedRestore else { return nil }
        let whole: NetworkFolder = .init("\(draft.path)/\(Self.leftoversName)")
        try files.copyItem(atPath: moved.path, toPath: whole.path)
        for name in Set(oldNames + ["network.json"]).subtracting([NetworkFolder.earlierRestoreName])
        where System.exists("\(target.path)/\(name)") && !System.exists("\(whole.path)/\(name)") {
            try files.copyItem(atPath: "\(target.path)/\(name)", toPath: "\(whole.path)/\(name)")
        }
        return whole
    }

    /// Copies a saved chain and its descendants, and starts a new era on each.
    ///
    /// - Returns: The block from which the chain continues.
    private func prepare(_ draft: NetworkFolder, from source: String) throws -> Height {
        try files.createDirectory(atPath: draft.path, withIntermediateDirectories: true)
        for name in try files.contentsOfDirectory(atPath: source)
        where ![Snapshots.noteName, NetworkFolder.childrenName].contains(name) {
            try copy("\(source)/\(name)", to: name == Snapshots.recordName ? draft.recordPath : "\(draft.path)/\(name)")
        }
        let nodes: [NodeRecord] = try draft.record().nodes
        for node in nodes {
            // The original may have had its files elsewhere.
            try NodeConfiguration.edit(file: draft.configPath(of: node.name)) {
                ($0.keyPath, $0.dataDirectory, $0.genesisPath) = ("key", "data", "../genesis.json")
            }
        }
        let children: String = "\(source)/\(NetworkFolder.childrenName)"
        for name in System.names(in: children) where PlainName.isOne(name) {
            _ = try prepare(draft.child(name), from: "\(children)/\(name)")
        }
        return try NewEra(of: nodes, in: draft).begin()
    }

    /// Sets the modes too, because an archive may have lost them or made the files read-only.
    private func copy(_ source: String, to target: String) throws {
        guard System.exists("\(source)/.") else {
            // The nodes must not write to the snapshot through a symbolic link.
            try files.copyItem(atPath: System.absolute(source), toPath: target)
            let isSecret: Bool = Self.secrets.contains(String(target.split(separator: "/").last ?? ""))
            return try files.setAttributes([.posixPermissions: isSecret ? 0o600 : 0o644], ofItemAtPath: target)
        }
        try System.makeDirectory(
            target, mode: System.exists("\(source)/\(NetworkFolder.serviceMarker)") ? 0o700 : 0o755)
        for name in try files.contentsOfDirectory(atPath: source) {
            try copy("\(source)/\(name)", to: "\(target)/\(name)")
        }
    }
}
