import Chain
import ChainAccess
import ChainClient
package import Configuration
import Crypto
import EVM
import EthereumChain
import JSON
import Platform
package import Primitives
import ToolProfiles
package import Validation

extension TestnetManifest {
    /// The same after asking the origin, with the pinned block's values for all settings that the user has not chosen.
    ///
    /// - Parameters:
    ///   - accounts: Those that the genesis funds and that blocks pay. With them cached, an empty block fetches nothing.
    ///   - network: The network's directory.
    package func pinningOrigin(reading accounts: [Address], network: String) async throws(OriginUnavailable)
        -> TestnetManifest
    {
        guard var settings = self.fork else { return self }
        if let problem = forkProblem { throw OriginUnavailable(problem) }
        // Nodes may be started with another environment.
        settings.cacheDirectory = settings.cacheDirectory ?? URL(filePath: OriginCache.usualDirectory).path
        if !settings.prefersCache {
            try await NodeInfoCheck(tool: emulation.profile, network: network).run(on: settings)
        }
        var target: TransactionPin?
        if let hash = settings.transactionHash { target = try await TransactionPin(hash, settings, network: network) }
        (settings.blockNumber, settings.transactionHash) = (
            target.map { Int64($0.parent.number) } ?? settings.blockNumber, nil
        )
        let (found, fetcher, warning) = try await PinnedBlock.find(&settings, network: network)
        var block: PinnedBlock = found
        block.replayed = target?.block
        try requireSupport(for: block)
        let kind: Origin.Kind = try originKind(of: block, in: fetcher.cache)
        let deployer: Address? = try? DeploymentProxy().genesisAccounts.first { !$0.code.isEmpty }?.address
        // Every block and most calls come from the first two.
        let others: [Address] =
            [SystemAddress.caller, .zero, PinnedBlock.optimismContract] + (deployer.map { [$0] } ?? [])
        try await fetcher.fetch((accounts + others).map(OriginKey.account))
        func account(_ address: Address) throws(OriginUnavailable) -> Account? {
            try fetcher.cached(.account(address))?.account
        }
        let signer: AccountKey
        do { signer = try AccountKey(NodeKey().secret) } catch { throw OriginUnavailable(error.description) }
        var pinned: PinnedFork = PinnedFork(
            Origin(
                chainID: block.chainID, pin: block.pin, stateRoot: block.fields["stateRoot"]?.word?.hash ?? .zero,
                timestamp: block.timestamp, signer: signer.address, kind: kind), key: signer.secret)
        for address in accounts { pinned.nonces[address] = try account(address)?.nonce }
        if kind == .kaia { pinned.keepsRoles = try !block.isNextPermissionless(accordingTo: fetcher.cache) }
        if pinned.origin.hasAccountKeys {
            let owners: Set<Address> = Set(self.alloc.filter(\.code.isEmpty).map(\.address)).subtracting(accounts)
            pinned.keyAccounts = try await fetcher.keyAccounts(of: owners.sorted())
        }
        var manifest: TestnetManifest = self
        let usual: Hardfork? = emulation.profile.ignoresGenesisHardforkOnFork ? TestnetManifest().hardfork : nil
        manifest.continueOrigin(after: block.feeHeader, chainID: block.chainID, hardfork: block.hardfork ?? usual)
        // The gas limit of a transaction on Arbitrum also covers its L1 fee, so the cap of EIP-7825 does not apply.
        if block.isArbitrum { manifest.limitsTransactionGas = false }
        if let deployer, try account(deployer)?.hasCode == true { manifest.omitsCreate2Deployer = true }
        pinned.notes =
            [
                "forked block \(block.pin.number) (\(block.pin.hash.hex)) of chain \(block.chainID), "
                    + "under Ethereum's rules of \(manifest.hardfork)"
            ]
            + block.differences(
                hasOptimismContract: try account(PinnedBlock.optimismContract)?.hasCode == true,
                hasAccountKeys: pinned.origin.hasAccountKeys)
        pinned.warnings =
            (warning.map { [$0] } ?? []) + warnings(about: block, chainID: manifest.chainID)
        pinned.environment = block.environment(as: emulation.profile)
        manifest.continuation.originBlobs = block.nextBlobs
        try target?.remember(in: [fetcher.cache, OriginCache.Place(settings, network: network).openIndex()])
        if pinned.origin.hasAccountKeys { try await target?.fetchKlaytnTransactions(by: fetcher) }
        if let replay = try target?.prefix(after: pinned.origin, for: &manifest) {
            pinned.prefix = replay.prefix
            pinned.warnings += replay.warnings
        }
        (settings.blockNumber, settings.keepsHardfork) = (Int64(block.pin.number), isChosen(\.hardfork))
        settings.replayedTransaction = nil
        (manifest.fork, manifest.pinned) = (settings, pinned)
        return manifest
    }

