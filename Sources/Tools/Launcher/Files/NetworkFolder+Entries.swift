internal import Chain
internal import Configuration
internal import JSON
internal import StateFiles
internal import Synchronization

/// The files that a feature adds to the list of a network's own.
package struct FeatureEntries: Sendable {
    /// In the network's directory. They outlast its chain.
    package var network: [ListedEntry] = []
    /// In a node's data directory.
    package var data: [ListedEntry] = []
    /// See `NetworkFolder.service(_:with:)`.
    package var services: [ListedEntry] = []

    package init(network: [ListedEntry] = [], data: [ListedEntry] = [], services: [ListedEntry] = []) {
        (self.network, self.data, self.services) = (network, data, services)
    }

    fileprivate static let installed: Mutex<FeatureEntries> = Mutex(FeatureEntries())

    package static func install(_ all: [FeatureEntries]) {
        installed.withLock {
            $0.network += all.flatMap(\.network)
            $0.data += all.flatMap(\.data)
            $0.services += all.flatMap(\.services)
        }
    }
}

// The one list of a network's own files. Every deletion, replacement and copy goes by it, and it generates `.gitignore`.
// A file that it lacks is taken for the user's: `reset` keeps it, and names it.
extension NetworkFolder {
    /// In the directory of a node that the record does not list: one that is being added or removed, or a twin.
    package static let unlistedMarker: String = ".unlisted"
    /// In a twin's directory, while the launcher has paused the twin's node to copy its chain.
    static let copyingMarker: String = ".copying"
    /// What `reset` leaves beside the files that it has kept, so that `up` accepts the directory.
    static let keptMarker: String = ".firetower-kept"
    /// While it exists, a temporary network has a chain that is not yet in the state file that it names.
    static let unsavedMarker: String = "unsaved-state"
    package static let snapshotNoteName: String = "snapshot.json"
    /// The record in a snapshot. It has another name, so that nobody starts the snapshot and signs its heights again.
    package static let snapshotRecordName: String = "record.json"
    package static let snapshotsName: String = "snapshots"
    package static let savepointsName: String = ".savepoints"
    package static let partialSnapshotPrefix: String = ".saving-"

    private static var features: FeatureEntries { FeatureEntries.installed.withLock { $0 } }
    private static let nodePatterns: [String] = ["cn#", "rn#", "twin-cn#", "twin-rn#"]
    /// In a directory of locks for `SharedRecords`.
    package static let numberedLocks: [ListedEntry] = ListedEntry.files("open", "#")

    private static func list(_ groups: [ListedEntry]...) -> [ListedEntry] { groups.flatMap(\.self) }

    // MARK: Nodes and services

    /// In a node's data directory, wherever that is.
    package static var dataEntries: [ListedEntry] {
        list(
            chainData, ListedEntry.files(NodeConfiguration.injectionRecordsFile, ResyncTarget.fileName),
            ListedEntry.scratch(ChainReplacement.scratchName))
    }

    /// The part of them that `resync` deletes. Peers cannot supply the records of injections, and without those the
    /// node's finished injections would appear armed.
    package static var chainData: [ListedEntry] {
        let journals: [String] = ["votes.log", "transactions.log", NodeConfiguration.overridesFile]
        return list(
            ListedEntry.database("chain.sqlite"), ListedEntry.database("blobs.sqlite"),
            ListedEntry.files(journals.flatMap { [$0, "\($0).new", "\($0).lock"] }),
            ListedEntry.files(
                NodeConfiguration.neverVotedMark, "progress", "replay.rlp", "requests.rlp", "injections.rlp",
                "gas-price", "votes.log.stamp", NodeConfiguration.currentVotesMark),
            ListedEntry.directory("snapshots", ListedEntry.files("%")), features.data)
    }

    /// Those of a process that the launcher starts. A snapshot has none of them.
    package static let processEntries: [ListedEntry] = ListedEntry.files(
        "pid", "log", "log" + LogRotation.previousSuffix, "log.new")

    private static var nodeEntries: [ListedEntry] {
        list(
            processEntries, ListedEntry.directory("data", dataEntries),
            ListedEntry.scratch(DirectoryMigration.loadDraftName),
            ListedEntry.files("next-origin.json", "next-state.json", "next-origin.json.base-fee"),
            ListedEntry.files(
                "starting", LocalNetwork.movedMarker, "command", NetworkRoster.fileName, "key", "config.json",
                copyingMarker, unlistedMarker))
    }

