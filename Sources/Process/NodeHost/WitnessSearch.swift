import Chain
import ChainClient
import Logging
import Node
import Platform
import Primitives
import Storage

/// Reads the other nodes' databases for a validator that cannot rely on its own data.
struct WitnessSearch {
    private let network: any LaunchedNetwork
    private let genesis: ChainIdentity
    private let validator: Address
    private let log: Logger

    init(in network: any LaunchedNetwork, genesis: ChainIdentity, validator: Address, log: Logger) {
        self.network = network
        self.genesis = genesis
        self.validator = validator
        self.log = log
    }

    private var others: [RosterEntry] { network.roster.filter { $0.address != validator } }

    /// - Parameters:
    ///   - era: That of the validator's own chain.
    ///   - head: The last block of that chain.
    func witnesses(era: UInt64, head: Height) -> Witnesses {
        var found: Witnesses = .init()
        found.rangers = others.filter(\.isRanger).map(\.address)
        guard network.hasOwnProcesses else { return found }
        found.hasReadDisks = true
        var running: [Address] = []
        var longest: (era: UInt64, head: Height) = (era, head)
        for node in others {
            let absence: ProcessAbsence? = network.absence(of: node.process)
            if absence == .stopped { found.stopped.append(node.address) } else { running.append(node.address) }
            // A validator that has a process must answer itself.
            guard node.isRanger || absence == .stopped else { continue }
            read(node) { stored throws(StorageError) in
                found.votes += stored.votes.filter { !found.votes.contains($0) }
                guard (stored.era, stored.head) > longest else { return }
                longest = (stored.era, stored.head)
                let blocks: [CertifiedBlock] = try stored.lastBlocks(
                    above: stored.era == era ? head : 0, countMax: Witnesses.LongestChain.blocksMax)
                found.longestChain = .init(
                    holder: node.address, era: stored.era, height: stored.head, lastBlocks: blocks)
            }
        }
        // A twin has the address of its original.
        found.stopped.removeAll(where: running.contains)
        found.rangers = found.rangers.filter(running.contains)
        return found
    }

    /// Whether a node that has run since before `time` has a signature of the validator.
    func findsSignature(inNodesStartedBefore time: UInt64) -> Bool {
        guard network.hasOwnProcesses else { return false }
        return others.contains { node in
            // The lock is made at a node's first start. This spares a new network the reading of any database.
            let lock: String = "\(node.process.network)/\(node.name)/data/chain.sqlite.lock"
            guard let status = FileStatus(path: lock), status.changed < time else { return false }
            var isFound: Bool = false
            read(node) { isFound = $0.hasSignature }
            return isFound
        }
    }

    /// A node whose database is gone or damaged knows nothing that it could tell later.
    private func read(_ node: RosterEntry, _ body: (StoredEvidence) throws(StorageError) -> Void) {
        guard let path = network.databasePath(of: node.process), FileStatus(path: path) != nil else { return }
        do throws(StorageError) {
            try body(StoredEvidence(path: path, genesis: genesis, validator: validator))
        } catch {
            log.notice("cannot look for earlier votes in the database of \(node.name): \(error.readableDescription)")
        }
    }
}
