import Chain
import Consensus
import Crypto
import Primitives
import Ranger

// The forensic archive: every genuine vote is kept, wherever it was found, and told to rangers once.
extension Node {
    /// A node that does not vote only archives the votes.
    mutating func observe(_ message: ConsensusMessage, from number: PeerNumber?) {
        let signed = message.signedVote
        guard ranger.archive.covers(signed.vote.height, head: followedHeight), hear([signed], from: number) else {
            return
        }
        archiveGenuine(message.carriedVotes)
    }

    /// Votes that a peer passes on. It has checked them itself, so one that does not hold costs the connection.
    ///
    /// - Returns: Whether all of them hold.
    @discardableResult
    mutating func hear(_ votes: [SignedVote], from number: PeerNumber?) -> Bool {
        for signed in votes where isUnheard(signed) {
            do {
                archive(try verifiedByCouncil(signed))
            } catch {
                if case .foreignValidator = error, excuses(signed) { continue }
                if let number { penalise(number, because: "sent an invalid vote: \(error)") }
                return false
            }
        }
        return true
    }

    /// Votes inside something else: the genuine ones count. What the others make of it is found where it is checked.
    mutating func archiveGenuine(_ votes: [SignedVote]) {
        for signed in votes where isUnheard(signed) {
            if let verified = try? verifiedByCouncil(signed) { archive(verified) }
        }
    }

    func isUnheard(_ signed: SignedVote) -> Bool {
        ranger.archive.covers(signed.vote.height, head: followedHeight) && !ranger.archive.contains(signed)
    }

    /// Checked against the whole council: which part of it is the committee depends on blocks yet to come.
    func verifiedByCouncil(_ signed: SignedVote) throws(VoteError) -> Verified<SignedVote> {
        try Verified(
            checking: signed, committee: council(at: signed.vote.height).whole, chain: identity(at: signed.vote.height),
            scheme: scheme)
    }

    /// Keeps a vote, and proves what it contradicts.
    ///
    /// - Parameter isOwn: What this node says itself it tells everybody anyway.
    mutating func archive(_ verified: Verified<SignedVote>, isOwn: Bool = false) {
        let addition = ranger.archive.add(verified, head: followedHeight)
        if addition.isKept {
            voteQueue.addArchived(verified.value, isOwn: isOwn)
            ranger.participation.add(verified.value, at: now)
            let height = verified.value.vote.height
            if verified.value.vote.kind == .proposal { noteProposal(by: verified.value.validator, at: height) }
            noteChange(at: height)
            if forks.hasFork(at: height) { forks.scheduleRevision(at: height) }
        }
        for proof in addition.proofs { verifyOwn(proof) }
    }

    /// Writes new votes to disk, some at a time: each time costs a sync. What they prove is written at once.
    mutating func storeVotes() {
        let votes = voteQueue.takeUnstored()
        if !votes.isEmpty { emit(.archive(votes)) }
    }

    /// Relays the votes that this event has archived to the rangers, and queues them for the disk.
    ///
    /// Two statements that contradict each other may have gone to different validators, and a ranger may know a part
    /// of the council only. What is in an archive already is not told again, so this ends.
    mutating func handOnVotes(except source: PeerNumber?) {
        if let height = forks.takeHeightToRevise() { reviseFork(at: height) }
        guard let (votes, told) = voteQueue.takeArchived() else { return }
        emit(.heard(votes))
        if voteQueue.addUnstored(isRanger ? votes : told) { storeVotes() }
        guard !told.isEmpty else { return }
        let rangers = table.rangerNumbers.filter { $0 != source }
        for start in stride(from: 0, to: told.count, by: Message.votesMax) {
            send(.votes(Array(told[start..<min(start + Message.votesMax, told.count)])), to: rangers)
        }
    }
}

extension ConsensusMessage {
    /// The votes that it brings along as reasons.
    var carriedVotes: [SignedVote] {
        switch self {
        case .proposal(let proposal): proposal.roundChanges + proposal.prepares
        case .vote: []
        case .roundChange(let change): change.prepared?.prepares ?? []
        }
    }
}
