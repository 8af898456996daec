import Chain
import Consensus
import FaultProofs
public import Primitives
public import Ranger
import Validation

// After a bad sealed block, or a fork: nothing above is trusted, nothing is deleted, and everybody is told why.
extension Node {
    /// Whether the next height is not to be trusted, so that this node goes no further.
    public var isFrozen: Bool { ranger.frozen.map { $0.height <= tail.height + 1 } ?? false }

    /// Why this node goes no further, and the last height that it vouches for; nil while it goes on.
    public var standstill: (lastGood: Height, Standstill)? {
        guard isFrozen, let stop = ranger.frozen else { return nil }
        return (
            stop.lastGood(head: tail.height),
            stop.cause == .fork ? stop.convicting(doubleVoters(from: stop.height)) : stop
        )
    }

    /// The validators that have conflicting votes at this height or above. On two branches, those are their seals.
    private func doubleVoters(from height: Height) -> [Address] {
        ranger.desk.retention.entries.map(\.fault).filter { $0.kind == .pair && $0.height >= height && isOfOurEra($0) }
            .flatMap(\.guilty)
    }

    /// Whether this node votes.
    var takesPart: Bool { !isRanger && runState.isRunning && !isFrozen }

    /// Reads back from proofs why this node had stopped.
    mutating func recallStandstill(_ memory: NodeMemory) {
        if isRanger, let frozen = memory.frozen {
            ranger.freeze(
                Standstill(
                    cause: .invalidBlock, height: frozen.height, block: .zero, rule: Standstill.unknownRule,
                    fault: frozen.fault))
        }
        for (id, fault) in memory.faults {
            if let stop = Standstill(id, fault), eras.isOpen(fault), concerns(stop) { ranger.freeze(stop) }
        }
    }

    /// Whether a proven fault is one of the chain that this node follows.
    private func concerns(_ stop: Standstill) -> Bool {
        switch stop.cause {
        case .fork: true
        // What lies below the head was sealed by this node too, or is the other side of a fork.
        case .invalidBlock: stop.height > tail.height
        }
    }

    /// A proof holds: if the chain itself is at fault, this node stops below.
    mutating func heed(_ id: Hash32, _ fault: ProvenFault, of proof: FaultProof, from number: PeerNumber?) {
        guard let stop = Standstill(id, fault), eras.isOpen(fault) else { return }
        if let rival = proof.sealedHeader { lookForFork(rival, from: number) }
        if case .fork(let evidence) = proof.evidence { learn(evidence) }
        if concerns(stop) { freeze(stop) }
    }

    /// A node that has already halted serves fewer blocks if this fault is lower.
    mutating func freeze(_ stop: Standstill) {
        let before: Height? = standstill?.lastGood
        ranger.freeze(stop)
        if let before, let (head, lower) = standstill, head < before { note(.stopped(at: head, lower)) }
        stopIfFrozen()
    }

    /// Goes no further, once: timers end, and what is sealed above is followed by its seals alone.
    mutating func stopIfFrozen() {
        guard let (head, stop) = standstill, runState.stopAtFault() else { return }
        note(.stopped(at: head, stop))
        emit(.cancelTimer(.round))
        emit(.cancelTimer(.blockDue))
        buffer.stopAwaitingBlock()
        let waiting = sync.queue.map(\.value)
        sync.drop()
        guard stop.cause == .invalidBlock else { return }
        for block in waiting where isNextToFollow(block) { followOne(block) }
    }
}