    private func requireSupport(for block: PinnedBlock) throws(OriginUnavailable) {
        if emulation.profile.refusesOtherBytecode, let problem = PinnedBlock.bytecodeProblem(of: block.chainID) {
            throw OriginUnavailable(problem)
        }
        if let problem = block.unsupportedRules, !isChosen(\.hardfork) {
            throw OriginUnavailable(
                "at block \(block.pin.number), \(problem): to run it under other rules, choose them with --hardfork")
        }
    }

    /// Refuses Kaia without its account keys, unless the user has chosen that: a replaced key would sign again.
    private func originKind(of block: PinnedBlock, in cache: OriginCache) throws(OriginUnavailable) -> Origin.Kind {
        guard self.fork?.readsAsEthereum == false else { return .ethereum }
        let kind: Origin.Kind = self.klaytnTransactions ? try PinnedBlock.originKind(in: cache) : .ethereum
        guard kind == .ethereum, block.namesKaia else { return kind }
        var cause: String = "it does not answer klay_getAccountKey"
        if self.fork?.isOffline == true { cause = "the cache was recorded without them" }
        if !self.klaytnTransactions { cause = "klaytnTransactions is false" }
        throw OriginUnavailable("the origin is Kaia and has account keys, but \(cause). \(PinnedBlock.kaiaAdvice)")
    }

    /// - Parameter chainID: That of the fork.
    private func warnings(about block: PinnedBlock, chainID: UInt64) -> [String] {
        var warnings: [String] = PinnedBlock.bytecodeProblem(of: block.chainID).map { [$0] } ?? []
        if chainID == block.chainID {
            warnings.append(
                "the fork has the origin's chain id, \(block.chainID), so what is signed for it is also valid there")
        }
        if let later = block.nextUnsupportedRules, !isChosen(\.hardfork) {
            warnings.append("after block \(block.pin.number), \(later), but the fork keeps the rules of that block")
        }
        if let seconds = block.secondsUntilAmsterdam, !isChosen(\.hardfork) {
            warnings.append(
                "the origin activates amsterdam \(seconds.counted("second")) after block \(block.pin.number), but the fork "
                    + "stays on osaka: to change that, pass --hardfork amsterdam")
        }
        if let asked = self.timestamp, asked < block.timestamp {
            warnings.append(
                "the timestamp \(asked) is before the pinned block, so the clock starts at \(block.timestamp)")
        }
        return warnings
    }

    private var forkProblem: String? {
        let refused: [(Bool, String)] = [
            (self.economy != nil, "an economy"), (self.shards != nil, "shards"),
            (self.parent != nil || self.parentNode != nil, "a parent"),
            (self.children && isChosen(\.children), "child chains"),
        ]
        if let (_, feature) = refused.first(where: \.0) {
            return "a fork cannot have \(feature): contracts would have to verify witnesses of the origin's state"
        }
        if self.fork?.transactionHash != nil, !isForDevelopment { return "--fork-transaction-hash needs cheat codes" }
        if self.hosts != nil { return "the nodes of a fork share a cache, so they must run on one machine" }
        guard let fork = self.fork, fork.url == nil else { return nil }
        return fork.isOffline && fork.cacheFile != nil ? nil : "a fork needs --fork-url, or --offline with --fork-cache"
    }
}

extension PinnedBlock {
    /// A header with the fields from which the next block's time, gas limit, base fee and slot follow.
    fileprivate var feeHeader: EthereumHeader {
        var header: EthereumHeader = .init(
            parentHash: .zero, stateRoot: .zero, number: pin.number, gasLimit: fields["gasLimit"]?.word?.asUInt64 ?? 0,
            timestamp: timestamp, baseFeePerGas: fields["baseFeePerGas"]?.word)
        header.gasUsed = fields["gasUsed"]?.word?.asUInt64 ?? 0
        // The slots before a replayed block may be empty.
        let replayedSlot: UInt64? = replayed?["slotNumber"]?.word?.asUInt64
        header.slotNumber = replayedSlot.map { max($0, 1) - 1 } ?? fields["slotNumber"]?.word?.asUInt64
        return header
    }
}
