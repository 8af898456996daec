import Chain
import EthRPC
import FaultCatalog
import FaultProofs
import Node
import Primitives
import RPCServer
import Ranger
import Synchronization
import Validation
import Waiting

/// What readers on other threads may look at without asking the host: the head, and the faults with their proofs.
final class Board: Sendable {
    /// What the chain is, by the latest decision on how it goes on.
    var chain: ChainSpec { state.withLock { $0.chain } }
    /// Where clients hear of what happens.
    let events = EventHub()
    let signers: SignerMemo

    private struct State {
        var chain: ChainSpec
        var head: Height
        var rollbacks = RollbackHistory()
        var atHand: [BlockAtHand] = []
        var faults: FaultList
        var penalisedPeers = 0
        var notices: NoticeList = .init()
        /// `Node.servedLimit` after the latest event.
        var limit: ServedLimit?
        /// The overrides that no block up to `head` has applied, in ascending order of id.
        var overrides: [Override] = []
        /// What they do to the state.
        var overridden: OverriddenState = OverriddenState()
        var overrideVersion = 0
        /// The latest block with transactions that is written or being written.
        var lastWithTransactions: Height = 0
        /// The ids of the overrides in blocks that are being written.
        var applying: [(height: Height, ids: Set<UInt64>)] = []

        func servedHeight(head: Height) -> Height {
            limit?.servedHeight(head: head, in: chain.eras.identity.genesis) ?? head
        }
    }

    private let state: Mutex<State>

    init(chain: ChainSpec, head: Height, faults: FaultList, signers: SignerMemo) {
        self.signers = signers
        state = Mutex(State(chain: chain, head: head, faults: faults))
    }

    /// The newest block that can be read from disk and that this node vouches for: of two sealed blocks it shows neither.
    var head: Height { state.withLock { $0.servedHeight(head: $0.head) } }

    /// What `head` is once the blocks up to `sealed` are on disk.
    func head(onceStored sealed: Height) -> Height { state.withLock { $0.servedHeight(head: sealed) } }

    /// The host calls this after every event, and nothing else changes the limit.
    func publish(_ limit: ServedLimit?) { state.withLock { $0.limit = limit } }

    func moved(to head: Height) {
        let (isNew, changesState) = state.withLock { state in
            defer { state.head = max(state.head, head) }
            let version: Int = state.overrideVersion
            while let block = state.applying.first, block.height <= head {
                state.overrides.removeAll { block.ids.contains($0.id) }
                state.applying.removeFirst()
                state.overrideVersion += 1
            }
            if state.overrideVersion != version { state.overridden = OverriddenState(state.overrides) }
            return (head > state.head, state.lastWithTransactions > state.head || state.overrideVersion != version)
        }
        if isNew { events.publish(.head(head)) }
        if isNew, changesState { events.stateChanges.notify() }
    }

    var overrideVersion: Int { state.withLock { $0.overrideVersion } }

    /// Nil unless `height` is the head.
    func pendingOverrides(above height: Height) -> (overrides: [Override], state: OverriddenState)? {
        state.withLock { $0.head == height ? ($0.overrides, $0.overridden) : nil }
    }

    func add(_ overrides: [Override]) {
        state.withLock { state in
            let ids: [UInt64] = (state.overrides.suffix(1) + overrides).map(\.id)
            state.overrides += overrides
            state.overrideVersion += 1
            // Only those of another node can be out of order.
            guard ids == ids.sorted() else {
                state.overrides.sort { $0.id < $1.id }
                return state.overridden = OverriddenState(state.overrides)
            }
            for entry in overrides { state.overridden.add(entry.change) }
        }
        if !overrides.allSatisfy(\.isMining) { events.stateChanged() }
    }

    func remove(_ ids: Set<UInt64>) {
        state.withLock { state in
            state.overrides.removeAll { ids.contains($0.id) }
            state.overrideVersion += 1
            state.overridden = OverriddenState(state.overrides)
        }
        events.stateChanged()
    }

    /// The block's overrides stop being pending at the moment at which it becomes visible.
    func willShow(_ block: Block) {
        if !block.transactions.isEmpty { state.withLock { $0.lastWithTransactions = block.number } }
        let overrides = block.extension.cheats.overrides
        guard !overrides.isEmpty else { return }
        state.withLock { $0.applying.append((block.number, Set(overrides.map(\.id)))) }
    }

    /// The latest blocks on disk, which all clients ask for at once.
    var atHand: [BlockAtHand] { state.withLock { $0.atHand } }
    private static let atHandMax: Int = 2

    func keepAtHand(_ block: ValidatedBlock) {
        let new = BlockAtHand(block: block.block, receipts: block.receipts, senders: block.senders)
        // Outside of the lock: freeing a block takes milliseconds.
        let old = atHand
        withExtendedLifetime(old) { state.withLock { $0.atHand = old.suffix(Self.atHandMax - 1) + [new] } }
    }

    /// How often the chain has gone back since this node started.
    var rollbacks: RollbackHistory { state.withLock { $0.rollbacks } }

    /// Does what takes blocks from the disk, so that whoever reads meanwhile reads again.
    func rollingBack<Left, Failure>(_ work: () throws(Failure) -> Left) throws(Failure) -> Left {
        state.withLock {
            $0.rollbacks.begin()
            $0.atHand = []
        }
        defer {
            state.withLock { $0.rollbacks.callOff() }
            // Readers also wait for a rollback that fails.
            events.heads.notify()
        }
        return try work()
    }

    /// The chain goes on from `head`, by the latest of these decisions.
    func rolledBack(to head: Height, by eras: Eras) {
        state.withLock { state in
            state.chain.eras = eras
            state.head = head
            state.rollbacks.add(to: head)
            state.lastWithTransactions = 0
            (state.overrides, state.applying, state.overrideVersion) = ([], [], state.overrideVersion + 1)
            state.overridden = OverriddenState()
        }
        // Subscriptions report removed logs now: the next block may not come for a long time.
        events.publish(.head(head))
    }

    var faults: FaultList { state.withLock { $0.faults } }

    func fault(_ id: Hash32) -> FaultRecord? {
        state.withLock { $0.faults.entries.first { $0.record.id == id }?.record }
    }

    func dropFault(_ id: Hash32) { state.withLock { $0.faults.drop(id) } }

    var penalisedPeers: Int { state.withLock { $0.penalisedPeers } }

    var notices: NoticeList { state.withLock { $0.notices } }

    func add(_ note: Note, noticing sign: FaultSign?) {
        if let sign { state.withLock { $0.notices.add(sign, at: WallClock.milliseconds) } }
        if case .peerPenalised = note { state.withLock { $0.penalisedPeers += 1 } }
    }

    func add(_ record: FaultRecord) {
        state.withLock { $0.faults.append(record) }
        events.stateChanged()
    }
}
