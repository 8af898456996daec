internal import Chain
package import Configuration
internal import Crypto
internal import EthereumChain
internal import JSON
internal import Primitives
package import StateFiles

extension TestnetManifest {
    /// Makes the chain continue from a state file, and writes the archive from which the nodes serve its history.
    /// A fork must be pinned first.
    ///
    /// - Returns: Warnings for the user.
    package mutating func load(_ dump: AnvilDump, into folder: NetworkFolder) throws -> [String] {
        let (origin, now): (Origin.Pin?, UInt64) = (
            pinned?.origin.pin, self.timestamp ?? System.wallMilliseconds() / 1_000
        )
        let chain: DumpedChain = try .init(dump, above: origin, now: now)
        let archive: StateArchive = try .init(at: folder.archivePath, id: dump.id, network: folder.path)
        let warnings: [String] = try archive.store(dump, chain, above: origin)
        if var head = chain.head {
            head.header.timestamp = max(head.header.timestamp, dump.environment?.timestamp ?? 0)
            // A chain without fees may have had a base fee in its last block only.
            if dump.environment?.baseFee == 0 { head.header.baseFeePerGas = 0 }
            continueFile(
                after: head.header, hash: head.hash, gasLimit: dump.environment?.gasLimit ?? head.header.gasLimit)
        }
        (continuation.start.stateFile, continuation.accounts) = (dump.id, dump.accounts)
        continuation.recentHashes = chain.recentHashes(from: origin.map { $0.number + 1 } ?? 0)
        return warnings
    }

    /// The genesis that the nodes get, and what a reset needs to undo a load.
    func continuing(_ genesis: Genesis) throws(TestnetError) -> (Genesis, ChainBaseline) {
        var baseline: ChainBaseline = baseline
        baseline.accounts = continuation.start.stateFile == nil ? nil : genesis.accounts
        let loaded: Genesis = baseline.accounts == nil ? genesis : try addingStateFile(to: genesis)
        // Two runs with the same keys sign the same heights, which must not count as equivocation.
        return (Genesis(loaded, runID: derivesNodeKeys ? NodeKey().secret : nil), baseline)
    }

    /// The genesis with the accounts and block hashes of the state file.
    private func addingStateFile(to genesis: Genesis) throws(TestnetError) -> Genesis {
        var accounts: [Address: GenesisAccount] = Dictionary(
            uniqueKeysWithValues: genesis.accounts.map { ($0.address, $0) })
        // These stay in ascending order, which saves sorting them again.
        var added: [GenesisAccount] = []
        added.reserveCapacity(continuation.accounts.count + accounts.count)
        for var account in continuation.accounts {
            let own: GenesisAccount? = accounts.removeValue(forKey: account.address)
            if account.address == SystemAddress.accountKeys, own == nil {
                guard !account.storage.isEmpty else { continue }
                throw .operation(
                    "cannot load the state", reason: "it has Klaytn account keys, which this chain does not support")
            }
            if account.address == SystemAddress.accountKeys, let inherited = own?.storage {
                // A key from the origin stays, unless the file has another one for that account.
                let owners: Set<Address?> = Set(account.storage.map { StoredKey.owner(of: $0.slot) })
                account.storage += inherited.filter { !owners.contains(StoredKey.owner(of: $0.slot)) }
            }
            // Like anvil, a fork never lowers the nonce of a development account.
            if let own, own.code.isEmpty { account.nonce = max(account.nonce, own.nonce) }
            // In a fork's genesis, a contract would hide the origin's storage. The nodes read it from the archive instead.
            let isArchived: Bool =
                genesis.origin != nil
                && (own.map { $0.code.isEmpty && !(account.code.isEmpty && account.storage.isEmpty) } ?? true)
            if !account.isEmpty, !isArchived { added.append(account) }
        }
        accounts[SystemAddress.history]?.storage = continuation.recentHashes.map {
            .init(slot: Predeploys.historySlot(of: $0.number), value: UInt256($0.hash))
        }
        added += accounts.values
        if genesis.origin?.hasAccountKeys == true,
            let index = added.firstIndex(where: { $0.address == SystemAddress.accountKeys })
        {
            // The keys of all other accounts lie over the origin's, so the nodes read them from the archive too.
            let own: Set<Address> = Set(added.map(\.address))
            added[index].storage.removeAll { StoredKey.owner(of: $0.slot).map(own.contains) == false }
        }
        do {
            return try Genesis(
                rules: genesis.rules, council: genesis.council, timestampMilliseconds: genesis.timestampMilliseconds,
                gasLimit: genesis.gasLimit, baseFeePerGas: genesis.baseFeePerGas, accounts: added)
        } catch { throw .operation("cannot load the state", reason: error.description) }
    }
}

extension NetworkFolder {
    func genesis() throws(ConfigurationError) -> Genesis { try GenesisSummary.genesis(in: genesisPath) }

    package var archivePath: String { "\(path)/\(StateArchive.fileName)" }
    var baselinePath: String { "\(path)/\(ChainBaseline.fileName)" }

    func write(_ baseline: ChainBaseline) throws(TestnetError) {
        try configured { () throws(ConfigurationError) in try baseline.write(to: baselinePath) }
    }
}
