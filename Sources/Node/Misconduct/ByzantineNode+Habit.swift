import Chain
import Consensus
import Crypto
import Node
import Primitives

// Two faces: what leaves the node is forged on the way out, for each recipient anew.
extension ByzantineNode {
    /// Tells each of `numbers` what it is to hear in place of `message`.
    mutating func tellStories(_ message: Message, to numbers: [PeerNumber]) {
        if case .proposal(let proposal) = message { noteSibling(of: proposal.block, in: proposal.vote.vote.round) }
        for number in numbers {
            guard let peer = peer(number) else {
                send(message, to: [number])
                continue
            }
            guard let habit, !habit.withholds(message, from: peer.address) else { continue }
            let isSecond = habit.secondAudience.contains(peer.address)
            guard let told = isSecond ? secondStory(of: message) : message else { continue }
            if habit.whims == nil { send(told, to: [number]) } else { distort(told, isSecond: isSecond, to: peer) }
        }
    }

    /// A block is proposed in `round`: if by a liar, there is another one.
    mutating func noteSibling(of block: Block, in round: UInt64) {
        guard var habit, block.header.parentHash == node.tail.hash else { return }
        let committee = node.committee(at: block.number, parent: node.tail.hash)
        habit.note(block, by: committee.proposer(height: block.number, round: round).address)
        self.habit = habit
    }

    /// One block for the first audience, its twin for the second, and each of them all the support it needs.
    private func secondStory(of message: Message) -> Message? {
        switch message {
        case .proposal(let proposal) where proposal.vote.validator == address:
            let (twin, reasons) = (proposal.block.twin, proposal.justification)
            return .proposal(
                Proposal(
                    vote: signed(.proposal(of: twin, round: proposal.vote.vote.round, because: reasons)), block: twin,
                    roundChanges: reasons.roundChanges, prepares: reasons.prepares))
        case .vote(let own) where own.validator == address && own.vote.kind != .proposal:
            guard let sibling = habit?.sibling(of: own.vote.block) else { return message }
            var vote = own.vote
            vote.block = sibling
            return .vote(signed(vote))
        case .roundChange(let change):
            let vote = change.vote.vote
            return .roundChange(
                RoundChange(vote: signed(.roundChange(height: vote.height, to: vote.round)), prepared: nil))
        case .sealed, .announced: return nil
        default: return message
        }
    }

    // MARK: Whims

    private mutating func distort(_ message: Message, isSecond: Bool, to peer: Peer) {
        switch message {
        case .proposal(let proposal) where proposal.vote.validator == address:
            mislay(message, to: peer.number)
            guard isSecond else { return }
            let vote = proposal.vote.vote
            mislay(.vote(signed(.prepare(height: vote.height, round: vote.round, block: vote.block))), to: peer.number)
            mislay(.vote(signed(.commit(height: vote.height, round: vote.round, block: vote.block))), to: peer.number)
        case .vote(let own) where own.validator == address && peer.isCouncil:
            var vote = own.vote
            if vote.kind == .prepare || vote.kind == .commit, hasWhim(5) { vote.block = keccak256(vote.block) }
            mislay(.vote(signed(vote)), to: peer.number)
            // A commit that nothing has prepared.
            guard vote.kind == .prepare, hasWhim(20) else { return }
            vote.kind = .commit
            mislay(.vote(signed(vote)), to: peer.number)
        case .roundChange: mislay(message, to: peer.number)
        case .sealed(let certificate) where hasWhim(10):
            let boast = CommitCertificate(
                height: certificate.height + (habit?.whims?.pick(1...1_000) ?? 1), round: 0, block: certificate.block,
                seals: certificate.seals)
            send(.sealed(boast), to: [peer.number])
        case .announced(let real) where hasWhim(10):
            let boast: CommitCertificate = .init(
                height: real.height + (habit?.whims?.pick(0...2) ?? 1), round: 0, block: keccak256(real.block),
                seals: [])
            send(.announced(BlockAnnouncement(boast)), to: [peer.number])
        default: send(message, to: [peer.number])
        }
    }

    private mutating func hasWhim(_ percent: UInt64) -> Bool { habit?.whims?.chance(percent) ?? false }

    /// Sends, delays or keeps back.
    private mutating func mislay(_ message: Message, to number: PeerNumber) {
        switch habit?.whims?.pick(0...9) {
        case 0: break
        case 1:
            let delay = Duration.milliseconds(habit?.whims?.pick(100...1_500) ?? 0)
            if habit.map({ $0.late.count < Habit.lateMax }) == true {
                habit?.late.append((due: now + delay, message: message, to: number))
            }
        default: send(message, to: [number])
        }
    }

    /// Says what was put off until now.
    mutating func sayWhatIsDue() {
        guard let late = habit?.late, late.contains(where: { $0.due <= now }) else { return }
        for entry in late where entry.due <= now { send(entry.message, to: [entry.to]) }
        habit?.late.removeAll { $0.due <= now }
    }
}
