import Chain
import EthRPC
import FaultProofs
import Node
import Primitives
import RPCServer
import Ranger
import Synchronization
import Validation

/// What readers on other threads may look at without asking the host: the head, and the faults with their proofs.
final class Board: Sendable {
    /// What the chain is, by the latest decision on how it goes on.
    var chain: ChainSpec { state.withLock { $0.chain } }
    /// Where clients hear of what happens.
    let events = EventHub()
    let signers: SignerMemo = SignerMemo()

    private struct State {
        var chain: ChainSpec
        var head: Height
        var rewinds = Rewinds()
        var atHand: [BlockAtHand] = []
        var faults: [FaultRecord] = []
        var penalisedPeers = 0
        /// The last block below a fork; nil where there is none.
        var trusted: Height?
    }

    private let state: Mutex<State>

    init(chain: ChainSpec, head: Height, faults: [FaultRecord]) {
        state = Mutex(State(chain: chain, head: head, faults: faults))
    }

    /// The newest block that can be read from disk and that this node vouches for: of two sealed blocks it shows neither.
    var head: Height { state.withLock { min($0.head, $0.trusted ?? .max) } }

    func moved(to head: Height) {
        let isNew = state.withLock { state in
            defer { state.head = max(state.head, head) }
            return head > state.head
        }
        if isNew { events.publish(.head(head)) }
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
    var rewinds: Rewinds { state.withLock { $0.rewinds } }

    /// Does what takes blocks from the disk, so that whoever reads meanwhile reads again.
    func goingBack<Left, Failure>(_ work: () throws(Failure) -> Left) throws(Failure) -> Left {
        state.withLock {
            $0.rewinds.begin()
            $0.atHand = []
        }
        defer { state.withLock { $0.rewinds.callOff() } }
        return try work()
    }

    /// The chain goes on from `head`, by the latest of these decisions.
    func wentBack(to head: Height, by eras: Eras) {
        state.withLock { state in
            (state.chain.eras, state.head, state.trusted) = (eras, head, nil)
            state.rewinds.add(to: head)
        }
        // Subscriptions report removed logs now: the next block may not come for a long time.
        events.publish(.head(head))
    }

    var faults: [FaultRecord] { state.withLock { $0.faults } }

    func fault(_ id: Hash32) -> FaultRecord? {
        state.withLock { $0.faults.first { $0.id == id } }
    }

    var penalisedPeers: Int { state.withLock { $0.penalisedPeers } }

    func add(_ note: Note) {
        switch note {
        case .peerPenalised: state.withLock { $0.penalisedPeers += 1 }
        case .stopped(let height, let stop) where stop.cause == .fork: state.withLock { $0.trusted = height }
        default: break
        }
    }

    func add(_ record: FaultRecord) {
        state.withLock { $0.faults.append(record) }
    }
}