    /// The directories of one kind of service.
    package static func service(_ pattern: String, with own: [ListedEntry]) -> [ListedEntry] {
        let markers: [String] = ["unfinished", serviceMarker]
        let common: [String] = [ServicePorts.fileName, NetworkRoster.fileName, "disabled", "config.json", "key"]
        let entries: [ListedEntry] = list(processEntries, own, ListedEntry.files(common + markers))
        return ListedEntry.directory(pattern) { path in
            markers.contains { System.exists("\(path)/\($0)") } ? entries : nil
        }
    }

    private static var serviceEntries: [ListedEntry] {
        let router: [ListedEntry] = list(
            ListedEntry.database("transactions.sqlite"), ListedEntry.files("reserve-#.json"))
        return service(routerName, with: router) + features.services
    }

    /// The directories of this chain's nodes and services.
    var memberEntries: [ListedEntry] {
        let records: [String] = [recordPath, deletionMarkerPath, "\(path)/\(Self.snapshotRecordName)"]
        // Not through `record()`, because a damaged network has to be deleted too.
        let listed: [String]? = records.lazy.compactMap { try? JSONValue(file: $0)["nodes"]?.array }.first?
            .compactMap { $0["name"]?.string }
        let entries: [ListedEntry] = Self.nodeEntries
        // A killed command may have left only the marker's draft.
        let marker: [ListedEntry] = ListedEntry.files(Self.unlistedMarker)
        return Self.nodePatterns.flatMap { pattern in
            ListedEntry.directory(pattern) { directory in
                let name: String = String(directory.split(separator: "/").last ?? "")
                let isOwn: Bool =
                    listed?.contains(name)
                    ?? ((try? JSONValue(file: "\(directory)/config.json"))?["name"]?.string == name)
                return isOwn || !marker.found(in: directory).isEmpty ? entries : nil
            }
        } + Self.serviceEntries
    }

    /// The processes of the nodes and services, also if the record is damaged.
    package var members: [NodeProcess] { memberEntries.found(in: path).map { NodeProcess($0.name, in: self) } }

    /// The processes that features run beside the nodes, such as channel nodes. They stop with the network, and its
    /// snapshots include their directories.
    package var services: [NodeProcess] {
        let entries: [ListedEntry] = Self.serviceEntries
        return System.names(in: path)
            .filter { name in
                entries.contains { $0.matches(name) } && System.exists("\(directory(of: name))/\(Self.serviceMarker)")
            }.map { NodeProcess($0, in: self) }
    }

    /// The listed files of a node or a service.
    package func files(of member: String) -> OwnFile? { memberEntries.found(member, in: path) }

    // MARK: Chains

    /// The files that define one chain, besides the nodes' data.
    static let chainFiles: [ListedEntry] = list(
        ListedEntry.files("genesis.json", ChainBaseline.fileName, ForkSettings.keyName, EarlierChains.snapshotsName),
        ListedEntry.files(GenesisSummary.fileName), ListedEntry.database(StateArchive.fileName))

    /// What a restored snapshot replaces, even if it has nothing of that name.
    package var chainEntries: [ListedEntry] {
        let child: [ListedEntry] = ListedEntry.directory("*") { path in
            let child: NetworkFolder = .init(path)
            let signs: [String] = [
                child.recordPath, child.deletionMarkerPath, child.lockPath, "\(path)/\(Self.snapshotRecordName)",
            ]
            return signs.contains(where: System.exists) ? child.entries + Self.lastEntries : nil
        }
        return Self.list(
            ListedEntry.directory(Self.childrenName, child + ListedEntry.files(Self.lockName)), memberEntries,
            Self.chainFiles, ListedEntry.scratch(DirectoryMigration.restoreDraftName),
            ListedEntry.files("manifest.json"))
    }

    /// Injected link faults and impersonation, which last until the whole network stops.
    static let transientEntries: [ListedEntry] = list(
        ListedEntry.files("links.json"), ListedEntry.directory(impersonationName, impersonated))
    /// The settings that cheat codes keep outside the chain, for all nodes.
    package static let impersonated: [ListedEntry] = ListedEntry.files("0x%", "0x%.off", "all", "all.off", "gas-price")

