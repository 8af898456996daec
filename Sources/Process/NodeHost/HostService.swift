import Chain
import ChainClient
import Consensus
import Crypto
import EthRPC
import EthereumChain
import FaultProofs
import Forgery
import Incidents
import Node
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Storage
import Validation

/// The running node as JSON-RPC sees it: a hop to the host's loop for what only the host knows.
struct HostService: NodeService {
    let host: Host
    let board: Board
    let accounts: StoreReaderPool

    var sidecars: (any SidecarService)? { host }

    func submit(_ transactions: [SentTransaction]) async -> [Result<Hash32, TransactionRefusal>] {
        let isPrivileged: [Bool] = transactions.map { $0.privilege != nil }
        guard isPrivileged.contains(true), let reason = await host.moment({ $0.tokenObjection }).answer else {
            return await admit(transactions)
        }
        return outcomes(
            refused: isPrivileged.map { $0 ? TransactionRefusal(reason) : nil },
            others: await admit(zip(transactions, isPrivileged).filter { !$0.1 }.map(\.0)))
    }

    private func admit(_ transactions: [SentTransaction]) async -> [Result<Hash32, TransactionRefusal>] {
        let unreadable = TransactionRefusal("the state cannot be read")
        while true {
            let rollbackCount = board.rollbacks.count
            let entries = accounts.entries(for: transactions)
            // Where the chain has gone back meanwhile, the senders' accounts are others: they are read again.
            guard let fates = await host.submit(entries.compactMap(\.self), readAfter: rollbackCount) else {
                guard host.gate.isClosed else { continue }
                return transactions.map { _ in .failure(TransactionRefusal(WorkGate.refusal)) }
            }
            return outcomes(
                refused: entries.map { $0 == nil ? unreadable : nil },
                others: fates.map { $0.mapError(TransactionRefusal.init(pool:)) })
        }
    }

    /// What the node says now, once the block after which it is so can be read from disk. The pool lets go of a
    /// block's transactions as soon as it is sealed: without the wait they would be nowhere for some milliseconds.
    func settled<Answer: Sendable>(_ ask: @Sendable (borrowing Node<P256>) -> Answer) async -> Answer {
        let (answer, height) = await host.moment(ask)
        if board.head < height { await host.writeSealed() }
        return answer
    }

    func setCoalescing(_ isOn: Bool) async { await host.handle(.coalescing(isOn)) }

    func pendingNonce(of sender: Address) async -> UInt64? { await settled { $0.pendingNonce(of: sender) } }

    func pendingTransaction(_ hash: Hash32) async -> SentTransaction? {
        await settled { $0.pool.transaction(hash) }
    }

    func poolCount() async -> PoolCount { await host.poolCount }

    func poolContent(of sender: Address?) async -> [PoolSenderReport] {
        // A copy of the pool costs the host little; it is taken apart here, on the caller's thread.
        let pool = await settled { $0.pool }
        let found = sender.map { pool.content(of: $0).map { [$0] } ?? [] } ?? pool.content
        return found.map { PoolSenderReport(sender: $0.sender, pending: $0.pending, queued: $0.queued) }
    }

    func nextBlock(unlessAt known: UInt64?, candidatesMax: Int) async -> NextBlockReport {
        // Nothing where the pool is still as it was.
        let next = await settled { node in
            node.pool.version == known
                ? nil
                : (
                    node.servedHeight, node.pool, node.nextBaseFee,
                    node.nextBlock.timestampMilliseconds,
                    self.pendingBeneficiary(of: node)
                )
        }
        guard let (parent, pool, baseFee, timestamp, beneficiary) = next else { return .unchanged }
        let candidates = pool.candidates(baseFee: baseFee, max: candidatesMax)
        return .changed(
            NextBlock(
                after: parent, poolVersion: pool.version,
                candidates: candidates.map { SentTransaction($0.transaction, from: $0.sender) },
                beneficiary: beneficiary, timestamp: timestamp / 1_000))
    }

    /// A ranger names a validator. The reward would create the zero address, and gas estimates for calls that pay that
    /// address would then lack the cost of a new account.
    private func pendingBeneficiary(of node: borrowing Node<P256>) -> Address {
        let council: Council = node.council(at: node.tail.height + 1)
        return node.nextBlock.coinbase ?? (council.member(host.publicKey.address) ?? council.members[0]).rewardAddress
    }

