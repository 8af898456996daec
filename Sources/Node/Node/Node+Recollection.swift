import Chain
import Consensus
public import Primitives
import Ranger

/// Why a validator does not vote.
public struct VotingSilence: Sendable, Hashable {
    /// The last height at which it keeps silent, if nobody helps it out before.
    public let through: Height
    /// The nodes that have not reported its votes yet, or whose blocks it lacks.
    public let waitsFor: [Address]
}

// A validator that has lost its log must not vote as if it had said nothing: others may hold its votes. So it asks them.
// It votes again once everybody in the council has told what it knows, or once the heights have passed that can hold
// lost votes. At the beginning of a chain a quorum is enough, for nobody has voted yet. Where the council may change,
// whoever has no seat asks as well: it may have had one, and may get one.
//
// A log that may be an earlier copy is treated in the same way, and its records are kept. If the answers show nothing that
// it lacks, the validator continues as after an ordinary restart.
extension Node {
    /// Heights that a peer may be ahead for its answer to count: votes further above our head are not kept.
    private static var recallReach: Height { 8 }
    /// Time for rangers to connect: where all members have lost their data, they alone remember.
    private static var recallPatience: Duration { .seconds(2) }
    /// Blocks that somebody has spoken of are waited for so long at most: it may be a lie.
    private static var fetchPatience: Duration { .seconds(30) }

    /// Why this validator keeps silent; nil where it votes.
    public var votingSilence: VotingSilence? {
        // A node that has fetched blocks is silent even before a peer's response shows that votes may be lost.
        guard let known = recollection,
            known.isNoted || takesPart && (tail.height > genesis.height || known.copy != nil)
        else { return nil }
        var awaited: [Address] = required(by: known).filter { !known.hasAnswer(from: $0) }
        let longer: Witnesses.LongestChain? = longerChain(in: known)
        if let longer, !awaited.contains(longer.holder) { awaited.append(longer.holder) }
        return VotingSilence(
            through: known.silentThrough ?? max(tail.height, known.head, longer?.height ?? 0) + 1, waitsFor: awaited)
    }

    /// Whether the silence may still end by itself, as it does after the start of a copied network.
    var isAwaitingFirstAnswers: Bool {
        takesPart && now < Self.recallPatience + Self.maintenancePeriod * 2 && votingSilence != nil
    }

    /// The nodes that must all answer. Only rangers can know the later blocks of a sole validator.
    private func required(by known: Recollection) -> [Address] {
        otherMembers.isEmpty && known.copy != nil ? known.witnesses.rangers : otherMembers
    }

    /// The chain in another node's database, until this node has caught up with it.
    private func longerChain(in known: Recollection) -> Witnesses.LongestChain? {
        guard let chain = known.witnesses.longestChain else { return nil }
        return (chain.era, chain.height) > (eras.latest?.era ?? 0, tail.height) ? chain : nil
    }

    /// A larger council does not require the rangers' answers, because they need not connect to every validator.
    private func hasWaitedForRangers(_ known: Recollection) -> Bool {
        now >= Self.recallPatience || hasHeardAllRangers(known)
    }

    private func hasHeardAllRangers(_ known: Recollection) -> Bool {
        let witnesses: Witnesses = known.witnesses
        // Without the launcher, an empty list may only mean that the node has no roster.
        let areKnown: Bool = witnesses.hasReadDisks || !witnesses.rangers.isEmpty
        return areKnown && witnesses.rangers.allSatisfy(known.hasAnswer)
    }

    private var otherMembers: [Address] { nextCouncil.members.map(\.address).filter { $0 != address } }
    private var nextCouncil: Council { councils.council(at: tail.height + 1) }

    /// Tells a validator what is known here of its votes of open heights: it may have lost them.
    mutating func remind(_ peer: Peer) {
        let open = ranger.archive.votes(at: tail.height + 1) + ranger.archive.votes(at: tail.height + 2)
        let votes = (open + voteQueue.early).filter { $0.validator == peer.address }.suffix(Message.votesMax)
        if !votes.isEmpty { send(.votes(Array(votes)), to: [peer.number]) }
    }

    /// A peer has answered our request for peers, and before that has reminded us.
    mutating func wasReminded(by number: PeerNumber) {
        guard recollection != nil, let peer = table[number], peer.head <= tail.height + Self.recallReach else { return }
        recollection?.addAnswer(from: peer.address, head: peer.head)
        recollect()
    }

    /// Asks again whoever has not answered yet.
    mutating func askForVotes() {
        guard let recollection else { return }
        let silent = table.peers.filter {
            ($0.isCouncil || !isRanger) && !recollection.hasAnswer(from: $0.address)
        }
        askForPeers(silent.map(\.number))
        recollect()
    }

