internal import Configuration

// The deletions in a network's directory. Each goes by the list in NetworkFolder+Entries.swift.
extension NetworkFolder {
    package var snapshotsPath: String { "\(path)/\(Self.snapshotsName)" }

    /// Why this directory, which has no record, must not be used for a new network. Nil if it may.
    var strandedChain: TestnetError? {
        // `reset` was asked to delete it.
        guard !System.exists(deletionMarkerPath), hasChain else { return nil }
        return .operation(
            "\(path) has a chain, but \(recordPath) is missing",
            reason: "nothing was deleted. Put that file back from a backup. \(adviceForUnusableChain)")
    }

    private var hasChain: Bool {
        let children: String = "\(path)/\(Self.childrenName)"
        return members.contains { System.exists("\(directory(of: $0.name))/data/chain.sqlite") }
            || System.names(in: children).contains { NetworkFolder("\(children)/\($0)").hasChain }
    }

    var adviceForUnusableChain: String {
        let snapshots: [String] = System.names(in: snapshotsPath).filter(PlainName.isOne)
        let reset: String = "To delete the network and start over: \(Invocation.testnet("reset", in: path))"
        guard let first = snapshots.first else { return reset }
        return "To continue from a snapshot (\(snapshots.joined(separator: ", "))): "
            + "\(Invocation.testnet("snapshot restore \(first)", in: path))\n\(reset)"
    }

    /// Removes what an interrupted launcher left of a network that was never finished.
    func removeRemains() throws(TestnetError) {
        try requireNoUnmanaged(to: "delete the contents of \(path)")
        if let strandedChain { throw strandedChain }
        try (entries + ListedEntry.scratch(Self.deletionMarkerName)).remove(in: path)
    }

    /// Removes the network, and its directory if nothing else is in it.
    ///
    /// The record goes first and the lock last: what an interruption leaves is an unfinished network.
    /// - Returns: The names that remain in the directory.
    func remove(includingSnapshots: Bool) throws(TestnetError) -> [String] {
        try markForDeletion(by: recordPath)
        try removeRemains()
        if includingSnapshots {
            for snapshot in Self.savedSnapshots.found(in: snapshotsPath) { try removeSnapshot(snapshot.name) }
        }
        // Git has to keep ignoring the keys in the snapshots.
        if Self.savedSnapshots.found(in: snapshotsPath).isEmpty {
            _ = System.removeEmptyDirectory(snapshotsPath)
            try GitIgnore(in: path).setSection([])
        }
        let own: [String] =
            [Self.lockName, Self.keptMarker] + (try GitIgnore(in: path).isGenerated ? [GitIgnore.fileName] : [])
        let kept: [String] = System.names(in: path).filter { !own.contains($0) }
        if kept.isEmpty || enclosing != nil {
            try ListedEntry.files(Self.keptMarker, Self.lockName).remove(in: path)
            if !System.isLink(path) { _ = System.removeEmptyDirectory(path) }
        } else {
            try System.move(lockPath, to: "\(path)/\(Self.keptMarker)")
        }
        return kept
    }

    /// Renames the file that makes the directory usable. That needs no free space, and a full disk is a reason to delete.
    private func markForDeletion(by file: String) throws(TestnetError) {
        guard System.exists(file) else {
            if !System.exists(deletionMarkerPath) { try System.makeDirectory(deletionMarkerPath) }
            return
        }
        try ListedEntry.scratch(Self.deletionMarkerName).remove(in: path)
        try System.move(file, to: deletionMarkerPath)
    }

    /// It can be interrupted and repeated. From its first step on, the snapshot cannot be restored.
    ///
    /// - Returns: False if there is no such snapshot.
    @discardableResult
    package func removeSnapshot(_ name: String) throws(TestnetError) -> Bool {
        guard let found = Self.savedSnapshots.found(name, in: snapshotsPath) else { return false }
        let snapshot: NetworkFolder = .init(found.path)
        if found.contents != nil { try snapshot.markForDeletion(by: "\(found.path)/\(Self.snapshotNoteName)") }
        try Self.savedSnapshots.found(name, in: snapshotsPath)?.remove()
        return true
    }

    /// Keeps a node's directory recognizable while the record does not list the node.
    package func markUnlisted(_ node: String) throws(TestnetError) {
        try configured { () throws(ConfigurationError) in
            try SettingsFile.write([], to: "\(directory(of: node))/\(Self.unlistedMarker)")
        }
    }

    func markListed(_ node: String) throws(TestnetError) {
        try ListedEntry.files(Self.unlistedMarker).remove(in: directory(of: node))
    }

    func removeFiles(of member: String) throws(TestnetError) { try files(of: member)?.remove() }

    func removeTransientState() throws(TestnetError) {
        for file in Self.transientEntries.found(in: path).flatMap(\.leaves) where !System.isLink(file.path) {
            try file.remove()
        }
    }
}
