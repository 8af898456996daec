internal import Chain
internal import Configuration
internal import JSON
internal import Platform
internal import Primitives

/// Hands a stopped network over to this release, and brings its directory to the current version.
///
/// Each step can be repeated, and a chain's record is written last, so the next command completes an interrupted run.
package enum DirectoryMigration {
    /// How long to wait for a command or a node that is migrating the same directory.
    private static let lockTimeout: Duration = .seconds(30)

    /// Migrates the tree of chains that `folder` belongs to.
    ///
    /// - Throws: `.otherRelease`, before anything is changed, if a node or a service of another release is running.
    static func run(around folder: NetworkFolder) throws(TestnetError) {
        try Release.acceptingAny { () throws(TestnetError) in
            let root: NetworkFolder = folder.top
            let lock: FolderLock = try .blocking(for: root, within: lockTimeout)
            defer { _ = lock }
            var pending: [LocalNetwork] = []
            for chain in [root] + root.descendants.map(\.folder) {
                // A damaged child chain must not keep the others from opening.
                guard let network = try? LocalNetwork(chain), !network.record.isCurrent else { continue }
                guard chain.members.allSatisfy({ $0.state == .stopped }),
                    try chain.unmanaged(among: chain.members.map(\.name)).isEmpty
                else { throw .otherRelease(network.record.release, advice: NetworkLocation(of: root).upgradeAdvice) }
                pending.append(network)
            }
            for network in pending.reversed() { try migrate(network) }
        }
    }

    /// Migrates one chain of a draft, which no other process uses.
    package static func run(onDraft folder: NetworkFolder) throws(TestnetError) {
        try Release.acceptingAny { () throws(TestnetError) in try migrate(LocalNetwork(folder)) }
    }

    private static func migrate(_ network: LocalNetwork) throws(TestnetError) {
        var record: NetworkRecord = network.record
        if record.version == 1 {
            try removeLoadDrafts(in: network.folder)
            try configured { () throws(ConfigurationError) in
                try migrateSettings(of: network)
                try writeBaseline(of: network.folder)
                try completeEnvironment(of: network)
            }
        }
        (record.version, record.release) = (NetworkRecord.currentVersion, Release.version)
        try configured { () throws(ConfigurationError) in try record.write(file: network.folder.recordPath) }
    }

    /// Also makes the files private, because they may have a mnemonic.
    private static func migrateSettings(of network: LocalNetwork) throws(ConfigurationError) {
        let files: [(path: String, blockTime: Duration?)] =
            network.record.nodes.map { (network.folder.configPath(of: $0.name), nil) }
            + [(network.folder.manifestPath, network.record.blockTime)]
        for (path, blockTime) in files where System.exists(path) {
            let document: JSONValue = RemovedSettings.migrating(try JSONValue(file: path), blockTime: blockTime)
            try SettingsFile.write(document.json(pretty: true), to: path, mode: 0o600)
        }
    }

    private static func writeBaseline(of folder: NetworkFolder) throws(ConfigurationError) {
        guard !System.exists(folder.baselinePath), case let genesis = try folder.genesis(),
            genesis.rules.isForDevelopment
        else { return }
        let fork: ForkSettings? = System.exists(folder.originPath) ? try .init(file: folder.originPath) : nil
        try ChainBaseline(genesis, keepsHardfork: fork?.keepsHardfork == true).write(to: folder.baselinePath)
    }

    /// Appends the missing variables, because the user may have added others.
    private static func completeEnvironment(of network: LocalNetwork) throws(ConfigurationError) {
        let path: String = network.folder.environmentPath
        guard System.exists(path) else { return }
        let text: String = String(decoding: try SettingsFile.read(path), as: UTF8.self)
        let variables: [EnvironmentVariable] =
            (try network.ownEntryPoint()?.variables ?? []) + network.record.secretVariables(in: network.folder)
        let missing: String = variables.filter { !text.contains($0.name + "=") }.map(\.line).joined()
        try SettingsFile.write(Bytes((missing.isEmpty ? text : text + "\n" + missing).utf8), to: path, mode: 0o600)
    }
}
