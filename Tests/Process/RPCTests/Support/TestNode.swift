import Chain
import Crypto
import EthRPC
import FaultCatalog
import FaultProofs
import Incidents
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Synchronization

/// A node that answers what the tests put into it.
final class TestNode: NodeService, TestnetService {
    struct Contents {
        var pool: [Hash32: SentTransaction] = [:]
        /// How many calls of `submit` came, and of how many transactions.
        var submissions: [Int] = []
        var pendingNonces: [Address: UInt64] = [:]
        /// Pending nonces that the node learns only by waiting for gossip.
        var gossipedNonces: [Address: UInt64] = [:]
        /// Whether what is in the pool counts for the pending nonce.
        var countsPending = false
        /// What txpool_* shows.
        var waiting: [PoolSenderReport] = []
        var nextBlock: NextBlock?
        /// How often somebody took what the next block could be made of.
        var nextBlocksTaken = 0
        var peers: [PeerReport] = []
        var sync: SyncReport?
        var rounds: [Height: HeightSummary] = [:]
        var faults: [FaultRecord] = []
        var verdicts: [Height: VerdictReport] = [:]
        var refusal: TransactionRefusal?
        var refusedSenders: Set<Address> = []
        /// How often `pendingNonce` was asked.
        var pendingNonceQuestions = 0
        /// Whether questions about the pool are never answered.
        var hangs = false
        var armed: [ScheduledFault] = []
        var stopped: Standstill?
        var scores: [ValidatorScore] = []
        var explanations: [Hash32: FaultExplanation] = [:]
        var keyClashes: [KeyClash] = []
        var clockOffset: Int64 = 0
        var links: [LinkOrder] = []
        var badBlocks: [BadBlockReport] = []
    }

    let contents = Mutex(Contents())
    let council: Council

    init(council: Council) {
        self.council = council
    }

    func set(_ change: (inout Contents) -> Void) {
        contents.withLock { change(&$0) }
    }

    private func get<Value>(_ value: (borrowing Contents) -> Value) -> Value where Value: Sendable {
        contents.withLock { value($0) }
    }

    func submit(_ transactions: [SentTransaction]) async -> [Result<Hash32, TransactionRefusal>] {
        contents.withLock { contents in
            contents.submissions.append(transactions.count)
            return transactions.map { sent in
                if let refusal = contents.refusal { return .failure(refusal) }
                if contents.refusedSenders.contains(sent.sender) { return .failure(TransactionRefusal("no funds")) }
                guard contents.pool[sent.transaction.hash] == nil else {
                    return .failure(TransactionRefusal("already known"))
                }
                contents.pool[sent.transaction.hash] = sent
                return .success(sent.transaction.hash)
            }
        }
    }

    func awaitGossip() async {
        set { contents in
            for (address, nonce) in contents.gossipedNonces { contents.pendingNonces[address] = nonce }
        }
    }

    func badBlocks() async -> [BadBlockReport] { get { $0.badBlocks } }

    func pendingNonce(of sender: Address) async -> UInt64? {
        // A node that hangs, for tests of the time limit: until the test lets it go on, or the limit is over.
        contents.withLock { $0.pendingNonceQuestions += 1 }
        while get({ $0.hangs }), !Task.isCancelled { try? await Task.sleep(for: .milliseconds(5)) }
        return get { contents in
            guard contents.countsPending else { return contents.pendingNonces[sender] }
            return contents.pool.values.filter { $0.sender == sender }.map { $0.transaction.nonce + 1 }.max()
        }
    }

    func pendingTransaction(_ hash: Hash32) async -> SentTransaction? { get { $0.pool[hash] } }

    func poolCount() async -> PoolCount {
        get { contents in
            PoolCount(
                pending: contents.waiting.reduce(0) { $0 + $1.pending.count },
                queued: contents.waiting.reduce(0) { $0 + $1.queued.count })
        }
    }

