import Configuration
import Launcher
import Platform
import Primitives

/// Puts a snapshot into a directory, in the place of the network that is there. It starts nothing.
struct SnapshotRestore {
    /// The snapshot's directory.
    let source: String
    /// Whether the saved network had a token that the snapshot lacks.
    let hadToken: Bool
    let target: NetworkFolder
    /// The network whose access settings apply. Nil keeps those of the snapshot.
    let current: NetworkFolder?

    /// Only their owner may read the files with these names.
    private static let secrets: Set<String> = [
        "key", "config.json", "network.json", "manifest.json", ".env", ForkSettings.keyName,
    ]

    private var files: FileManager { .default }

    /// - Returns: The block from which the chain continues, and the settings that now differ from those before.
    func run() async throws -> (height: Height, changedSettings: [String]) {
        let replacement: ChainReplacement = try .init(of: target)
        defer { replacement.end() }
        try target.ignoreInGit()
        let draft: NetworkFolder = replacement.draft
        let height: Height = try prepare(draft, from: source)
        let token: Secret<String>? = try decideToken(of: draft)
        var changed: [String] = []
        try await replacement.commitAfterStopping {
            changed = try current.map { try AccessCarryover(of: draft, replacing: $0).keepAccess() } ?? []
            try setToken(token, in: draft)
            let names: Set<String> = Set(System.names(in: draft.path) + oldNames)
            return try names.sorted() + ReplacedFaults.keep(in: replacement)
        }
        return (height, changed)
    }

    private var oldNames: [String] {
        target.chainEntries.found(in: target.path).map(\.name)
            + (DirectoryMigration.hasInterruptedLoad(in: target) ? [EarlierChains.directoryName] : [])
    }

    /// That of the current network, or else a new one if the saved network had one.
    private func decideToken(of draft: NetworkFolder) throws -> Secret<String>? {
        var saved: Access = try LocalNetwork(draft).access
        if hadToken { saved.token = RPCToken.random() }
        var request: Access.Request = .init()
        // The nodes may have a token although the record is lost.
        let token: Secret<String>? = current.flatMap(AccessCarryover.token)
        if let current, token != nil || System.exists(current.recordPath) {
            request.token = token.map { .given($0) } ?? .omitted
            // A damaged record is a reason to restore a snapshot of the same chain.
            request.mnemonic = (try? current.record())?.mnemonic ?? saved.mnemonic
        }
        do throws(Access.Refusal) {
            return try Access.decide(request, existing: saved, parent: nil, random: .random()).token
        } catch {
            throw TestnetError.operation(
                "the network's token cannot protect the snapshot's chain, whose voters come from the public mnemonic",
                reason:
                    "to restore it without a token, run `\(Invocation.testnet("reset", in: (current ?? target).path))` first"
            )
        }
    }

    /// Gives the token to the nodes that lack the current one, and writes `.env` with it.
    private func setToken(_ token: Secret<String>?, in draft: NetworkFolder) throws {
        let isKept: Bool = try LocalNetwork(draft).access.token == token
        for chain in [draft] + draft.descendants.map(\.folder) {
            let record: NetworkRecord = try chain.record()
            for node in record.nodes where !isKept {
                try NodeConfiguration.edit(file: chain.configPath(of: node.name)) { $0.rpcToken = token }
            }
            try record.write(to: chain)
        }
    }

    /// Copies a saved chain and its descendants, and starts a new era on each.
    ///
    /// - Returns: The block from which the chain continues.
    private func prepare(_ draft: NetworkFolder, from source: String) throws -> Height {
        try files.createDirectory(atPath: draft.path, withIntermediateDirectories: true)
        for file in NetworkFolder(source).snapshotEntries.found(in: source)
        where ![NetworkFolder.snapshotNoteName, NetworkFolder.childrenName].contains(file.name) {
            let isRecord: Bool = file.name == NetworkFolder.snapshotRecordName
            try copy(file, to: isRecord ? draft.recordPath : "\(draft.path)/\(file.name)")
        }
        try DirectoryMigration.run(onDraft: draft)
        let nodes: [NodeRecord] = try draft.record().nodes
        for node in nodes {
            // The original may have had its files elsewhere.
            try NodeConfiguration.edit(file: draft.configPath(of: node.name)) {
                ($0.keyPath, $0.dataDirectory, $0.genesisPath) = ("key", "data", "../genesis.json")
            }
        }
        let children: String = "\(source)/\(NetworkFolder.childrenName)"
        for name in System.names(in: children)
        where PlainName.isOne(name) && System.exists("\(children)/\(name)/\(NetworkFolder.snapshotRecordName)") {
            _ = try prepare(draft.child(name), from: "\(children)/\(name)")
        }
        return try NewEra(of: nodes, in: draft).begin()
    }

    /// Sets the modes too, because an archive may have lost them or made the files read-only.
    private func copy(_ file: OwnFile, to target: String) throws {
        // The nodes must not write to the snapshot through a symbolic link.
        let source: String = System.absolute(file.path)
        guard System.exists("\(source)/.") else {
            try files.copyItem(atPath: source, toPath: target)
            let name: String = String(target.split(separator: "/").last ?? "")
            let isSecret: Bool = Self.secrets.contains(name) || name.hasPrefix("reserve-")
            return try files.setAttributes([.posixPermissions: isSecret ? 0o600 : 0o644], ofItemAtPath: target)
        }
        try System.makeDirectory(
            target, mode: System.exists("\(source)/\(NetworkFolder.serviceMarker)") ? 0o700 : 0o755)
        for inner in file.contents ?? ListedEntry.scratch("*").found(in: source) {
            try copy(inner, to: "\(target)/\(inner.name)")
        }
    }
}
