package import Chain
import ChainClient
package import Configuration
import Consensus
package import Crypto
import FaultProofs
import Journals
package import Logging
package import Node
import Platform
import Primitives
import Ranger
package import Storage
package import Validation

/// What a node finds in its data folder.
package struct NodeDisk {
    package let store: ChainStore
    /// The chain, by the decisions on how it goes on.
    package let chain: ChainSpec
    let voteLog: VoteLog?
    package let memory: NodeMemory
    let faults: FaultList
    /// nil where the disk refuses one.
    let journal: TransactionJournal?
    /// What the journal holds.
    let recalled: [Bytes]
    /// The log of cheat codes and its file. Nil unless the chain is for development.
    let overrides: (file: TransactionJournal, pending: [Override], drops: [TransactionDrop])?

    let sidecars: SidecarStore
    let patience: DiskPatiences

    /// Opens chain and vote log, executes again the blocks whose state was not written before a crash.
    ///
    /// - Throws: Also `CancellationError`, where the task ends before the disk is ready.
    package static func open(
        _ settings: NodeConfiguration, chain: ChainSpec, key: NodeKey, among network: (any LaunchedNetwork)? = nil,
        log: Logger
    ) throws -> NodeDisk {
        let patience = DiskPatiences(log)
        let progress = ProgressFile(directory: settings.dataDirectory, log: log)
        let store = try ChainStore.open(
            path: settings.dataDirectory + "/chain.sqlite", genesis: chain.genesis, patience: patience.chain
        ) { line in
            log.notice("\(line)")
            progress.write(line)
        }
        if let blocks = settings.pruneHistory { try limitHistory(of: store, to: blocks, under: chain.rules, log) }
        if let conversion = store.conversion {
            log.notice(
                """
                converted \(store.path) from version \(conversion.from) to \(conversion.to) in \
                \(conversion.duration.wholeMilliseconds.grouped) ms: \(conversion.changes.joined(separator: "; "))
                """)
        }
        var chain = chain
        chain.eras = try store.eras(of: chain.genesis.identity)
        try Replay(store: store, chain: chain, log: log, directory: settings.dataDirectory).run()
        let councils = try store.councils(since: chain.genesis)
        let known = try KnownFaults(store.view, head: store.head.height, chain: chain, councils: councils)
        try store.store(known.newAuthorities)
        var memory = NodeMemory(tail: store.head)
        memory.councils = councils
        // After a later rollback, the chain may never be that long again.
        if let target = try ResyncTarget(in: settings.dataDirectory), target.era >= chain.eras.latest?.era ?? 0 {
            memory.resyncTarget = target.height
        }
        (memory.faults, memory.proofs) = (known.records.map { ($0.id, $0.fault) }, known.proofs)
        memory.pinnedProofs = known.pinned
        memory.heightRecords = try store.heightRecords().map { try HeightRecord(rlp: $0) }
        memory.frozen = frozenHead(store, memory, chain.eras)
        memory.followed = try followed(store)
        memory.seals = try recentSeals(store)
        memory.archive = try store.view.archivedVotes()
        let sidecars: SidecarStore = .init(in: settings.dataDirectory)
        memory.sidecars = try sidecars.inventory()
        var voteLog: VoteLog?
        // Whoever may get a seat later needs one as much as whoever has a seat.
        if settings.role == .council || chain.succession != nil {
            let search: WitnessSearch? = network.map {
                WitnessSearch(in: $0, genesis: chain.genesis.identity, validator: key.publicKey.address, log: log)
            }
            voteLog = try openVoteLog(
                settings, store, chain, key, search, recordedIn: network?.voteLogsPath, patience.votes, into: &memory)
            if memory.hasUnverifiedVotes {
                log.notice("the vote log may be an earlier copy: asking the other nodes what this one has signed")
            }
        }
        let journal = openJournal(settings, log)
        let overrides =
            try chain.rules.isForDevelopment
            ? TransactionJournal.openOverrides(
                in: settings.dataDirectory, era: chain.eras.identity.genesis, besides: store) : nil
        try migrateReplayFile(
            in: settings.dataDirectory, era: chain.eras.identity.genesis,
            overrides: overrides?.pending.sorted { $0.id < $1.id } ?? [], to: store)
        return NodeDisk(
            store: store, chain: chain, voteLog: voteLog, memory: memory, faults: known.list,
            journal: journal?.journal,
            recalled: journal?.envelopes ?? [], overrides: overrides, sidecars: sidecars, patience: patience)
    }

    /// Takes the chain to the last of `eras`, while the node does not run. Its pending overrides stay pending.
    package func rollBack(by eras: Eras) throws {
        _ = try store.rollBack(by: eras)
        if let (file, pending, drops) = overrides {
            let era = eras.identity.genesis
            // They came from this file, so they fit into it.
            _ = try file.replace(
                withOverrides: pending.map { OverrideJournal.Record(era: era, head: store.head.height, entry: $0).rlp }
                    + drops.map(\.rlp))
        }
        try voteLog?.begin(era: eras.identity.genesis)
    }

    /// Spares the node the questions to its peers, if it cannot have signed anything that its vote log lacks.
    package func trustVoteLog() throws { try voteLog?.restart(with: []) }

    private static func limitHistory(of store: ChainStore, to blocks: Height, under rules: ChainRules, _ log: Logger)
        throws
    {
        if let reason = HistoryLimit.obstacle(hasEconomy: rules.economy != nil, isChild: rules.parent != nil) {
            throw StartError.needsHistory(reason: reason)
        }
        store.limitHistory(to: blocks)
        if try store.hasChildChains() {
            log.warning("pruneHistory is suspended: this chain has child chains, which read its old state")
        } else {
            log.notice("keeping the state of the last \(blocks.grouped) blocks, until a child chain is registered")
        }
    }

    /// The node goes without a journal rather than not at all.
    private static func openJournal(_ settings: NodeConfiguration, _ log: Logger) -> TransactionJournal.Opening? {
        do {
            let opening = try TransactionJournal.open(path: settings.dataDirectory + "/transactions.log")
            if opening.bytesCut > 0 {
                log.warning(
                    "the end of the transaction journal was damaged: \(opening.bytesCut.counted("byte")) discarded")
            }
            return opening
        } catch {
            log.warning("pending transactions will not survive a restart: \(error.readableDescription)")
            return nil
        }
    }

    /// A ranger is frozen by the proof about a sealed block right above its head.
    private static func frozenHead(
        _ store: ChainStore, _ memory: NodeMemory, _ eras: Eras
    ) -> (height: Height, fault: Hash32)? {
        let next = store.head.height + 1
        return memory.faults.first { $0.fault.height == next && eras.halts(at: $0.fault) }
            .map { (next, $0.id) }
    }

    /// The latest sealed headers, followed ones included: what forks are noticed by and scores are counted from.
    private static func recentSeals(_ store: ChainStore) throws -> [SealedHeader] {
        let (view, head) = (store.view, store.head.height)
        var (seals, end): ([SealedHeader], Height) = ([], head)
        while seals.count < RecentSeals.heightsMax, let block = try view.head(endingAt: end),
            let certificate = block.certificate
        {
            seals.append(SealedHeader(block.header, hash: certificate.block, certificate: certificate))
            end = block.header.number - 1
        }
        seals.reverse()
        for height in try view.latestFollowedHeights(countMax: RecentSeals.heightsMax) where height > head {
            for followed in try view.followed(at: height).prefix(1) {
                seals.append(
                    SealedHeader(followed.block.header, hash: followed.block.hash, certificate: followed.certificate))
            }
        }
        return seals
    }

    private static func followed(_ store: ChainStore) throws -> CertifiedBlock? {
        guard let height = try store.view.followedHeight() else { return nil }
        return try store.view.followed(at: height).first
    }

    private static func openVoteLog(
        _ settings: NodeConfiguration, _ store: ChainStore, _ chain: ChainSpec, _ key: NodeKey,
        _ search: WitnessSearch?, recordedIn folder: String?, _ patience: DiskPatience<VoteLogError>,
        into memory: inout NodeMemory
    ) throws -> VoteLog {
        let path = settings.dataDirectory + "/votes.log"
        let last: LastVoteLog? = folder.map { LastVoteLog(of: settings.name, at: path, in: $0) }
        let isOutdated: Bool = try last?.isOutdated() == true
        let opening = try VoteLog.open(
            path: path, genesis: chain.eras.identity.genesis, validator: key.publicKey.address,
            expectedAtHead: store.hasVoteLog ? store.head.height : nil, wasRolledBack: chain.eras.latest != nil,
            fitsChain: { !isOutdated && fits(store, chain.eras, logOf: $0, from: $1) }, patience: patience)
        try last?.record()
        try store.rememberVoteLog()
        try applyMarks(in: settings.dataDirectory, to: opening, search)
        memory.tornVoteBytes = Int(opening.bytesCut)
        do {
            memory.votes = try opening.records.map { try VoteRecord(rlp: $0.payload) }
        } catch {
            throw StartError.badRecord(path: path, reason: "\(error.readableDescription)")
        }
        if let height = opening.log.silentThrough, height > store.head.height {
            memory.lacksVotes = true
            memory.silentThrough = height == VoteLog.unknownHeight ? nil : height
        }
        if !opening.log.isVerified {
            memory.hasUnverifiedVotes = true
            memory.silentThrough = nil
        }
        if let search, memory.lacksVotes || memory.hasUnverifiedVotes {
            memory.witnesses = search.witnesses(era: chain.eras.latest?.era ?? 0, head: store.head.height)
        }
        return opening.log
    }

    /// False if the log has votes of an era that the chain has not reached, or has discarded those of its next height.
    private static func fits(_ store: ChainStore, _ eras: Eras, logOf era: Hash32, from height: Height?) -> Bool {
        guard era != eras.identity.genesis else { return height ?? 0 <= store.head.height + 1 }
        // The node has stopped in the middle of a rollback.
        return era == eras.genesis.genesis || eras.decisions.contains { $0.recovery.previous == era }
    }

    private static func applyMarks(in directory: String, to opening: VoteLog.Opening, _ search: WitnessSearch?) throws {
        let neverVoted: String = "\(directory)/\(NodeConfiguration.neverVotedMark)"
        if let mark = FileStatus(path: neverVoted) {
            // A backup from before the first start has the mark too.
            if opening.presence == .fresh, search?.findsSignature(inNodesStartedBefore: mark.changed) != true {
                try opening.log.restart(with: [])
            }
            try SettingsFile.remove(neverVoted)
        }
        let current: String = "\(directory)/\(NodeConfiguration.currentVotesMark)"
        if FileStatus(path: current) != nil {
            try opening.log.vouch()
            try SettingsFile.remove(current)
        }
    }
}
