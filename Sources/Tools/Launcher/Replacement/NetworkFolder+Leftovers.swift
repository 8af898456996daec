internal import Configuration

// Version 0.3.0 and earlier replaced a chain file by file, and kept no journal. A directory in which they were
// interrupted has parts of two chains, and validators that start from it can sign a height twice.
extension NetworkFolder {
    /// The draft of their `snapshot restore`. It moved the old files into the subdirectory `old`.
    package static let earlierRestoreName: String = ".restored"
    /// The draft of their load or reset, in the directory of the node that was asked.
    static let earlierDraftName: String = "next-chain"
    /// Where the files of their interrupted restore are kept after the next one.
    package static let interruptedRestoreName: String = "interrupted-restore"
    package static let snapshotsName: String = "snapshots"

    /// The old network's files that an earlier version's restore has moved away. Nil unless it has stopped halfway.
    package var interruptedRestore: NetworkFolder? {
        let draft: String = "\(path)/\(Self.earlierRestoreName)"
        let isHalfway: Bool = !System.names(in: "\(draft)/old").isEmpty && System.names(in: draft) != ["old"]
        return isHalfway ? NetworkFolder("\(draft)/old") : nil
    }

    /// Whether an earlier version's load, reset or revert has stopped halfway. A draft alone may be of a refused load.
    package var hasInterruptedLoad: Bool {
        let earlier: String = EarlierChains(network: path).directory
        func isEmptied(_ node: String) -> Bool {
            !System.exists("\(node)/chain.sqlite") && !System.exists("\(node)/\(NodeConfiguration.neverVotedMark)")
        }
        let names: [String] = members.map(\.name).filter { System.exists(configPath(of: $0)) }
        for chain in System.names(in: earlier) where System.exists("\(earlier)/\(chain)/genesis.json") {
            let kept: [String] = names.map { "\(earlier)/\(chain)/\($0)" }.filter(System.exists)
            if kept.contains(where: isEmptied) { return true }
        }
        guard names.contains(where: { !System.names(in: "\(directory(of: $0))/\(Self.earlierDraftName)").isEmpty })
        else { return false }
        // Services have another kind of configuration.
        let nodes: [NodeConfiguration] = names.compactMap { try? NodeConfiguration(file: configPath(of: $0)) }
        // Each node lost its data, was marked as one that has never voted, and got the new chain's clock.
        return !System.exists(genesisPath) || Set(nodes.map(\.clockOffset)).count > 1
            || nodes.contains {
                (isEmptied($0.dataDirectory)
                    || System.exists("\($0.dataDirectory)/\(NodeConfiguration.neverVotedMark)"))
                    && FileVersion(of: logPath(of: $0.name))?.size ?? 0 > 0
            }
    }

    /// Refuses a directory with parts of two chains. The drafts of refused loads go, because they would look like those of
    /// an interrupted one after a node's data is deleted.
    func removeDraftsOfWholeChain() throws(TestnetError) {
        if let mixedChains { throw mixedChains }
        for member in members { try ListedEntry.scratch(Self.earlierDraftName).remove(in: directory(of: member.name)) }
    }

    private var mixedChains: TestnetError? {
        let isRestore: Bool = interruptedRestore != nil
        guard isRestore || hasInterruptedLoad else { return nil }
        return .operation(
            "\(path) has parts of two chains, because an earlier version was interrupted in "
                + (isRestore ? "`snapshot restore`" : "anvil_loadState, anvil_reset or evm_revert"),
            reason: "nothing was deleted. \(waysOut)")
    }

    /// Why this directory, which has no record, must not be used for a new network. Nil if it may.
    var strandedChain: TestnetError? {
        // `reset` was asked to delete it.
        guard !System.exists(deletionMarkerPath), hasChain else { return nil }
        return mixedChains
            ?? .operation(
                "\(path) has a chain, but \(recordPath) is missing",
                reason: "nothing was deleted. Put that file back from a backup. \(waysOut)")
    }

    private var hasChain: Bool {
        let children: String = "\(path)/\(Self.childrenName)"
        return !System.names(in: "\(path)/\(Self.earlierRestoreName)/old").isEmpty
            || members.contains { System.exists("\(directory(of: $0.name))/data/chain.sqlite") }
            || System.names(in: children).contains { NetworkFolder("\(children)/\($0)").hasChain }
    }

    private var waysOut: String {
        let snapshots: [String] = System.names(in: "\(path)/\(Self.snapshotsName)").filter(PlainName.isOne)
        let reset: String = "To delete the network and start over: \(Invocation.testnet("reset", in: path))"
        guard let first = snapshots.first else { return reset }
        return "To continue from a snapshot (\(snapshots.joined(separator: ", "))): "
            + "\(Invocation.testnet("snapshot restore \(first)", in: path))\n\(reset)"
    }
}