    func poolContent(of sender: Address?) async -> [PoolSenderReport] {
        get { contents in contents.waiting.filter { sender == nil || $0.sender == sender } }
    }

    func nextBlock(unlessAt known: UInt64?, candidatesMax: Int) async -> NextBlockReport {
        contents.withLock { contents in
            guard let next = contents.nextBlock else { return .none }
            if next.poolVersion == known { return .unchanged }
            contents.nextBlocksTaken += 1
            return .changed(
                NextBlock(
                    after: next.parent, poolVersion: next.poolVersion,
                    candidates: Array(next.candidates.prefix(candidatesMax)),
                    beneficiary: next.beneficiary, timestamp: next.timestamp))
        }
    }

    func peers() async -> [PeerReport] { get { $0.peers } }
    func syncing() async -> SyncReport? { get { $0.sync } }

    func sealers(at height: Height) async -> Sealers? {
        guard height > 0 else { return nil }
        return Sealers(council: council, committee: council.committee(at: height, parent: .zero, sizeMax: 22))
    }

    func rounds(at height: Height) async -> HeightSummary? { get { $0.rounds[height] } }

    func faults(from start: Int, limit: Int) async -> [(position: Int, record: FaultRecord)] {
        get { contents in contents.faults.enumerated().dropFirst(start).prefix(limit).map { ($0, $1) } }
    }

    func fault(_ id: Hash32) async -> FaultRecord? {
        get { contents in contents.faults.first { $0.id == id } }
    }

    func verdict(at height: Height) async -> VerdictReport {
        get { $0.verdicts[height] } ?? VerdictReport(height: height, outcome: .unknown, explanation: "not executed")
    }

    func watchReport() async -> WatchReport {
        get {
            var report = WatchReport(headHeight: 3, stopped: $0.stopped)
            (report.condition.archivedVotes, report.condition.archivedHeights) = (12, 3)
            report.condition.keyClashes = $0.keyClashes
            report.clock.offset = $0.clockOffset
            return report
        }
    }

    func scores() async -> [ValidatorScore] {
        get { $0.scores }
    }

    func explanation(of id: Hash32) async -> FaultExplanation? {
        get { $0.explanations[id] }
    }

    func rangerStatus() async -> RangerReport {
        RangerReport(validatedHeight: 3, followedHeight: 5, faultCount: 1, rejectedReports: 2, penalisedPeers: 1)
    }

    func faultFiles() -> Result<[FaultDescription], FaultRefusal> {
        .success([])
    }

    func setLinks(_ orders: [LinkOrder], seed: UInt64) async -> Result<Int, FaultRefusal> {
        contents.withLock { $0.links = orders }
        return .success(orders.count)
    }

    func inject(_ request: FaultRequest, at height: Height) async -> Result<ScheduledFault, FaultRefusal> {
        guard request.fault == "wrong-state-root" else {
            return .failure(FaultRefusal("there is no fault \(request.fault)"))
        }
        let scheduled: ScheduledFault = .init(
            fault: request.fault, level: request.level ?? .proposal, height: height, round: request.round,
            seed: request.seed)
        if !request.isOnlyChecking { contents.withLock { $0.armed.append(scheduled) } }
        return .success(scheduled)
    }

    func holdDrill() async -> FaultRefusal? { FaultRefusal("there is no council") }

    func callOff(_ id: UInt64?) async -> Int {
        contents.withLock { contents in
            defer { contents.armed = [] }
            return contents.armed.count
        }
    }

    func injections() async -> [InjectionRecord] {
        let statuses: [InjectionRecord.Status] = [.waiting, .bystander, .applied, .missed("too late", .timing)]
        return zip(get { $0.armed }, statuses).map { fault, status in
            var record = InjectionRecord(node: .zero, fault: fault.fault, height: fault.height, status: status)
            record.appliedHeight = status == .applied ? 9 : nil
            record.appliedRound = status == .applied ? 1 : nil
            return record
        }
    }
}
