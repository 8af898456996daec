import Calls
import Chain
import ChainClient
import Coordination
import Crypto
import EVM
import EthRPC
import FaultProofs
import Incidents
import Node
import NodeAPI
import Primitives
import RPCServer
import Storage

// A node's own branch of a fork. After it has halted, the `eth_` methods hide that.
extension Host {
    /// Carries out `Action.readHeaders`.
    func readHeaders(_ query: HeaderQuery) {
        ledger.afterAppends { [crew] in
            crew.read { self.post(.headersRead(query, $0.certifiedHeaders(at: query.heights))) }
        }
    }

    /// Adds the requested blocks that are too old for the node's memory.
    func addStoredBlocks(to report: inout PositionReport, for request: PositionRequest) async {
        let heights: [Height] = node.storedHeights(in: request)
        guard !heights.isEmpty else { return }
        let hashes: [Hash32?] = await crew.result { [reader = crew.reader] in reader.hashes(at: heights) } ?? []
        let blocks: [NumberedHash] = zip(heights, hashes).compactMap { height, hash in
            hash.map { NumberedHash($0, at: height) }
        }
        guard blocks.count == heights.count, !node.isRollingBack, node.position.eraID == report.position?.eraID else {
            return report.progress = .behind("it could not read its earlier blocks")
        }
        report.node?.blocks += blocks
    }

    /// A twin that the user has asked for is no finding.
    func noteClash(of key: NodePublicKey, at endpoint: Endpoint) {
        if !doubledKeys.current.contains(key.address) { handle(.keyClash(key, endpoint: endpoint.description)) }
    }

    func branch(from first: Height, count: UInt64, balancesOf accounts: [Address]) async throws(RPCError)
        -> StoredBranch
    {
        await writeSealed()
        let (era, head, readers): (Hash32, Height, StoreReaderPool) = (
            node.eras.identity.genesis, node.tail.height, crew.reader
        )
        let chain: StoredChain = .init(chain: board.chain, readers: readers, board: board) { head }
        let result: Result<StoredBranch, any Error> = await withCheckedContinuation { answer in
            crew.run {
                answer.resume(
                    returning: Result { try chain.branch(from: first, count: count, balancesOf: accounts, in: era) })
            }
        }
        guard era == node.eras.identity.genesis, !node.isRollingBack else { throw .server("the node is rolling back") }
        do { return try result.get() } catch { throw .server("cannot read the branch: \(error.readableDescription)") }
    }
}

extension StoredChain {
    fileprivate func branch(from first: Height, count: UInt64, balancesOf accounts: [Address], in era: Hash32)
        throws(ChainReadError) -> StoredBranch
    {
        var branch: StoredBranch = .init(eraID: era)
        branch.blocks = try read { view throws(StorageError) in try view.branchBlocks(from: first, count: count) }
        guard let last = branch.blocks.last?.last else { return branch }
        for account in accounts { branch.balances.append(try sealedAccount(account, at: last)?.balance ?? 0) }
        return branch
    }
}

extension StoreView {
    /// The sealed block that has this height, or the run of blocks that includes it.
    func head(including height: Height) throws(StorageError) -> ChainHead? {
        guard height <= headHeight else { return nil }
        if let head = try head(at: height) { return head }
        return try run(containing: height)
    }

    fileprivate func branchBlocks(from first: Height, count: UInt64) throws(StorageError) -> [StoredBranch.Block] {
        var (blocks, room, next): ([StoredBranch.Block], Int, Height) = ([], StoredBranch.transactionsMax, first)
        while blocks.count < min(count, StoredBranch.blocksMax), room > 0, let head = try head(including: next) {
            let height: Height = head.header.number
            var entry: StoredBranch.Block = .init(
                height: height, last: head.height, hash: head.certificate?.block ?? head.hash)
            (entry.round, entry.signers) = (head.certificate?.round ?? 0, head.certificate?.signers ?? [])
            entry.transactions = zip(try block(at: height)?.transactions ?? [], try senders(at: height) ?? []).map {
                StoredBranch.Transaction(hash: $0.hash, from: $1, nonce: $0.nonce, to: $0.to, value: $0.value)
            }
            blocks.append(entry)
            (room, next) = (room - entry.transactions.count, head.height + 1)
        }
        return blocks
    }
}

/// The keys that a partition has run in two processes. A fork by them is an injected fault.
struct DoubledKeys {
    private var era: UInt64 = 0
    private var keys: Set<Address> = []
    /// Those of the present partition.
    private(set) var current: [Address] = []
    /// The nodes that they may have put on different branches.
    var network: (any LaunchedNetwork)?

    mutating func update(_ new: [Address], in era: UInt64) {
        current = new
        guard !new.isEmpty else { return }
        (self.era, keys) = (era, era == self.era ? keys.union(new) : Set(new))
    }

    func explain(_ fault: ProvenFault) -> Bool {
        !keys.isEmpty && fault.era == era && [.fork, .pair].contains(fault.kind) && keys.isSuperset(of: fault.guilty)
    }
}
