import Chain
import Consensus
import FaultCatalog
import Incidents
import Node
import Primitives

// Two blocks for one height: the liars' part, and that of the honest whom they keep apart.
extension ByzantineNode {
    /// Takes up the order for a fork at the next height, as a liar or as one who is kept apart.
    mutating func stageFork() {
        guard let stage, let part = stage.parts.first(where: { $0.order.level == .fork }), let cast = part.cast
        else { return }
        // An injection that reached its initiator too late is repeated at a later height.
        if let fork, fork.height < stage.height { giveUpFork("the fork at height \(stage.height) has replaced it") }
        guard fork == nil else { return }
        let isLiar = cast.liars.contains(address)
        guard cast.liars.first == stage.committee.proposer(height: stage.height, round: part.order.round).address
        else {
            let why = "the selected node is not the proposer of round \(part.order.round)"
            return isLiar ? settle(part.order, .missed(why, .timing)) : ()
        }
        guard isLiar else { return keepApart(part.order, cast) }
        fork = StagedFork(order: part.order, cast: cast, committee: stage.committee)
    }

    private mutating func keepApart(_ order: Injection, _ cast: InjectionCast) {
        let isFirst = cast.firstHalf.contains(address)
        let (own, other) = isFirst ? (cast.firstHalf, cast.secondHalf) : (cast.secondHalf, cast.firstHalf)
        guard own.contains(address) else { return }
        parted = PartedHalf(
            height: order.height, lastRound: cast.lastRound(from: order.round), friends: own + cast.liars,
            strangers: other)
    }

    /// Ends a fork that is done, or that has come to nothing.
    mutating func reviewFork() {
        guard fork != nil || parted != nil else { return }
        let (head, consensus) = (node.tail.height, node.consensus)
        if let parted,
            head >= parted.height
                || (consensus.height == parted.height && consensus.round > parted.lastRound)
        {
            self.parted = nil
        }
        guard let fork else { return }
        let isSealed = head >= fork.height
        if isSealed { forgetFirst() }
        if isSealed { showSecond() }
        if isSealed, self.fork?.isComplete(for: address) == true {
            self.fork = nil
        } else if isSealed, fork.cast.isTooFew {
            giveUpFork("the block was sealed before it had voted for a second one")
        } else if isSealed, !fork.released.isEmpty, !fork.cast.secondHalf.contains(where: fork.isKeptApart) {
            giveUpFork("the second group of honest validators missed the second block")
        } else if head >= fork.height + StagedFork.patience {
            giveUpFork("the second group of honest validators sealed no block within \(StagedFork.patience) blocks")
        } else if !isSealed, consensus.height == fork.height,
            consensus.round > fork.cast.lastRound(from: fork.order.round)
        {
            giveUpFork("the first group of honest validators sealed no block in round \(fork.order.round)")
        }
    }

    /// Who has given the second half its votes has done its part, whatever came of it: rangers tell that.
    private mutating func giveUpFork(_ why: String) {
        guard let fork else { return }
        self.fork = nil
        // Denying a commit is provable without a second block, so that validator is not honest.
        // So is a commit before a quorum has prepared, which too few colluders must go back on.
        let hasMisbehaved: Bool = fork.hasForgotten || fork.cast.isTooFew && fork.hasCommittedFirst
        guard hasMisbehaved else { return settle(fork.order, .missed(why, .timing)) }
        settle(fork.order, .applied, at: (fork.height, fork.secondRound))
    }

    // MARK: The first block

    /// The proposal of the first block sets a fork off; those who are not kept apart have got it as usual.
    mutating func proposeTwin(of proposal: Proposal) {
        guard let fork, proposal.vote.vote.round == fork.order.round, proposal.vote.vote.height == fork.height else {
            return
        }
        self.fork?.first = proposal.vote.vote.block
        if !fork.isAcrossRounds { proposeSecond(proposal.block.twin, because: proposal.justification) }
    }

    /// A liar prepares the first block: it commits in the same breath, so that the first half seals at once.
    mutating func prepareFork(_ prepare: Vote) {
        guard let fork, prepare.height == fork.height, prepare.round == fork.order.round, !fork.hasCommittedFirst else {
            return
        }
        self.fork?.first = prepare.block
        self.fork?.hasCommittedFirst = true
        vote(.commit(height: fork.height, round: prepare.round, block: prepare.block), to: fork.cast.firstHalf)
        // On the same parent, which is the head for a moment only.
        if fork.isAcrossRounds, address == fork.secondProposer { build(.second) }
    }