    func peers() async -> [PeerReport] {
        await host.peers.map { peer in
            var report = PeerReport(
                node: peer.address, endpoint: peer.hello?.listen ?? "", isCouncilLink: peer.isCouncil,
                isInbound: peer.isInbound, headHeight: peer.hello == nil ? nil : peer.head)
            report.publicKey = peer.key
            return report
        }
    }

    func syncing() async -> SyncReport? { await host.syncReport }

    func sealers(at height: Height) async -> Sealers? {
        if let sealers = await host.sealers(at: height) { return sealers }
        // Lots were drawn by the parent, which only the disk knows of an old height.
        let header = try? accounts.read { (view) throws(StorageError) in try view.header(at: height) }
        guard let parent = header?.parentHash, height > 0 else { return nil }
        return await host.moment {
            Sealers(council: $0.council(at: height), committee: $0.committee(at: height, parent: parent))
        }.answer
    }

    func councilHistory(before height: Height) async -> CouncilHistory {
        await host.moment { $0.councils }.answer.history.leading(to: height)
    }

    func rounds(at height: Height) async -> HeightSummary? { await host.rounds(at: height) }

    func faults(from start: Int, limit: Int) async -> [(position: Int, record: FaultRecord)] {
        Array(board.faults.entries.drop { $0.position < start }.prefix(limit))
    }

    func fault(_ id: Hash32) async -> FaultRecord? { board.fault(id) }

    func submitFault(_ bundle: FaultBundle) async throws(RPCError) -> FaultRecord { try await host.submit(bundle) }

    /// Only for choosing a nonce: as on any network, a slower peer may have another transaction with the same one.
    func awaitGossip() async { _ = await host.receiveGossip(from: nil, atMost: Host.gossipTime) }

    func evidence(of fault: FaultRecord) async -> Bytes {
        // It was read when it was recorded.
        guard let proof = try? FaultProof(checking: fault.proof) else { return fault.proof }
        return FaultBundle(proof: proof, genesis: nil, history: fault.fault.history, authority: fault.authority).file
    }

    func verdict(at height: Height) async -> VerdictReport { await host.verdictReport(at: height) }

    func watchReport() async -> WatchReport { await host.watchReport }

    func records(at height: Height) async -> [HeightRecord] { await host.moment { $0.records(at: height) }.answer }

    func scores() async -> [ValidatorScore] { await host.scores }

    func explanation(of id: Hash32) async -> FaultExplanation? {
        guard let known = board.fault(id), let proof = try? FaultProof(checking: known.proof) else { return nil }
        let fault: ProvenFault = known.fault
        let list = await host.moment { $0.accessList(of: fault.block) }.answer
        var explanation = explain(proof, showing: fault, on: board.chain, accessList: list)
        do {
            explanation.forgery = try accounts.read { view in Result { try view.forgedState(ofBlock: fault.block) } }
                .get()
        } catch {
            explanation.forgery = ForgedState(.unchecked, reason: error.readableDescription)
        }
        if !fault.kind.refutesBlock { explanation.forgery = nil }
        let eras = await host.moment { $0.eras }.answer
        if fault.isSealed,
            let way = eras.decisions.map(\.recovery).first(where: {
                $0.era > fault.era && $0.height < fault.height
            })
        {
            explanation.advice = [
                "No action is needed: this block was discarded when the chain was rolled back to block \(way.height)."
            ]
        }
        return explanation
    }

    func rangerStatus() async -> RangerReport { await host.rangerReport }

    func badBlocks() async -> [BadBlockReport] {
        await host.badBlocks.reversed().map { bad in
            BadBlockReport(
                block: EthereumBlock(bad.block), reason: bad.why, proposer: bad.proposer, round: bad.round)
        }
    }
}

extension BlockRhythm {
    /// Three periods, and what three rounds take: two dead proposers in a row are no standstill.
    init(blockTime: Duration, timeouts: TimeoutPolicy, idlePeriod: Duration?) {
        let (periods, rounds) = (3, 3 as UInt64)
        let period = idlePeriod ?? blockTime
        self.init(
            period: period, ageMax: (0..<rounds).reduce(period * periods) { $0 + timeouts.timeout(of: $1) },
            roundMax: rounds + 1, clock: { WallClock.milliseconds })
        roundTimeout = timeouts.timeout(of: 0)
    }
}
