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
        /// Whether the network had a token. The snapshot does not have it.
        var hasToken: Bool = false

        /// The note in a snapshot's folder. The name is that of the folder.
        static let note: JSONFormat<Self> = .object("SnapshotNote", blank: .init()) { fields in
            fields.required("height", \.height, .integer)
            fields.required("savedAt", \.savedAt, .integer)
            fields.sparse("hasToken", \.hasToken, .bool)
        }

        var json: JSONValue { Self.note.write(self).setting(["name": .string(name)]) }
    }

    private static let noteName: String = NetworkFolder.snapshotNoteName

    private var place: String { folder.snapshotsPath }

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
                "snapshot \(name) already exists",
                reason: "choose another name, or run \(Invocation.testnet("snapshot delete \(name)", in: folder.path))")
        }
        for chain in [folder] + folder.descendants.map(\.folder) { try LocalNetwork(chain).requireNodeDirectories() }
        let partName: String = NetworkFolder.partialSnapshotPrefix + name
        let part = "\(place)/\(partName)"
        try folder.removeSnapshot(partName)
        try folder.ignoreInGit()
        do {
            try System.makeDirectory(place)
            // It has the keys of the nodes and of the accounts.
            try System.makeDirectory(part, mode: 0o700)
            let entry = try write(named: name, to: part)
            try files.moveItem(atPath: part, toPath: target)
            return entry
        } catch {
            // The usual cause is a full disk, which a partial copy would keep full.
            try folder.removeSnapshot(partName)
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
        let entry = Entry(
            name: name, height: height, savedAt: WallClock.milliseconds / 1_000,
            hasToken: try LocalNetwork(folder).access.token != nil)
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
        for file in ["genesis.json", GenesisSummary.fileName, NetworkFolder.deletedChainsName, ForkSettings.keyName]
        where files.fileExists(atPath: "\(folder.path)/\(file)") {
            try files.copyItem(atPath: "\(folder.path)/\(file)", toPath: "\(target)/\(file)")
        }
        if System.exists(folder.manifestPath) {
            try copySettings(folder.manifestPath, of: folder, to: "\(target)/manifest.json")
        }
        try files.copyItem(atPath: folder.recordPath, toPath: "\(target)/\(NetworkFolder.snapshotRecordName)")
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
            let copy: String = "\(target)/\(service.name)"
            let ofProcess: [String] = NetworkFolder.processEntries.found(in: folder.directory(of: service.name)).map(
                \.name)
            try files.createDirectory(atPath: copy, withIntermediateDirectories: true)
            for file in folder.files(of: service.name)?.contents ?? [] where !ofProcess.contains(file.name) {
                try files.copyItem(atPath: file.path, toPath: "\(copy)/\(file.name)")
            }
        }
    }

    /// Whether the parent of this child chain accepts the new era that a restored copy starts.
    private static func canRollBack(_ child: NetworkFolder) throws -> Bool {
        try LocalNetwork(child).genesis().rules.tree?.recoveryKey != nil
    }

    /// - Throws: If the folder has a child chain. Restoring only that would bring back KLAY that was withdrawn.
    static func requireRoot(_ folder: NetworkFolder) throws {
        guard try GenesisSummary.genesis(in: folder.genesisPath).rules.parent != nil else { return }
        throw TestnetError.operation(
            "a child chain has no snapshots of its own", reason: "a snapshot of the root chain includes it")
    }

    /// - Returns: The height of the last block that the copy has.
    private func copy(_ node: String, of folder: NetworkFolder, to target: String) throws -> Height {
        let settings = try NodeConfiguration(file: folder.configPath(of: node))
        try files.createDirectory(atPath: "\(target)/data", withIntermediateDirectories: true)
        try files.copyItem(atPath: settings.keyPath, toPath: "\(target)/key")
        try copySettings(folder.configPath(of: node), of: folder, to: "\(target)/config.json")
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

    /// Copies a manifest or a node's configuration without the token, which may also be the password in a URL.
    private func copySettings(_ source: String, of folder: NetworkFolder, to target: String) throws {
        var fields: JSONObject = try JSONValue(file: source).object ?? JSONObject()
        let (token, parent): (String, String) = (SettingTable.key(\.rpcToken), SettingTable.key(\.parentNode))
        if fields[token]?.string != nil { fields[token] = nil }
        if fields[parent]?.string?.contains("@") == true {
            fields[parent] = try folder.enclosing?.record().nodes.first.map { .string($0.url) }
        }
        try SettingsFile.write(JSONValue.object(fields).json(pretty: true), to: target, mode: 0o600)
    }

    /// Copies an optional file that the running node may replace at any time.
    private func copyDataFile(_ name: String, of settings: NodeConfiguration, to target: String) throws {
        let source: String = "\(settings.dataDirectory)/\(name)"
        guard files.fileExists(atPath: source) else { return }
        try SettingsFile.write(Bytes(try Data(contentsOf: URL(filePath: source))), to: "\(target)/data/\(name)")
    }

    func names() -> [String] {
        System.names(in: place).filter { !$0.hasPrefix(".") && System.exists("\(place)/\($0)/\(Self.noteName)") }
    }

    /// - Returns: Whether files of the user remain in its directory.
    func delete(_ name: String) throws -> Bool {
        let target: String = try path(of: name)
        guard try folder.removeSnapshot(name) else { throw missing(name) }
        return System.exists(target)
    }

    private func missing(_ name: String) -> TestnetError {
        let known: String = names().joined(separator: ", ")
        return .operation(
            "there is no snapshot \(name)",
            reason: known.isEmpty ? "no snapshot has been saved" : "the snapshots are \(known)")
    }

    /// The oldest first.
    func list() throws -> [Entry] {
        let entries = try names().map { name in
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
            guard files.fileExists(atPath: "\(name)/\(Self.noteName)") else { throw missing(name) }
            throw TestnetError.operation(
                "there is no snapshot \(name)", reason: "to restore from that directory, use ./\(name)")
        }
        let isNetwork = files.fileExists(atPath: target.recordPath)
        guard !isNetwork || target == folder else {
            throw TestnetError.operation(
                "cannot restore to \(target.path)", reason: "the directory contains another network")
        }
        if !isNetwork { _ = try target.holdsNetwork() }
        if target != folder,
            target.entries.found(in: target.path).contains(where: { $0.name != DirectoryMigration.restoreDraftName })
        {
            throw TestnetError.operation(
                "cannot restore to \(target.path)", reason: "the directory has parts of a network; it was not changed")
        }
        try Self.requireRoot(NetworkFolder(source))
        try target.requireNoUnmanaged(to: "restore the snapshot")
        if isNetwork, case let network = try LocalNetwork(target), try await !network.isStoppedComposeProject() {
            try network.requireOwnProcesses(to: "restore a snapshot", instead: "snapshot")
            try await network.requireNoOtherProcess(of: network.record.nodes, to: "restore a snapshot")
        }
        for (name, child) in target.descendants where try !Self.canRollBack(child) {
            throw TestnetError.operation(
                "restoring would strand the funds on the child chain \(name), which cannot roll back",
                reason: "delete it first with \(Invocation.testnet("reset", in: child.path)), or restore with --to")
        }
        // A second network from a snapshot of this one must not accept a token that this one has revoked.
        let isOwn: Bool = target == folder || System.absolute(source).hasPrefix("\(System.absolute(place))/")
        let hadToken: Bool = try Entry.note.load(file: "\(source)/\(Self.noteName)").hasToken
        return try await SnapshotRestore(
            source: source, hadToken: hadToken, target: target, current: isOwn ? folder : nil
        ).run()
    }

    /// Removes the restored network in `target` if none of its nodes has ever run there.
    func forgetUnstarted(_ target: NetworkFolder) async throws {
        let nodes = try target.record().nodes
        guard !nodes.contains(where: { files.fileExists(atPath: target.logPath(of: $0.name)) }) else { return }
        try await target.reset()
    }
}