    /// Votes again if that is safe by now.
    mutating func recollect() {
        guard let known = recollection else { return }
        guard !isRanger else { return recollectUnseated(known) }
        guard takesPart, consensus.height == tail.height + 1 else { return }
        let start: Height = genesis.height
        if recollection?.noteLoss(above: start) == true { note(.votesLost) }
        if let last = known.silentThrough, tail.height >= last { return speak(recalling: [], from: 0) }
        if let chain = longerChain(in: known) {
            let next: CertifiedBlock? = chain.lastBlocks.first { $0.block.number == tail.height + 1 }
            if let next, chain.era == eras.latest?.era ?? 0 { take(next) }
            return
        }
        guard tail.height >= known.head, hasWaitedForRangers(known), !sync.isFetching || now >= Self.fetchPatience
        else { return }
        archiveGenuine(known.witnesses.votes.filter { $0.vote.height > tail.height })
        let asked: [Address] = required(by: known)
        let told = asked.count(where: known.hasAnswer)
        let isBeginning = tail.header.number == 0 && known.silentThrough == nil && known.copy == nil
        if told == asked.count {
            speakWithMemory(known)
        } else if !otherMembers.isEmpty, told + 1 >= nextCouncil.whole.quorum, hasHeardCommittee(known) {
            if isBeginning { return speakWithMemory(known) }
            // Where no disk can answer for an absent validator, a copied network could not start without it otherwise.
            if known.copy != nil, !known.witnesses.hasReadDisks, seemsComplete(known) {
                return speak(recalling: [], from: 0)
            }
            // A block that nobody here has seen yet may have been sealed with our vote, and we may have voted above it.
            if known.silentThrough == nil { keepSilent(through: lastHeightWithVotes(known)) }
        }
    }

    /// The other validators may not have been sent the prepares and commits of the next height.
    private func hasHeardCommittee(_ known: Recollection) -> Bool {
        consensus.committee.members.count { $0.address == address || known.hasAnswer(from: $0.address) }
            >= consensus.committee.quorum
    }

    /// Stopped nodes report no head, so this node's own counts too.
    private func lastHeightWithVotes(_ known: Recollection) -> Height {
        max(known.head, known.witnesses.stopped.isEmpty ? 0 : tail.height) + 2
    }

    /// Whoever has no seat may get one: it learns meanwhile up to which height it may have voted, before it lost all.
    private mutating func recollectUnseated(_ known: Recollection) {
        guard let last = known.silentThrough else {
            let told = nextCouncil.members.count { known.hasAnswer(from: $0.address) }
            guard told >= nextCouncil.whole.quorum, longerChain(in: known) == nil else { return }
            return keepSilent(through: lastHeightWithVotes(known))
        }
        if tail.height >= last { speak(recalling: [], from: 0) }
    }

    /// Whoever restarts before the chain is there would learn a later height, since the others have gone on.
    private mutating func keepSilent(through height: Height) {
        recollection?.keepSilent(through: height)
        emit(.keepSilent(through: height))
    }

    /// This validator's votes at the open heights, as far as anybody has reported them.
    private var reportedVotes: [Vote] {
        (ranger.archive.votes(at: tail.height + 1) + ranger.archive.votes(at: tail.height + 2))
            .filter { $0.validator == address }.map(\.vote)
    }

    /// Whether neither the chain nor any report shows a vote that the log lacks.
    private func seemsComplete(_ known: Recollection) -> Bool {
        let hasReachedHead: Bool = known.copy.map { tail.height <= $0.height } ?? (tail.header.number == 0)
        return hasReachedHead && reportedVotes.allSatisfy(known.logged.contains)
            && !ranger.archive.votes(at: tail.height + 1).contains { followsLostProposal($0.vote, known) }
    }

    private mutating func speakWithMemory(_ known: Recollection) {
        // A sole validator would seal an empty block at once in the round that it skips to.
        let isAloneAndUnheard: Bool =
            otherMembers.isEmpty && reportedVotes.isEmpty && (known.copy != nil || hasHeardAllRangers(known))
        if seemsComplete(known) || isAloneAndUnheard { return speak(recalling: [], from: 0) }
        let heard = ranger.archive.votes(at: tail.height + 1)
        let own: [Vote] = reportedVotes
        let missing: [Vote] = own.filter { !known.logged.contains($0) }.sorted { $0.round < $1.round }
        // One liar cannot lure us into a round where nobody else is.
        let reached = nextCouncil.members
            .map { member in heard.filter { $0.validator == member.address }.map(\.vote.round).max() ?? 0 }
            .sorted(by: >)
        let last = max(
            own.map(\.round).max() ?? 0, reached[min(nextCouncil.whole.faultTolerance, reached.count - 1)])
        speak(recalling: missing, from: min(last + 1, QBFT.roundMax))
    }

    /// Whether a vote is for a block that this validator must have proposed, although its log has no such proposal. A node
    /// that has crashed repeats its own votes, but may have forgotten the proposal.
    private func followsLostProposal(_ vote: Vote, _ known: Recollection) -> Bool {
        vote.kind == .prepare && consensus.committee.proposer(height: vote.height, round: vote.round).address == address
            && !known.logged.contains { $0.kind == .proposal && $0.height == vote.height && $0.round == vote.round }
    }

    private mutating func speak(recalling votes: [Vote], from round: UInt64) {
        if recollection?.isNoted == true || recollection?.copy != nil && !isRanger {
            note(.votesAgain(height: tail.height + 1, recalled: votes.count))
        }
        recollection = nil
        emit(.restoreVotes(votes.map { .vote($0) }))
        perform(consensus.endSilence(recalling: votes, from: round))
    }
}