    /// The first block is sealed: where the second is one of the next round, a liar forgets the first towards the second
    /// half. Any earlier, that half could be done before the first, and then there is no fork.
    private mutating func forgetFirst() {
        guard let fork, fork.isAcrossRounds, fork.hasCommittedFirst, !fork.hasForgotten else { return }
        self.fork?.hasForgotten = true
        forget(height: fork.height, to: fork.secondRound, towards: fork.othersInOnIt)
    }

    // MARK: The second block

    mutating func secondIsBuilt(_ block: Block) {
        guard let fork, fork.second == nil, block.number == fork.height else { return }
        self.fork?.second = block
        proposeAcrossRounds()
    }

    /// Counts a wish to leave the first block's round.
    mutating func keepForSecond(_ change: RoundChange) {
        guard let fork, fork.isAcrossRounds, change.vote.vote.height == fork.height,
            change.vote.vote.round == fork.secondRound, change.prepared == nil,
            !fork.roundChanges.contains(where: { $0.validator == change.vote.validator })
        else { return }
        self.fork?.roundChanges.append(change.vote)
        proposeAcrossRounds()
    }

    private mutating func proposeAcrossRounds() {
        guard let fork, fork.isAcrossRounds, address == fork.secondProposer, let second = fork.second,
            fork.roundChanges.count >= fork.committee.quorum
        else { return }
        proposeSecond(second, because: Justification(roundChanges: fork.roundChanges))
    }

    private mutating func proposeSecond(_ block: Block, because reasons: Justification) {
        guard let fork, !fork.hasProposedSecond else { return }
        self.fork?.hasProposedSecond = true
        self.fork?.second = block
        propose(block, round: fork.secondRound, because: reasons, to: fork.othersInOnIt)
        pledgeToSecond(block.hash, round: fork.secondRound)
    }

    /// Prepares and commits the second block at once, towards the second half.
    private mutating func pledgeToSecond(_ block: Hash32, round: UInt64) {
        guard let fork, !fork.hasPledged, block != fork.first else { return }
        self.fork?.hasPledged = true
        vote(.prepare(height: fork.height, round: round, block: block), to: fork.cast.secondHalf)
        let commit: Vote = .commit(height: fork.height, round: round, block: block)
        vote(commit, to: fork.cast.secondHalf.isEmpty ? [fork.secondProposer] : fork.cast.secondHalf)
        _ = collectSeal(signed(commit))
        let follows = fork.first ?? node.tail.hash
        remark(
            "forked at height \(fork.height): also voted for \(block.short) in round \(round); following \(follows.short)"
        )
        settle(fork.order, .applied, at: (fork.height, round))
    }

    /// Returns whether the vote is a commit for a second block that no honest validator is left to seal.
    private mutating func collectSeal(_ signed: SignedVote) -> Bool {
        guard let fork, fork.cast.secondHalf.isEmpty, let second = fork.second,
            signed.vote == .commit(height: fork.height, round: fork.secondRound, block: second.hash)
        else { return false }
        if !fork.secondSeals.contains(where: { $0.validator == signed.validator }) {
            self.fork?.secondSeals.append(Seal(validator: signed.validator, signature: signed.signature))
        }
        return true
    }

    private mutating func showSecond() {
        guard let fork, !fork.hasShownSecond, let second = fork.second, fork.secondSeals.count >= fork.committee.quorum
        else { return }
        self.fork?.hasShownSecond = true
        let certificate: CommitCertificate = .init(
            height: fork.height, round: fork.secondRound, block: second.hash,
            seals: fork.secondSeals.sorted { $0.validator < $1.validator })
        send(.blocks([CertifiedBlock(block: second, certificate: certificate)]), to: rangerNumbers)
    }

    // MARK: Between the halves

    /// Whether the node hears less than everything, now or from the next height on.
    var isSelective: Bool { fork != nil || parted != nil || isForkNear }

    private var isForkNear: Bool {
        orders.ahead.contains { $0.level == .fork && $0.height == node.tail.height + 2 }
    }