    /// All entries but the snapshots and the `lastEntries`.
    package var entries: [ListedEntry] {
        let earlierNodes: [ListedEntry] = Self.nodePatterns.flatMap { ListedEntry.directory($0, Self.dataEntries) }
        let childLocks: [ListedEntry] = ListedEntry.directory("*") { path in
            System.exists("\(path)/\(Self.lockName)") ? ListedEntry.files(Self.lockName) : nil
        }
        let proofs: [ListedEntry] = ListedEntry.files("0x%.proof", "0x%.json", "genesis-0x%.json")
        return Self.list(
            chainEntries,
            ListedEntry.files(
                ".env", "links.json", "deployment.json", Self.deletedChainsName, ShardRules.nodesFileName),
            ListedEntry.files(ForkSettings.fileName, "replacement.lock", Self.unsavedMarker, BlockPrefix.markerName),
            ListedEntry.database(ForkSettings.cacheName), ListedEntry.directory(".fork-locks", Self.numberedLocks),
            ListedEntry.directory(".state-locks", Self.numberedLocks),
            ListedEntry.directory(".locks", childLocks),
            ListedEntry.directory(Self.savepointsName, ListedEntry.files("#")),
            ListedEntry.directory(Self.voteLogsName, ListedEntry.files(Self.nodePatterns)),
            ListedEntry.directory(
                Self.impersonationName, Self.impersonated + ListedEntry.files(EarlierChains.snapshotNumbersName)),
            ListedEntry.directory(
                EarlierChains.directoryName, ListedEntry.directory("#", earlierNodes + Self.chainFiles)),
            ListedEntry.directory(Self.replacedFaultsName, proofs), Self.features.network,
            ListedEntry.scratch(DirectoryMigration.restoreBackupName),
            ListedEntry.scratch(ChainReplacement.scratchName),
            ListedEntry.files("\(GitIgnore.fileName)\(SettingsFile.draftInfix)#", "network.json"))
    }

    /// They show that a chain's directory is Firetower's, and which of its nodes are.
    static let lastEntries: [ListedEntry] = list(
        ListedEntry.files(snapshotRecordName), ListedEntry.scratch(deletionMarkerName), ListedEntry.files(lockName))

    // MARK: Snapshots

    /// In the directory of a snapshot.
    package var snapshotEntries: [ListedEntry] {
        Self.list(entries, ListedEntry.files(Self.snapshotRecordName, Self.snapshotNoteName), Self.lastEntries)
    }

    /// In the directory `snapshots`.
    package static var savedSnapshots: [ListedEntry] {
        ListedEntry.scratch("\(partialSnapshotPrefix)*")
            + ListedEntry.directory("*") { path in
                [snapshotNoteName, deletionMarkerName].contains { System.exists("\(path)/\($0)") }
                    ? NetworkFolder(path).snapshotEntries : nil
            }
    }

    // MARK: Git

    /// Call it before a secret is written. The entries of a root chain cover its children.
    package func ignoreInGit() throws(TestnetError) {
        guard enclosing == nil else { return }
        let all: [ListedEntry] =
            entries + ListedEntry.directory(Self.snapshotsName, []) + ListedEntry.scratch(Self.deletionMarkerName)
            + ListedEntry.files(Self.lockName, Self.keptMarker)
        try GitIgnore(in: path).setSection(Set(all.map(\.ignorePattern)).sorted())
    }

    // MARK: Room for new files

    /// Refuses a directory without a network if it has a file whose name a network needs.
    func requireVacant() throws(TestnetError) {
        guard !System.exists(lockPath) else { return }
        let taken: [OwnFile] = entries.found(in: path).filter { $0.name != ChainReplacement.scratchName }
        try Self.refuse(taken, for: path)
    }

    /// Whether something of the user is at the path of this node or service.
    func isForeign(_ member: String) -> Bool { System.isPresent(directory(of: member)) && files(of: member) == nil }

    /// Refuses a directory of the user if it has a file whose name a node needs.
    func requireVacant(_ member: String) throws(TestnetError) {
        guard isForeign(member) else { return }
        let taken: [OwnFile] = Self.nodeEntries.found(in: directory(of: member))
        try Self.refuse(taken.filter { !$0.name.contains(SettingsFile.draftInfix) }, for: directory(of: member))
    }

    private static func refuse(_ taken: [OwnFile], for directory: String) throws(TestnetError) {
        guard let file = taken.flatMap(\.leaves).first else { return }
        throw .inTheWay(file: file.path, directory: directory)
    }
}

extension TestnetError {
    static func inTheWay(file: String, directory: String) -> TestnetError {
        .operation(
            "cannot use \(directory)",
            reason: "\(file) is not part of a network, and would be replaced; move it, or choose another directory")
    }
}
