internal import Configuration
internal import JSON
internal import Platform
internal import Primitives
internal import Waiting

/// Where a network keeps what. All of it below one folder that can be moved while the network is stopped.
/// NetworkFolder+Entries.swift has the complete list.
///
///     .testnet/network.json      what this network is, and the mark that the folder is ours
///     .testnet/.env              the same for shells: source it
///     .testnet/genesis.json
///     .testnet/manifest.json     the manifest that was given last
///     .testnet/links.json        links that are disturbed on purpose
///     .testnet/origin.json       how a fork reaches its origin, mode 600; fork.key signs the origin's values
///     .testnet/children/         networks whose chains stand below this one, each a folder like this
///     .testnet/deleted-chains.json   the descendants that a rollback must not bring back
///     .testnet/snapshots/        whole networks at a moment of their past
///     .testnet/replaced-faults/  the fault proofs of chains that were replaced
///     .testnet/cn1/config.json   for `node run --config`
///     .testnet/cn1/key           the node's secret, mode 600
///     .testnet/cn1/data/         its database and vote log
///     .testnet/cn1/log           both outputs of its process, appended
///     .testnet/cn1/pid           its process, with the time that it started
public struct NetworkFolder: Hashable, Sendable {
    /// As the user wrote it, for messages.
    public let path: String

    public init(_ path: String) {
        self.path = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
    }

    public var recordPath: String { "\(path)/network.json" }
    public var environmentPath: String { "\(path)/.env" }
    public var genesisPath: String { "\(path)/genesis.json" }
    public var deletedChainsPath: String { "\(path)/\(Self.deletedChainsName)" }
    /// The outermost network folder that contains this one, or this one.
    package var top: NetworkFolder { Array(sequence(first: self, next: \.enclosing)).last ?? self }
    public static let deletedChainsName = "deleted-chains.json"
    /// Made first and locked by each launcher: a folder with it and without a record is an unfinished network.
    var lockPath: String { "\(path)/\(Self.lockName)" }
    package static let lockName = ".firetower.lock"
    /// While it exists, `reset` has begun to delete the network, and any command may finish that.
    var deletionMarkerPath: String { "\(path)/\(Self.deletionMarkerName)" }
    static let deletionMarkerName: String = ".deleting"

    public func directory(of node: String) -> String { "\(path)/\(node)" }
    public func configPath(of node: String) -> String { "\(path)/\(node)/config.json" }
    public func keyPath(of node: String) -> String { "\(path)/\(node)/key" }
    public func logPath(of node: String) -> String { "\(path)/\(node)/log" }
    func processPath(of node: String) -> String { "\(path)/\(node)/pid" }

    /// What a node says while it prepares, before it listens: one line of text.
    func progressPath(of node: String) -> String { "\(path)/\(node)/data/progress" }

    /// Whether a network of ours is in here, maybe a damaged one. A folder that is there and is not ours is an error.
    public func holdsNetwork() throws(TestnetError) -> Bool {
        try ChainReplacement.recover(at: path)
        guard System.exists(path) else { return false }
        let names = try System.contents(of: path)
        let isLocked = names.contains(Self.lockName)
        if System.exists(recordPath) {
            let json = try? JSONValue(file: recordPath)
            // A record that a crash cut off says nothing, but the mark beside it does.
            guard json?[NetworkRecord.marker.name] == NetworkRecord.marker.value || (json == nil && isLocked) else {
                throw .notOurs(directory: path)
            }
            return true
        }
        // Finder's notes do not make a folder somebody's.
        let harmless: [String] = [".DS_Store", ChainReplacement.scratchName, GitIgnore.fileName, Self.snapshotsName]
        guard isLocked || names.contains(Self.keptMarker) || enclosing != nil || names.allSatisfy(harmless.contains)
        else {
            throw .notOurs(directory: path)
        }
        try requireVacant()
        return false
    }

    /// Makes the folder, and those above it, unless it is there.
    func make() throws(TestnetError) {
        try System.makeDirectories(path)
        guard System.exists(path) else {
            let target = (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) ?? "nowhere"
            throw .operation("cannot use \(path)", reason: "it is a symbolic link to \(target), which does not exist")
        }
    }

    /// Migrates the directory first if another release has run it. That takes the `FolderLock`.
    public func record() throws(TestnetError) -> NetworkRecord {
        let record: NetworkRecord = try storedRecord()
        guard !record.isCurrent, !Release.acceptsAny else { return record }
        try DirectoryMigration.run(around: self)
        return try storedRecord()
    }

    private func storedRecord() throws(TestnetError) -> NetworkRecord {
        guard try holdsNetwork() else { throw .noNetwork(directory: path) }
        do throws(ConfigurationError) {
            return try NetworkRecord.format.load(file: recordPath)
        } catch {
            throw .damaged(directory: path, error)
        }
    }
}

/// The right to change a network, held by one launcher at a time and given back when the process ends.
struct FolderLock: ~Copyable {
    let file: Int32

    init(_ folder: NetworkFolder) throws(TestnetError) {
        let file: Int32 = unsafe open(folder.lockPath, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw .operation("cannot open \(folder.lockPath)", reason: systemReason()) }
        guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
            let code = errno
            close(file)
            guard code == EWOULDBLOCK else {
                throw .operation("cannot lock \(folder.lockPath)", reason: systemReason(code))
            }
            throw .busy(directory: folder.path)
        }
        // Last, because from here on a throw would run `deinit`, and close the descriptor a second time.
        self.file = file
    }

    /// Waits for another launcher to give it back.
    static func waiting(for folder: NetworkFolder, within patience: Duration) async throws(TestnetError) -> FolderLock {
        let poll: Poll = Poll(every: .milliseconds(50), atMost: patience)
        while true {
            do throws(TestnetError) { return try FolderLock(folder) } catch {
                guard case .busy = error, await poll.next() else { throw error }
            }
        }
    }

    /// The same for a caller that cannot suspend.
    static func blocking(for folder: NetworkFolder, within timeout: Duration) throws(TestnetError) -> FolderLock {
        let deadline: ContinuousClock.Instant = .now + timeout
        while true {
            do throws(TestnetError) { return try FolderLock(folder) } catch {
                guard case .busy = error, .now < deadline else { throw error }
                // The other process sends no event when it releases the lock.
                _ = usleep(50_000)
            }
        }
    }

    deinit {
        // Closing alone leaves it locked for as long as a process that is just being started has a copy.
        _ = flock(file, LOCK_UN)
        close(file)
    }
}

extension NetworkFolder {
    var linksPath: String { "\(path)/links.json" }
    package var impersonationPath: String { "\(path)/\(Self.impersonationName)" }
    static let impersonationName: String = ".impersonated"
    package var voteLogsPath: String { "\(path)/\(Self.voteLogsName)" }
    static let voteLogsName: String = ".vote-logs"
    package static let replacedFaultsName: String = "replaced-faults"
}
