import Chain
import FaultProofs
import Primitives
import Ranger

// A fork can be deeper than the headers and the votes that a node has in memory, so these searches read the disk.
extension Node {
    /// Looks for the height at which a peer's branch has left this node's.
    mutating func searchForFork(through height: Height, at number: PeerNumber) {
        guard height > genesis.height, forks.maySearch(at: number) else { return }
        request(ForkSearch(peer: number, goal: .origin(common: genesis.height, differing: height)))
    }

    /// Two seals of different rounds convict nobody without further votes, which nodes keep only for a while.
    mutating func searchForSigners(of fork: ChainFork, at number: PeerNumber) {
        let committee: Committee = committee(at: fork.height, parent: fork.own.header.parentHash)
        let needed: Int = 2 * committee.quorum - committee.count
        let last: Height = min(followedHeight, fork.height + ForkSearch.signerHeightsMax)
        guard fork.own.certificate.round != fork.other.certificate.round, standstill?.1.guilty.count ?? 0 < needed,
            last > fork.height, forks.maySearch(at: number), forks.beginAsking(number, about: fork.height)
        else { return }
        request(
            ForkSearch(peer: number, goal: .signers(fork: fork.height, heights: fork.height + 1...last, needed: needed))
        )
    }

    /// Repeats lost requests, and asks further peers while a fork has convicted too few validators.
    mutating func maintainForks() {
        for search in forks.takeExpiredSearches(at: now) where search.attempts < ForkSearch.attemptsMax {
            request(search)
        }
        for height in forks.heights {
            reviseFork(at: height)
            for peer in table.peers where peer.head > height && isOfOurEra(peer) {
                for fork in forks.all(at: height) { searchForSigners(of: fork, at: peer.number) }
            }
        }
    }

    private mutating func request(_ search: ForkSearch) {
        var search: ForkSearch = search
        (search.deadline, search.attempts) = (now + SyncState.patience, search.attempts + 1)
        forks.keep(search)
        send(.getHeaders(search.heights), to: [search.peer])
    }

    mutating func readHeaders(at heights: [Height], for number: PeerNumber, comparing rivals: [CertifiedHeader]? = nil)
    {
        emit(.readHeaders(HeaderQuery(heights: heights, peer: number, era: eras.identity.genesis, rivals: rivals)))
    }

    mutating func receive(_ headers: [CertifiedHeader], from number: PeerNumber) {
        if let search = forks.search(at: number) { readHeaders(at: search.heights, for: number, comparing: headers) }
    }

    mutating func headersRead(_ query: HeaderQuery, _ stored: [CertifiedHeader?]) {
        guard query.era == eras.identity.genesis, table[query.peer] != nil else { return }
        // The blocks that a halted node only follows are not in its chain on disk.
        let own: [CertifiedHeader] = zip(query.heights, stored).map { $1 ?? ranger.seals[$0]?.certified }
            .prefix { $0 != nil }.compactMap(\.self)
        guard let rivals = query.rivals else { return send(.headers(own), to: [query.peer]) }
        guard var search = forks.search(at: query.peer), search.heights == query.heights else { return }
        forks.cancelSearch(at: query.peer)
        search.attempts = 0
        let pairs: [ForkSearch.Pair] = zip(query.heights, zip(own, rivals)).map {
            ($0, SealedHeader($1.0), SealedHeader($1.1))
        }
        switch search.goal {
        case .origin(let common, _): narrow(search, above: common, by: pairs)
        case .signers(let fork, let heights, let needed):
            for pair in pairs where search.signedBoth.count < needed {
                search.signedBoth = (search.signedBoth + convictSigners(of: pair)).distinct
            }
            if search.signedBoth.count >= needed { return reviseFork(at: fork, isLastChance: true) }
            guard pairs.count == query.heights.count, let last = pairs.last, last.own.hash != last.other.hash,
                last.height < heights.upperBound
            else { return }
            search.goal = .signers(fork: fork, heights: last.height + 1...heights.upperBound, needed: needed)
            request(search)
        }
    }

    /// Only the last step checks seals, because the other branch may have another council further up.
    private mutating func narrow(_ search: ForkSearch, above lowest: Height, by pairs: [ForkSearch.Pair]) {
        guard let index = pairs.firstIndex(where: { $0.own.hash != $0.other.hash }) else { return }
        let (height, own, other): ForkSearch.Pair = pairs[index]
        guard (own.height, own.header.parentHash) == (other.height, other.header.parentHash) else {
            let common: Height = index == 0 ? lowest : pairs[index - 1].height
            if height - common > 1 {
                request(ForkSearch(peer: search.peer, goal: .origin(common: common, differing: height)))
            }
            return
        }
        guard !forks.explains(other.hash, at: other.height) else { return }
        do throws(CertificateError) {
            try other.certified.verifySeals(
                committee: committee(at: own.height, parent: own.header.parentHash), chain: identity(at: own.height),
                scheme: scheme)
        } catch {
            return rejectSeals(of: own.height, error, from: search.peer)
        }
        found(own, beside: other, from: search.peer)
    }

    /// Proves a double commit against each validator that has sealed both blocks in one round.
    private mutating func convictSigners(of pair: ForkSearch.Pair) -> [Address] {
        let own: [SignedVote] = pair.own.certificate.votes
        return pair.other.certificate.votes.compactMap { seal in
            guard
                let proof = own.first(where: { $0.validator == seal.validator }).flatMap({
                    proveContradiction($0, seal)
                }),
                (try? verifiedByCouncil(seal)) != nil
            else { return nil }
            verifyOwn(proof)
            return seal.validator
        }
    }
}
