internal import Configuration
internal import Platform
internal import Synchronization

/// The one routine that replaces a network's chain: for a load, a reset and a restored snapshot.
///
/// The next chain is prepared in `draft`. `commit` then moves the files under a `ReplacementJournal`, so that after a
/// crash or an error at any point, the directory has the whole old chain or the whole new one.
package final class ChainReplacement: Sendable {
    package let folder: NetworkFolder
    /// On the network's directory. It tells a replacement that is under way from one that was interrupted.
    private let lock: AdvisoryLock
    private let hasEnded: Atomic<Bool> = .init(false)

    /// A directory of this name holds the next files, and those that they have replaced.
    package static let scratchName: String = ".replacement"
    static let scratch: [ListedEntry] = ListedEntry.scratch(scratchName)
    /// How long a command or a node waits while another process moves the files.
    private static let commitTimeout: Duration = .seconds(60)
    private static let pollMicroseconds: UInt32 = 2_000

    /// Call `end` afterwards, whether or not the replacement is committed.
    package init(of folder: NetworkFolder) throws(TestnetError) {
        try folder.make()
        let lock: AdvisoryLock = try configured { () throws(ConfigurationError) in try AdvisoryLock(on: folder.path) }
        guard lock.take() else { throw .busy(directory: folder.path) }
        (self.folder, self.lock) = (folder, lock)
        try ReplacementJournal.rollBack(in: folder)
        try ReplacementJournal.removeScratch(in: folder)
        try System.makeDirectories(draft.path)
    }

    /// It has the layout of the network's directory.
    package var draft: NetworkFolder { NetworkFolder("\(folder.path)/\(Self.scratchName)/next") }

    /// Creates the draft of a node's data directory. It is inside that directory, which may be on another file system.
    func makeDraft(ofData directory: String) throws(TestnetError) -> String {
        try Self.scratch.remove(in: directory)
        try System.makeDirectories("\(directory)/\(Self.scratchName)/next")
        return "\(directory)/\(Self.scratchName)/next"
    }

    /// The nodes must have closed their files, and the caller must hold the `FolderLock`.
    ///
    /// - Parameters:
    ///   - names: Paths in the network's directory. Each is replaced by that of the draft, or removed if the draft lacks it.
    ///   - data: Directories whose listed contents are replaced by those of `makeDraft(ofData:)`.
    /// - Throws: After it has put the old chain back.
    func commit(replacing names: [String], andContentsOf data: [String] = []) throws(TestnetError) {
        var journal: ReplacementJournal = .init(of: folder)
        try journal.add(names, in: folder.path, listedBy: folder.entries)
        for directory in data {
            let found: [String] =
                try System.contents(of: directory) + System.contents(of: "\(directory)/\(Self.scratchName)/next")
            try journal.add(
                Set(found).subtracting([Self.scratchName]).sorted(), in: directory, listedBy: NetworkFolder.dataEntries)
        }
        try journal.commit()
    }

    /// Stops the network and its descendants, and commits while no other command can start a node.
    ///
    /// - Parameter names: Completes the draft once the nodes have stopped, and returns the paths to replace.
    package func commitAfterStopping(_ names: () throws -> [String]) async throws {
        if System.exists(folder.recordPath), try await !LocalNetwork(folder).isStoppedComposeProject() {
            try await folder.down { _ in }
        }
        let lock: FolderLock = try FolderLock(folder)
        defer { _ = lock }
        // Without a record, only the processes show what runs. Another command may also have started a node since.
        for chain in [folder] + folder.descendants.map(\.folder) {
            for member in chain.members where member.state != .stopped { _ = try await member.stop() }
        }
        try commit(replacing: try names())
    }

    /// Deletes the draft or the replaced chain, and lets another replacement begin.
    package func end() {
        guard !hasEnded.exchange(true, ordering: .relaxed) else { return }
        Self.removeScratch(in: folder)
        lock.release()
    }

    /// Rolls back a replacement whose process has died before its commit. Every start and every command calls it before
    /// it reads a file of the network.
    ///
    /// - Parameter path: A network's directory. That of a child chain is replaced with its root's.
    package static func recover(at path: String) throws(TestnetError) {
        let roots: [String] = path.ranges(of: "/\(NetworkFolder.childrenName)/").map { String(path[..<$0.lowerBound]) }
        for root in roots + [path] {
            if System.exists("\(root)/\(scratchName)") { try recover(NetworkFolder(root)) }
            try DirectoryMigration.undoInterruptedRestore(in: NetworkFolder(root))
        }
    }

    /// The same for the configuration of a node or a service, which may be among the files that were moved.
    package static func recover(besideConfiguration file: String) throws(TestnetError) {
        try recover(at: System.absolute(file).split(separator: "/").dropLast(2).map { "/\($0)" }.joined())
    }

    private static func recover(_ folder: NetworkFolder) throws(TestnetError) {
        let lock: AdvisoryLock = try configured { () throws(ConfigurationError) in try AdvisoryLock(on: folder.path) }
        let deadline: ContinuousClock.Instant = .now + commitTimeout
        while !lock.take() {
            // Before and after its commit, a replacement leaves a whole chain in place.
            guard ReplacementJournal.isOpen(in: folder) else { return }
            guard .now < deadline else { throw .busy(directory: folder.path) }
            // Another process is moving the files, and sends no event when it has finished.
            _ = usleep(pollMicroseconds)
        }
        defer { lock.release() }
        try ReplacementJournal.rollBack(in: folder)
        removeScratch(in: folder)
    }

    /// The chain is whole without this, so a user who may only read the directory can still use it.
    private static func removeScratch(in folder: NetworkFolder) {
        do throws(TestnetError) { try ReplacementJournal.removeScratch(in: folder) } catch {
            Console.complain("warning: \(error)\n")
        }
    }
}
