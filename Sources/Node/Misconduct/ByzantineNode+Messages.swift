package import Chain
import Consensus
import Crypto
import FaultCatalog
import FaultProofs
import Incidents
package import Node
import Primitives
import Ranger

// What is said and not said, with every block in order.
extension ByzantineNode {
    /// The node wants to say `message`: so, otherwise, or not at all.
    mutating func say(_ message: Message, to numbers: [PeerNumber]) {
        if message.heightTold.map(silentHeights.contains) == true, message.isBy(address) { return }
        if servesForgery(inPlaceOf: message, to: numbers) { return }
        guard case .proposal(let proposal) = message, proposal.vote.validator == address else {
            return tell(message, to: numbers)
        }
        noteSpoiled(proposal.vote.vote)
        if equivocates(with: proposal) { return }
        tell(message, to: chosenRecipients(of: proposal.vote.vote) ?? numbers)
        proposeTwin(of: proposal)
        examineOwn(proposal)
    }

    private func chosenRecipients(of vote: Vote) -> [PeerNumber]? {
        guard let stage, stage.spoiled.contains(vote.block),
            let order = stage.parts.map(\.order).first(where: {
                $0.round == vote.round && $0.custom?.recipients.isEmpty == false
            })
        else { return nil }
        return peers(among: order.custom?.recipients ?? [], for: order, in: stage.committee)
    }

    private mutating func tell(_ message: Message, to numbers: [PeerNumber]) {
        let numbers = hearers(of: message, among: numbers)
        if habit == nil { send(message, to: numbers) } else { tellStories(message, to: numbers) }
    }

    /// The node wants to send sealed blocks to a peer that asks for them.
    mutating func serve(from: Height, count: UInt64, to number: PeerNumber) {
        var count = count
        if let address = peer(number)?.address {
            if habit?.hidesVotes(from: address) == true { return }
            // The first side of a fork is none of the second half's business.
            if let fork, fork.isKeptApart(address) { count = from < fork.height ? min(count, fork.height - from) : 0 }
        }
        if count > 0 { perform(.serveBlocks(from: from, count: count, to: number)) }
    }

    private mutating func noteSpoiled(_ vote: Vote) {
        guard let stage, stage.height == vote.height, stage.spoiled.contains(vote.block) else { return }
        self.stage?.hasProposedSpoiled = true
        for part in stage.parts where part.order.round == vote.round {
            guard part.order.level == .proposal || part.order.level.needsQuorum && part.cast?.isTooFew == true else {
                continue
            }
            settle(part.order, .applied, at: (vote.height, vote.round))
        }
    }

    /// Shows one half of the honest this proposal, and the other half its twin. Returns whether it does.
    private mutating func equivocates(with proposal: Proposal) -> Bool {
        let vote = proposal.vote.vote
        guard let order = part(in: .equivocatingProposer), order.height == vote.height, order.round == vote.round,
            orders.isWaiting(order), let honest = stage?.parts.first(where: { $0.order == order })?.cast?.firstHalf
        else { return false }
        let half = (honest.count + 1) / 2
        send(.proposal(proposal), to: councilNumbers(Array(honest.prefix(half))))
        // A single other validator gets both.
        let others: [Address] = honest.count > 1 ? Array(honest.dropFirst(half)) : honest
        propose(proposal.block.twin, round: vote.round, because: proposal.justification, to: others)
        settle(order, .applied, at: (vote.height, vote.round))
        return true
    }

    /// The voter has granted a prepare. What a faulty node signs on top of it goes out at once: later the height may be
    /// decided without it.
    mutating func contradict(_ prepare: Vote) {
        for fault in [FaultKind.doubleCommit, .amnesia] where !silentHeights.contains(prepare.height) {
            guard let order = part(in: fault), order.round == prepare.round else { continue }
            contradict(prepare.block, in: prepare.round, for: order)
            settle(order, .applied, at: (prepare.height, prepare.round))
        }
        if let order = part(in: .tooFewSeals), order.round == prepare.round,
            let block = node.consensus.body(of: prepare.block)
        {
            pushUnsealed(block, round: prepare.round)
            settle(order, sentTo: rangerNumbers)
        }
        prepareFork(prepare)
    }

    /// Commits to `block`, and in the same breath to another one, or asks for the next round as if it never had.
    mutating func contradict(_ block: Hash32, in round: UInt64, for order: Injection) {
        let height: Height = order.height
        guard order.fault == .doubleCommit || order.fault == .amnesia else { return }
        vote(.commit(height: height, round: round, block: block), to: nil)
        if order.fault == .doubleCommit {
            vote(.commit(height: height, round: round, block: keccak256(block)), to: nil)
        } else {
            forget(height: height, to: round + 1, towards: nil)
        }
    }

    /// Rangers get this block with no seal but ours.
    private mutating func pushUnsealed(_ block: Block, round: UInt64) {
        let commit = signed(.commit(height: block.number, round: round, block: block.hash))
        let certificate = CommitCertificate(
            height: block.number, round: round, block: commit.vote.block,
            seals: [Seal(validator: commit.validator, signature: commit.signature)])
        send(.blocks([CertifiedBlock(block: block, certificate: certificate)]), to: rangerNumbers)
    }

    // MARK: Behind the voter's back

    /// - Parameter validators: Who gets it; nil: all of them.
    mutating func propose(_ block: Block, round: UInt64, because reasons: Justification, to validators: [Address]?) {
        let vote = signed(.proposal(of: block, round: round, because: reasons))
        let proposal = Proposal(
            vote: vote, block: block, roundChanges: reasons.roundChanges, prepares: reasons.prepares)
        send(.proposal(proposal), to: councilNumbers(validators))
    }

    /// A prepare or a commit, whatever becomes of the height.
    ///
    /// - Parameter validators: Who gets it; nil: all of them, and the rangers.
    mutating func vote(_ vote: Vote, to validators: [Address]?) {
        send(.vote(signed(vote)), to: validators == nil ? node.peers.map(\.number) : councilNumbers(validators))
    }

    /// Asks for a round as one that has prepared nothing.
    ///
    /// - Parameter validators: Who gets it; nil: all of them, and the rangers.
    mutating func forget(height: Height, to round: UInt64, towards validators: [Address]?) {
        let change = RoundChange(vote: signed(.roundChange(height: height, to: round)), prepared: nil)
        send(.roundChange(change), to: councilNumbers(validators))
        if validators == nil { send(.vote(change.vote), to: rangerNumbers) }
        keepForSecond(change)
    }
}

extension Message {
    /// What a validator says of itself in this message; nil where it is about something else.
    package var signedVote: SignedVote? {
        switch self {
        case .proposal(let proposal): proposal.vote
        case .vote(let vote): vote
        case .roundChange(let change): change.vote
        default: nil
        }
    }

    /// The height that a message tells something new of.
    var heightTold: Height? { announcement?.height ?? signedVote?.vote.height }

    /// Whether `validator` speaks for itself, or tells that a block is sealed.
    func isBy(_ validator: Address) -> Bool { signedVote.map { $0.validator == validator } ?? true }
}
