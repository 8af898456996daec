import Chain
import Configuration
import JSON
import Launcher
import NodeHost
import Platform
import Primitives
import Storage

/// Whole networks at a moment of their past, each a folder like the network's own in `.testnet/snapshots`.
struct Snapshots {
    let folder: NetworkFolder
    private var files: FileManager { .default }

    init(_ folder: NetworkFolder) {
        self.folder = folder
    }

    /// One of them, as `snapshot list` shows it.
    struct Entry {
        var name: String = ""
        /// The last block that a restore keeps.
        var height: Height = 0
        /// Seconds since 1970.
        var savedAt: UInt64 = 0

        /// The note in a snapshot's folder. The name is that of the folder.
        static let note: JSONFormat<Self> = .object("SnapshotNote", blank: .init()) { fields in
            fields.required("height", \.height, .integer)
            fields.required("savedAt", \.savedAt, .integer)
        }

        var json: JSONValue { Self.note.write(self).setting(["name": .string(name)]) }
    }

    static let noteName = "snapshot.json"
    /// The network's record under another name: nobody shall start what lies here, and sign the same heights again.
    static let recordName = "record.json"

    private var place: String { "\(folder.path)/\(NetworkFolder.snapshotsName)" }

    /// Where the snapshot of that name is, or would be.
    ///
    /// - Throws: Where it cannot be a folder's name.
    func path(of name: String) throws -> String {
        guard PlainName.isOne(name) else {
            throw TestnetError.operation("invalid snapshot name \"\(name)\"", reason: "expected \(PlainName.words)")
        }
        return "\(place)/\(name)"
    }

    /// Copies every node's chain and votes while they go on. What was interrupted has no name.
    func save(_ name: String) throws -> Entry {
        let target = try path(of: name)
        guard !files.fileExists(atPath: target) else {
            throw TestnetError.operation(
                "snapshot \(name) already exists", reason: "delete \(target) or choose another name")
        }
        for chain in [folder] + folder.descendants.map(\.folder) { try LocalNetwork(chain).requireNodeDirectories() }
        let part = "\(place)/.\(name)"
        try remove(part)
        do {
            let entry = try write(named: name, to: part)
            try files.moveItem(atPath: part, toPath: target)
            return entry
        } catch {
            // The usual cause is a full disk, which a partial copy would keep full.
            try remove(part)
            throw error
        }
    }

    private func write(named name: String, to part: String) throws -> Entry {
        let heads: [Height] = try copyTree(folder, to: part)
        // Opening the copies takes time, and is needed only to choose among different heads.
        let height: Height =
            Set(heads).count == 1
            ? max(heads[0], try LocalNetwork(folder).genesis().height)
            : try NewEra(of: folder.record().nodes, in: NetworkFolder(part)).lastBlock()
        let entry = Entry(name: name, height: height, savedAt: WallClock.milliseconds / 1_000)
        let note: JSONValue = Entry.note.write(entry)
        try SettingsFile.write(note.json(pretty: true), to: "\(part)/\(Self.noteName)", mode: 0o600)
        return entry
    }

    /// A chain is copied before its children, so that it has no message from a block that they lack. They discard what
    /// they have received from later blocks when they start.
    ///
    /// - Returns: The height of each node's copy.
    private func copyTree(_ folder: NetworkFolder, to target: String) throws -> [Height] {
        try files.createDirectory(atPath: target, withIntermediateDirectories: true)
        let heights = try folder.record().nodes.map { try copy($0.name, of: folder, to: "\(target)/\($0.name)") }
        for file in ["genesis.json", "manifest.json", ".env", NetworkFolder.deletedChainsName, ForkSettings.keyName]
        where files.fileExists(atPath: "\(folder.path)/\(file)") {
            try files.copyItem(atPath: "\(folder.path)/\(file)", toPath: "\(target)/\(file)")
        }
        try files.copyItem(atPath: folder.recordPath, toPath: "\(target)/\(Self.recordName)")
        try copyServices(of: folder, to: target)
        for add in Feature.installed.compactMap(\.addToSnapshot) { try add(folder, target) }
        for (name, child) in folder.children where try Self.canRollBack(child) {
            _ = try copyTree(child, to: "\(target)/\(NetworkFolder.childrenName)/\(name)")
        }
        return heights
    }

    /// Services store before they send, so files that are copied while all are paused agree with each other. They are
    /// newer than the copy of the chain, as after a rollback.
    private func copyServices(of folder: NetworkFolder, to target: String) throws {
        try folder.requireNoUnmanaged(among: folder.services.map(\.name), to: "pause the services for the snapshot")
        let running = folder.services.filter { $0.state == .running }
        defer { for service in running { service.identity?.send(SIGCONT) } }
        for service in running { service.identity?.send(SIGSTOP) }
        let deadline = ContinuousClock.now + NodeProcess.stopDeadline
        while let late = running.first(where: { $0.state == .running }) {
            guard .now < deadline else {
                throw TestnetError.operation("cannot save the snapshot", reason: "\(late.name) cannot be paused")
            }
            // A process that is not our child sends no event when it has paused.
            usleep(1_000)
        }
        for service in folder.services {
            let (source, copy) = (folder.directory(of: service.name), "\(target)/\(service.name)")
            try files.createDirectory(atPath: copy, withIntermediateDirectories: true)
            for name in try files.contentsOfDirectory(atPath: source)
            where !["pid", "log", "log" + LogRotation.previousSuffix].contains(name) {
                try files.copyItem(atPath: "\(source)/\(name)", toPath: "\(copy)/\(name)")
            }
        }
    }

