import Configuration
import FoundationEssentials
import JSON
import Launcher
import NodeHost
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
        let name: String
        /// The last block that all its nodes have.
        let height: Height
        /// Seconds since 1970.
        let savedAt: UInt64
    }

    private static let folderName = "snapshots"
    private static let noteName = "snapshot.json"
    /// The network's record under another name: nobody shall start what lies here, and sign the same heights again.
    private static let recordName = "record.json"
    /// Where a network is made ready before it takes the place of another.
    private static let draftName = ".restored"

    private var place: String { "\(folder.path)/\(Self.folderName)" }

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
        let record = try folder.record()
        let part = "\(place)/.\(name)"
        try remove(part)
        do {
            let entry = try write(record, named: name, to: part)
            try files.moveItem(atPath: part, toPath: target)
            return entry
        } catch {
            // The usual cause is a full disk, which a partial copy would keep full.
            try remove(part)
            throw error
        }
    }

    private func write(_ record: NetworkRecord, named name: String, to part: String) throws -> Entry {
        try files.createDirectory(atPath: part, withIntermediateDirectories: true)
        var heights: [Height] = []
        for node in record.nodes { heights.append(try copy(node.name, to: "\(part)/\(node.name)")) }
        for file in ["genesis.json", "manifest.json", ".env"] where files.fileExists(atPath: "\(folder.path)/\(file)") {
            try files.copyItem(atPath: "\(folder.path)/\(file)", toPath: "\(part)/\(file)")
        }
        try files.copyItem(atPath: folder.recordPath, toPath: "\(part)/\(Self.recordName)")
        let entry = Entry(name: name, height: heights.min() ?? 0, savedAt: WallClock.milliseconds / 1_000)
        let note: JSONTree = [
            "height": .integer(Int64(clamping: entry.height)), "savedAt": .integer(Int64(clamping: entry.savedAt)),
        ]
        try SettingsFile.write(note.json(pretty: true), to: "\(part)/\(Self.noteName)", mode: 0o600)
        return entry
    }

    /// - Returns: The height of the last block that the copy has.
    private func copy(_ node: String, to target: String) throws -> Height {
        let settings = try NodeConfiguration(file: folder.configPath(of: node))
        try files.createDirectory(atPath: "\(target)/data", withIntermediateDirectories: true)
        try files.copyItem(atPath: settings.keyPath, toPath: "\(target)/key")
        try files.copyItem(atPath: folder.configPath(of: node), toPath: "\(target)/config.json")
        let height = try ChainStore.copy(
            "\(settings.dataDirectory)/chain.sqlite", to: "\(target)/data/chain.sqlite")
        // After the chain: it must not know of blocks that these votes do not.
        let votes = "\(settings.dataDirectory)/votes.log"
        if files.fileExists(atPath: votes) { try files.copyItem(atPath: votes, toPath: "\(target)/data/votes.log") }
        return height
    }

    /// The oldest first.
    func list() throws -> [Entry] {
        guard files.fileExists(atPath: place) else { return [] }
        let entries = try files.contentsOfDirectory(atPath: place).filter { !$0.hasPrefix(".") }.map { name in
            let note = try JSONTree(file: "\(place)/\(name)/\(Self.noteName)")
            return Entry(name: name, height: note["height"]?.unsigned ?? 0, savedAt: note["savedAt"]?.unsigned ?? 0)
        }
        return entries.sorted { ($0.savedAt, $0.name) < ($1.savedAt, $1.name) }
    }

    /// Puts a snapshot into `target`, in the place of the network that is there, and starts nothing.
    ///
    /// - Parameter name: Its name, or the path of its folder: with a slash.
    /// - Returns: The block from which it goes on.
    func restore(_ name: String, to target: NetworkFolder) async throws -> Height {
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
            !found.allSatisfy({ $0 == Self.draftName })
        {
            throw TestnetError.operation(
                "cannot restore to \(target.path)", reason: "the directory is not empty; it was not changed")
        }
        let draft = NetworkFolder("\(target.path)/\(Self.draftName)")
        try remove(draft.path)
        try files.createDirectory(atPath: draft.path, withIntermediateDirectories: true)
        for name in try files.contentsOfDirectory(atPath: source)
        where ![Self.noteName, Self.recordName].contains(name) {
            try files.copyItem(atPath: "\(source)/\(name)", toPath: "\(draft.path)/\(name)")
        }
        try files.copyItem(atPath: "\(source)/\(Self.recordName)", toPath: draft.recordPath)
        let height = try NewEra(of: draft).begin()
        if isNetwork { try await target.down { _ in } }
        try put(draft, inPlaceOf: target)
        return height
    }

    /// Only names change: whoever interrupts the long work before this finds the old network.
    private func put(_ draft: NetworkFolder, inPlaceOf target: NetworkFolder) throws {
        let old = "\(draft.path)/old"
        try files.createDirectory(atPath: old, withIntermediateDirectories: false)
        let names = try files.contentsOfDirectory(atPath: draft.path).filter { $0 != "old" }
        let leaving = ((try? target.record())?.nodes ?? []).map(\.name)
        for name in Set(names + leaving).sorted() where files.fileExists(atPath: "\(target.path)/\(name)") {
            try files.moveItem(atPath: "\(target.path)/\(name)", toPath: "\(old)/\(name)")
        }
        for name in names { try files.moveItem(atPath: "\(draft.path)/\(name)", toPath: "\(target.path)/\(name)") }
        try remove(draft.path)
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