    /// Whether `message` is about a height that is to be forked, and whose roles are not known yet.
    func isTooEarly(_ message: Message) -> Bool {
        isForkNear && message.signedVote?.vote.height == node.tail.height + 2
    }

    /// Whether `message` is kept from the node: it comes from beyond a partition, or a liar has other use for it.
    mutating func isKeptFromNode(_ message: Message, from number: PeerNumber) -> Bool {
        if let announcement = message.announcement { return isNoNews(announcement, from: number) }
        // The votes for the second block are sent once, so a new connection never gets them.
        if case .hello = message, let fork, node.tail.height >= fork.height, let sender = peer(number),
            sender.hello == nil, fork.isKeptApart(sender.address)
        {
            release(sender.address)
        }
        guard let signed = message.signedVote else { return false }
        let vote = signed.vote
        if let parted {
            let isLater: Bool = vote.height == parted.height && vote.round > parted.lastRound
            return vote.height >= parted.height && !isLater && parted.strangers.contains(signed.validator)
        }
        guard let fork, vote.height >= fork.height else { return false }
        guard vote.height == fork.height else { return fork.isKeptApart(signed.validator) }
        guard isGenuine(signed, in: fork) else { return false }
        guard vote.round <= fork.cast.lastRound(from: fork.order.round) else {
            // The sender's partition has ended without a block.
            if node.tail.height >= fork.height, fork.isKeptApart(signed.validator) { release(signed.validator) }
            return false
        }
        if collectSeal(signed) {
            reviewFork()
            return true
        }
        switch message {
        case .roundChange(let change):
            if fork.isAcrossRounds, vote.round == fork.secondRound, fork.cast.liars.contains(signed.validator) {
                keepForSecond(change)
                return true
            }
            if fork.isKeptApart(signed.validator) { keepForSecond(change) }
        case .proposal where signed.validator == fork.secondProposer && vote.round == fork.secondRound:
            guard fork.isAcrossRounds || (fork.first != nil && fork.first != vote.block) else {
                self.fork?.first = vote.block
                return false
            }
            pledgeToSecond(vote.block, round: fork.secondRound)
            return true
        default: break
        }
        return fork.isKeptApart(signed.validator)
    }

    /// Stops hiding the first branch from a validator of the second half.
    private mutating func release(_ validator: Address) {
        fork?.released.append(validator)
        reviewFork()
    }

    private func isGenuine(_ signed: SignedVote, in fork: StagedFork) -> Bool {
        let context = VotingContext(height: fork.height, committee: fork.committee, chain: node.consensus.context.chain)
        return (try? context.verified(signed, as: signed.vote.kind, scheme: node.scheme)) != nil
    }

    /// Whether the news of a sealed block is none for this node: it comes from beyond a partition, rangers included, or
    /// tells a liar of the second block, which the second half was meant to seal.
    private mutating func isNoNews(_ news: BlockAnnouncement, from number: PeerNumber) -> Bool {
        guard let sender = peer(number)?.address else { return false }
        if let parted { return news.height >= parted.height && !parted.friends.contains(sender) }
        guard let fork, news.height >= fork.height else { return false }
        // The second branch has one block only, and a node that catches up announces only its last one.
        if fork.isKeptApart(sender), news.height > fork.height || news.block == fork.first {
            release(sender)
            return false
        }
        guard news.block != fork.first, !fork.released.contains(sender) else { return false }
        // Rangers may have heard of it sooner than of the first.
        guard fork.cast.secondHalf.contains(sender) else { return news.height == fork.height }
        if news.height == fork.height, !fork.sealedBy.contains(sender) {
            self.fork?.sealedBy.append(sender)
            reviewFork()
        }
        return true
    }

    /// Those among `numbers` who may hear `message`: what tells of the first branch is kept from the second half.
    func hearers(of message: Message, among numbers: [PeerNumber]) -> [PeerNumber] {
        guard fork != nil || parted != nil, let height = message.heightTold else { return numbers }
        return numbers.filter { number in
            guard let address = peer(number)?.address else { return true }
            if let parted, height >= parted.height { return !parted.strangers.contains(address) }
            if let fork, height >= fork.height { return !fork.isKeptApart(address) }
            return true
        }
    }
}
