internal import Configuration

// Version 0.3.0 and earlier replaced a chain file by file, and kept no journal. A directory in which they were
// interrupted has parts of two chains, and validators that start from it can sign a height twice.
extension DirectoryMigration {
    /// The draft of their `snapshot restore`. It moved the network's files into `old` there, and then its own out.
    package static let restoreDraftName: String = ".restored"
    /// The draft of their load or reset, in the directory of the node that was asked.
    static let loadDraftName: String = "next-chain"
    /// Where 0.4.0 and 0.5.0 have stored the network of such a restore.
    static let restoreBackupName: String = "interrupted-restore"

    /// Puts back the network that a restore has moved away. It can be interrupted and repeated.
    ///
    /// The record may be among the moved files, so this step comes before the directory is read.
    static func undoInterruptedRestore(in folder: NetworkFolder) throws(TestnetError) {
        let draft: String = "\(folder.path)/\(restoreDraftName)"
        guard !System.names(in: "\(draft)/old").isEmpty, System.names(in: draft) != ["old"] else { return }
        let lock: AdvisoryLock = try configured { () throws(ConfigurationError) in try AdvisoryLock(on: draft) }
        guard lock.take() else { throw .busy(directory: folder.path) }
        defer { lock.release() }
        let moved: [String] = System.names(in: "\(draft)/old").sorted()
        // The files were moved in the order of their names, so child chains that are still here are the snapshot's.
        let children: [String] = [NetworkFolder.childrenName].filter { name in moved.contains { $0 > name } }
        for name in children + moved
        where System.isPresent("\(folder.path)/\(name)") && !System.isPresent("\(draft)/\(name)") {
            try System.move("\(folder.path)/\(name)", to: "\(draft)/\(name)")
        }
        for name in moved.reversed() { try System.move("\(draft)/old/\(name)", to: "\(folder.path)/\(name)") }
        try System.sync(folder.path)
    }

    /// Whether a load, reset or revert has stopped halfway. A draft alone may be of a refused load.
    package static func hasInterruptedLoad(in folder: NetworkFolder) -> Bool {
        let earlier: String = EarlierChains(network: folder.path).directory
        func isEmptied(_ node: String) -> Bool {
            !System.exists("\(node)/chain.sqlite") && !System.exists("\(node)/\(NodeConfiguration.neverVotedMark)")
        }
        let names: [String] = folder.members.map(\.name).filter { System.exists(folder.configPath(of: $0)) }
        for chain in System.names(in: earlier) where System.exists("\(earlier)/\(chain)/genesis.json") {
            let kept: [String] = names.map { "\(earlier)/\(chain)/\($0)" }.filter(System.exists)
            if kept.contains(where: isEmptied) { return true }
        }
        guard names.contains(where: { !System.names(in: "\(folder.directory(of: $0))/\(loadDraftName)").isEmpty })
        else { return false }
        // Services have another kind of configuration.
        let nodes: [NodeConfiguration] = names.compactMap { try? NodeConfiguration(file: folder.configPath(of: $0)) }
        // Each node lost its data, was marked as one that has never voted, and got the new chain's clock.
        return !System.exists(folder.genesisPath) || Set(nodes.map(\.clockOffset)).count > 1
            || nodes.contains {
                (isEmptied($0.dataDirectory)
                    || System.exists("\($0.dataDirectory)/\(NodeConfiguration.neverVotedMark)"))
                    && FileVersion(of: folder.logPath(of: $0.name))?.size ?? 0 > 0
            }
    }

    /// Refuses an interrupted load, which has deleted data. The drafts of refused loads go, because they would look like
    /// those of an interrupted one after a node's data is deleted.
    static func removeLoadDrafts(in folder: NetworkFolder) throws(TestnetError) {
        guard !hasInterruptedLoad(in: folder) else {
            throw .operation(
                "\(folder.path) has parts of two chains, because an earlier version was interrupted in "
                    + "anvil_loadState, anvil_reset or evm_revert",
                reason: "nothing was deleted. \(folder.adviceForUnusableChain)")
        }
        for member in folder.members {
            try ListedEntry.scratch(loadDraftName).remove(in: folder.directory(of: member.name))
        }
    }
}