    /// Whether the parent of this child chain accepts the new era that a restored copy starts.
    private static func canRollBack(_ child: NetworkFolder) throws -> Bool {
        try LocalNetwork(child).genesis().rules.tree?.recoveryKey != nil
    }

    /// - Throws: If the folder has a child chain. Restoring only that would bring back KLAY that was withdrawn.
    static func requireRoot(_ folder: NetworkFolder) throws {
        guard try GenesisFile(file: folder.genesisPath).genesis.rules.parent != nil else { return }
        throw TestnetError.operation(
            "a child chain has no snapshots of its own", reason: "a snapshot of the root chain includes it")
    }

    /// - Returns: The height of the last block that the copy has.
    private func copy(_ node: String, of folder: NetworkFolder, to target: String) throws -> Height {
        let settings = try NodeConfiguration(file: folder.configPath(of: node))
        try files.createDirectory(atPath: "\(target)/data", withIntermediateDirectories: true)
        try files.copyItem(atPath: settings.keyPath, toPath: "\(target)/key")
        try files.copyItem(atPath: folder.configPath(of: node), toPath: "\(target)/config.json")
        // Before the chain: an override that is no longer in the file is then in one of its blocks.
        try copyDataFile(NodeConfiguration.overridesFile, of: settings, to: target)
        let height = try ChainStore.copy(
            "\(settings.dataDirectory)/chain.sqlite", to: "\(target)/data/chain.sqlite")
        // After the chain, so that the copy knows the blob transactions of all its blocks.
        try SidecarStore(in: settings.dataDirectory).copy(to: "\(target)/data")
        // After the chain, so that the copy has the records of all faults in its blocks.
        try copyDataFile(NodeConfiguration.injectionRecordsFile, of: settings, to: target)
        // After the chain: it must not know of blocks that these votes do not.
        let votes = "\(settings.dataDirectory)/votes.log"
        if files.fileExists(atPath: votes) { try files.copyItem(atPath: votes, toPath: "\(target)/data/votes.log") }
        return height
    }

    /// Copies an optional file that the running node may replace at any time.
    private func copyDataFile(_ name: String, of settings: NodeConfiguration, to target: String) throws {
        let source: String = "\(settings.dataDirectory)/\(name)"
        guard files.fileExists(atPath: source) else { return }
        try SettingsFile.write(Bytes(try Data(contentsOf: URL(filePath: source))), to: "\(target)/data/\(name)")
    }

    /// The oldest first.
    func list() throws -> [Entry] {
        guard files.fileExists(atPath: place) else { return [] }
        let entries = try files.contentsOfDirectory(atPath: place).filter { !$0.hasPrefix(".") }.map { name in
            var entry: Entry = try Entry.note.load(file: "\(place)/\(name)/\(Self.noteName)")
            entry.name = name
            return entry
        }
        return entries.sorted { ($0.savedAt, $0.name) < ($1.savedAt, $1.name) }
    }

    /// Puts a snapshot into `target`, in the place of the network that is there, and starts nothing.
    ///
    /// - Parameter name: Its name, or the path of its folder: with a slash.
    /// - Returns: The block from which it continues, and the settings that now differ from those before.
    func restore(_ name: String, to target: NetworkFolder) async throws -> (height: Height, changedSettings: [String]) {
        for network in [folder, target] { try ChainReplacement.recover(at: network.path) }
        let source = name.contains("/") ? name : try path(of: name)
        guard files.fileExists(atPath: "\(source)/\(Self.noteName)") else {
            let names = try list().map(\.name).joined(separator: ", ")
            let isFolder = files.fileExists(atPath: "\(name)/\(Self.noteName)")
            throw TestnetError.operation(
                "there is no snapshot \(name)",
                reason: isFolder
                    ? "to restore from that directory, use ./\(name)"
                    : names.isEmpty ? "no snapshot has been saved" : "the snapshots are \(names)")
        }
        let isNetwork = files.fileExists(atPath: target.recordPath)
        guard !isNetwork || target == folder else {
            throw TestnetError.operation(
                "cannot restore to \(target.path)", reason: "the directory contains another network")
        }
        if target != folder, let found = try? files.contentsOfDirectory(atPath: target.path),
            !found.allSatisfy([NetworkFolder.earlierRestoreName, NetworkFolder.lockName].contains)
        {
            throw TestnetError.operation(
                "cannot restore to \(target.path)", reason: "the directory is not empty; it was not changed")
        }
        try Self.requireRoot(NetworkFolder(source))
        try target.requireNoUnmanaged(to: "restore the snapshot")
        if isNetwork { try LocalNetwork(target).requireOwnProcesses(to: "restore a snapshot", instead: "snapshot") }
        for (name, child) in target.descendants where try !Self.canRollBack(child) {
            throw TestnetError.operation(
                "restoring would strand the funds on the child chain \(name), which cannot roll back",
                reason: "delete it first with \(Invocation.testnet("reset", in: child.path)), or restore with --to")
        }
        // A second network from a snapshot of this one must not accept a token that this one has revoked.
        let isOwn: Bool = target == folder || System.absolute(source).hasPrefix("\(System.absolute(place))/")
        return try await SnapshotRestore(source: source, target: target, current: isOwn ? folder : nil).run()
    }

    private func remove(_ path: String) throws {
        if files.fileExists(atPath: path) { try files.removeItem(atPath: path) }
    }

    /// Removes the restored network in `target` if none of its nodes has ever run there.
    func forgetUnstarted(_ target: NetworkFolder) throws {
        let nodes = try target.record().nodes
        guard !nodes.contains(where: { files.fileExists(atPath: target.logPath(of: $0.name)) }) else { return }
        try files.removeItem(atPath: target.path)
    }
}
