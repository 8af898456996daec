internal import Chain
internal import ChainClient
package import Configuration
internal import Crypto
package import Primitives
internal import Synchronization

/// Asks the origin before a fork is created. The fork feature supplies how.
package enum OriginPinning {
    /// Gets the accounts that the genesis funds and that blocks pay, the first development account first.
    package typealias Pin = @Sendable (TestnetManifest, [Address], NetworkFolder) async throws -> TestnetManifest

    private static let installed: Mutex<Pin?> = Mutex(nil)

    package static func install(_ pin: @escaping Pin) { installed.withLock { $0 = pin } }

    /// The manifest with what its origin says. It is unchanged if it is no fork, or was pinned before.
    package static func pin(_ manifest: TestnetManifest, in folder: NetworkFolder) async throws(TestnetError)
        -> TestnetManifest
    {
        guard manifest.fork != nil, manifest.pinned == nil else { return manifest }
        let wallet: HDWallet = HDWallet(try Provision.mnemonic(of: manifest))
        let rewards: [UInt32] = (0..<UInt32(manifest.council)).map { Provision.rewardAccountsFrom + $0 }
        let indices: [UInt32] =
            Array(0..<UInt32(manifest.accounts)) + rewards + [Provision.pocFundAccount, Provision.kirFundAccount]
        let accounts: [Address] = try indices.map { index throws(TestnetError) in
            try Provision.account(index, of: wallet).address
        }
        return try await pin(manifest, reading: accounts, in: folder)
    }

    static func pin(_ manifest: TestnetManifest, reading accounts: [Address], in folder: NetworkFolder)
        async throws(TestnetError) -> TestnetManifest
    {
        guard let pin = installed.withLock({ $0 }) else {
            throw .operation("cannot fork", reason: "this program lacks forks")
        }
        var manifest: TestnetManifest = manifest
        manifest.fork = manifest.fork?.withAbsolutePaths
        do { return try await pin(manifest, accounts, folder) } catch {
            throw .operation("cannot fork", reason: error.readableDescription)
        }
    }
}

extension ForkSettings {
    /// Nodes may be started from another directory.
    var withAbsolutePaths: ForkSettings {
        var settings: ForkSettings = self
        settings.cacheFile = cacheFile.map { System.absolute($0) }
        settings.cacheDirectory = cacheDirectory.map { $0.isEmpty ? $0 : System.absolute($0) }
        return settings
    }
}

extension NetworkFolder {
    var originPath: String { "\(path)/\(ForkSettings.fileName)" }

    /// Writes how the nodes reach the origin, and the key with which they sign its values.
    func write(_ settings: ForkSettings?, _ pinned: PinnedFork?) throws(TestnetError) {
        guard let settings else { return }
        guard let pinned else { throw .operation("cannot fork", reason: "only `up` and `anvil` can start a fork") }
        try configured { () throws(ConfigurationError) in
            try SettingsFile.write(
                Bytes("\(pinned.key.revealed.hex)\n".utf8), to: "\(path)/\(ForkSettings.keyName)", mode: 0o600)
            try settings.write(to: originPath)
        }
    }
}

extension LocalNetwork {
    /// Nil for a network that was created from a snapshot, or is no fork.
    func storedForkSettings() throws(TestnetError) -> ForkSettings? {
        try configured { () throws(ConfigurationError) in
            try System.exists(folder.originPath) ? ForkSettings(file: folder.originPath) : nil
        }
    }

    /// Throws unless a new URL for a fork that exists has its pinned block.
    func requireOrigin(at wanted: ForkSettings) async throws(TestnetError) {
        if let hash = wanted.transactionHash { try requireReplayed(hash) }
        guard let pin = try genesis().origin?.pin, wanted.url != nil, !wanted.isOffline else { return }
        var manifest: TestnetManifest = TestnetManifest()
        manifest.fork = wanted
        manifest.fork?.blockNumber = Int64(pin.number)
        manifest.fork?.transactionHash = nil
        manifest.fork?.prefersCache = true
        manifest.fork?.developmentCache = try storedForkSettings()?.developmentCache
        // The genesis has already decided the rules, and how the origin is read.
        manifest.choose(\.hardfork, try genesis().rules.hardfork)
        manifest.fork?.readsAsEthereum = true
        let found: Origin.Pin? = try await OriginPinning.pin(
            manifest, reading: record.accounts.map(\.address), in: folder
        ).pinned?.origin.pin
        guard found != pin else { return }
        throw .otherShape(
            directory: folder.path, difference: "a fork of another block \(pin.number), \(pin.hash.short)")
    }

    /// Takes another URL, cache or offline mode for a fork that exists. Its nodes notice a URL without a restart.
    func adopt(_ wanted: ForkSettings, _ genesis: Genesis) throws(TestnetError) {
        guard let origin = genesis.origin else { throw .otherShape(directory: folder.path, difference: "no origin") }
        if wanted.readsAsEthereum, origin.hasAccountKeys {
            throw .otherShape(directory: folder.path, difference: "a fork that has the origin's account keys")
        }
        if let number = wanted.blockNumber, number >= 0, number != origin.pin.number {
            throw .otherShape(directory: folder.path, difference: "a fork of block \(origin.pin.number)")
        }
        try configured { () throws(ConfigurationError) in
            var (settings, old): (ForkSettings, ForkSettings) = (wanted.withAbsolutePaths, ForkSettings())
            old.cacheDirectory = ""
            if System.exists(folder.originPath) { old = try ForkSettings(file: folder.originPath) }
            if settings.url == nil {
                (settings.url, settings.headers, settings.fallbackURLs) = (old.url, old.headers, old.fallbackURLs)
            }
            // Running nodes have their cache open.
            (settings.cacheFile, settings.cacheDirectory) = (settings.cacheFile ?? old.cacheFile, old.cacheDirectory)
            (settings.blockNumber, settings.keepsHardfork) = (Int64(origin.pin.number), old.keepsHardfork)
            (settings.replayedTransaction, settings.developmentCache) = (old.replayedTransaction, old.developmentCache)
            if old.readsAsEthereum { settings.readsAsEthereum = true }
            try settings.write(to: folder.originPath)
        }
    }
}
