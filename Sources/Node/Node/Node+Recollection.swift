import Chain
import Consensus
public import Primitives
import Ranger

/// Why a validator does not vote.
public struct VotingSilence: Sendable, Hashable {
    /// The last height at which it keeps silent, if nobody helps it out before.
    public let through: Height
    /// Members of the council that have not told yet what they know of its votes.
    public let waitsFor: [Address]
}

// A validator that has lost its log must not vote as if it had said nothing: others may hold its votes. So it asks them.
// It votes again once everybody in the council has told what it knows, or once the heights have passed that can hold
// lost votes. At the beginning of a chain a quorum is enough, for nobody has voted yet. Where the council may change,
// whoever has no seat asks as well: it may have had one, and may get one.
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
        guard let recollection, recollection.isNoted || takesPart && tail.height > genesis.height else { return nil }
        return VotingSilence(
            through: recollection.silentThrough ?? max(tail.height, recollection.head) + 1,
            waitsFor: otherMembers.filter { !recollection.hasAnswer(from: $0) })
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
        let silent = table.peers.filter { $0.isCouncil && !recollection.hasAnswer(from: $0.address) }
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
        guard tail.height >= known.head, now >= Self.recallPatience, !sync.isFetching || now >= Self.fetchPatience
        else { return }
        let told = otherMembers.count(where: known.hasAnswer)
        let isBeginning = tail.header.number == 0 && known.silentThrough == nil
        if told == otherMembers.count {
            speakWithMemory()
        } else if told + 1 >= nextCouncil.whole.quorum {
            if isBeginning { return speakWithMemory() }
            // A block that nobody here has seen yet may have been sealed with our vote, and we may have voted above it.
            if known.silentThrough == nil { keepSilent(through: known.head + 2) }
        }
    }

    /// Whoever has no seat may get one: it learns meanwhile up to which height it may have voted, before it lost all.
    private mutating func recollectUnseated(_ known: Recollection) {
        guard let last = known.silentThrough else {
            let told = nextCouncil.members.count { known.hasAnswer(from: $0.address) }
            if told >= nextCouncil.whole.quorum { keepSilent(through: known.head + 2) }
            return
        }
        if tail.height >= last { speak(recalling: [], from: 0) }
    }

    /// Whoever restarts before the chain is there would learn a later height, since the others have gone on.
    private mutating func keepSilent(through height: Height) {
        recollection?.keepSilent(through: height)
        emit(.keepSilent(through: height))
    }

    private mutating func speakWithMemory() {
        let heard = ranger.archive.votes(at: tail.height + 1)
        let own = (heard + ranger.archive.votes(at: tail.height + 2)).filter { $0.validator == address }
        if tail.header.number == 0, own.isEmpty { return speak(recalling: [], from: 0) }
        // One liar cannot lure us into a round where nobody else is.
        let reached = nextCouncil.members
            .map { member in heard.filter { $0.validator == member.address }.map(\.vote.round).max() ?? 0 }
            .sorted(by: >)
        let last = max(
            own.map(\.vote.round).max() ?? 0, reached[min(nextCouncil.whole.faultTolerance, reached.count - 1)])
        speak(recalling: own.map(\.vote), from: min(last + 1, QBFT.roundMax))
    }

    private mutating func speak(recalling votes: [Vote], from round: UInt64) {
        if recollection?.isNoted == true { note(.votesAgain(height: tail.height + 1, recalled: votes.count)) }
        recollection = nil
        emit(.restoreVotes(votes.map { .vote($0) }))
        perform(consensus.endSilence(recalling: votes, from: round))
    }
}
