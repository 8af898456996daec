import Chain
import Consensus
import Crypto
package import Primitives
import Ranger

extension Node {
    static var maintenancePeriod: Duration { .milliseconds(500) }

    mutating func peerUp(_ number: PeerNumber, key: NodePublicKey, isInbound: Bool) {
        let address = key.address
        if table.isBanned(address, at: now) {
            emit(.disconnect(number, because: "temporarily banned after a penalty"))
            return
        }
        let isCouncil = councils.council(at: followedHeight + 1).member(address) != nil
        var peer = Peer(
            number: number, key: key, address: address, isCouncil: isCouncil, isInbound: isInbound, era: genesis.hash)
        peer.since = now
        table.add(peer)
        for message in greeting(isFirst: true) { send(message, to: [number]) }
        sendTokenProof(to: peer)
        askForPeers([number])
        // Whoever comes late still has to hear what was said in this round.
        if isCouncil, !isRanger { repeatRound(to: number) }
    }

    /// Asks for other nodes: a question that everybody answers at once.
    mutating func askForPeers(_ numbers: [PeerNumber]) {
        for number in numbers { table.countQuestion(to: number, at: now, timeout: Self.maintenancePeriod) }
        send(.getPeers, to: numbers)
    }

    /// The peers that have not answered the latest survey.
    package var silentPeers: [Address] { table.peers.filter { $0.questionsOpen > 0 }.map(\.address) }

    /// Remembers who is at `endpoint`. Else the node would connect there again and again beside the connection it has,
    /// and the peer would take it for two processes with one key.
    mutating func reached(_ endpoint: String, _ number: PeerNumber) {
        if let peer = table[number] { table.learn(endpoint, key: peer.address) }
    }

    mutating func notReached(_ endpoint: String) {
        let council = councils.council(at: tail.height + 1)
        table.failed(endpoint, at: now) { council.member($0) != nil }
    }

    mutating func peerDown(_ number: PeerNumber) {
        guard let peer = table.remove(number) else { return }
        note(.peerDown(name: peer.name))
        sync.cancelRequest(to: number)
        forks.cancelSearch(at: number)
        peerLeftIndictment(number)
        requestBlocks()
        expireSidecarRequests()
        advanceSidecars()
    }

    /// Decodes and routes one frame. What cannot be decoded costs its sender the connection.
    mutating func receive(_ frame: Bytes, from number: PeerNumber) {
        guard table[number] != nil else { return }
        do {
            receive(try Message(decoding: frame), from: number)
        } catch {
            penalise(number, because: "\(error)")
        }
    }

    /// The first message on a connection is a hello.
    mutating func receive(_ message: Message, from number: PeerNumber) {
        guard let peer = table[number] else { return }
        if peer.hello == nil, case .hello = message {
        } else if peer.hello == nil {
            return penalise(number, because: "sent a message before its hello")
        }
        if isHeard(message, from: peer) { route(message, from: peer) } else { collectEvidence(in: message, from: peer) }
    }

    private mutating func route(_ message: Message, from peer: Peer) {
        let number = peer.number
        guard permits(message, from: number) else { return refuse(message, of: peer) }
        if peer.isCouncil, let height = message.announcement?.height {
            ranger.participation.addAnnouncement(of: height, by: peer.address)
        }
        switch message {
        case .hello(let hello):
            if peer.hello == nil { requireToken(of: peer) }
            greet(hello, from: peer)
        case .tokenRequired: table.update(number) { $0.requiresToken = true }
        case .tokenProof(let proof): receive(tokenProof: proof, from: peer)
        case .transactions(let envelopes): receive(transactions: envelopes, from: number)
        case .proposal(let proposal): fromCouncil(.proposal(proposal), peer)
        case .vote(let vote): fromCouncil(.vote(vote), peer)
        case .roundChange(let change): fromCouncil(.roundChange(change), peer)
        case .sealed(let certificate): heard(certificate, from: number)
        case .announced(let announcement): heard(announcement, from: number)
        case .getCertificate(let height): serveCertificate(at: height, to: number)
        case .getBlocks(let from, let count): serve(from: from, count: count, to: number)
        case .blocks(let blocks): receive(blocks, from: number)
        case .getHeaders(let heights): readHeaders(at: heights, for: number)
        case .headers(let headers): receive(headers, from: number)
        case .fault(let proof): receive(proof, from: number)
        case .getPeers:
            // In this order: whoever has the answer has been reminded before, and knows this node's head.
            announceIfOwed(to: number)
            remind(peer)
            // The peer may be about to choose a nonce for an account that has just sent through this node.
            if sharesPoolWithRangers, mempool.hasGossip, isOfOurEra(peer), !runState.isRollingBack { flushGossip() }
            send(.peers(endpointsToShare(except: peer)), to: [number])
        case .peers(let endpoints):
            countAnswer(from: number)
            for endpoint in endpoints where endpoint != settings.listen { table.learn(endpoint) }
            if isOfOurEra(peer) { wasReminded(by: number) }
        case .votes(let votes): hear(votes, from: number)
        case .getAccessList(_, let block): serve(accessListOf: block, to: number)
        case .accessList(let block, let list): receive(accessListOf: block, list, from: number)
        case .admission(let message): receive(message, from: peer)
        case .replay(let message): receive(message, from: peer)
        case .decisions(let decisions, let areAll): heard(decisions, areAll: areAll, from: number)
        case .getDecisions: tellDecisions(to: peer)
        case .evidence(let evidence): receive(evidence, from: peer)
        case .sidecars(let message): receive(message, from: peer)
        case .overrides(let batch): receive(batch, from: number)
        case .overridesReceived(let serial, let height): confirmed(overridesThrough: serial, height: height, by: number)
        case .overridesRefused(let ids): refused(ids, by: peer)
        case .position, .snapshotHold, .injectionRetry: break
        }
    }

    /// Votes and proposals come over council links only (architecture.md D12).
    private mutating func fromCouncil(_ message: ConsensusMessage, _ peer: Peer) {
        guard maySpeak(peer, of: message.signedVote.vote.height) else {
            return penalise(peer.number, because: "consensus message from outside the council")
        }
        receive(message, from: peer.number)
    }

    private mutating func greet(_ hello: Hello, from peer: Peer) {
        let isNew = peer.hello == nil
        table.update(peer.number) {
            $0.hello = hello
            $0.head = max($0.head, hello.head)
        }
        if isNew { note(.peerUp(name: hello.name, address: peer.address)) }
        // Only the greeting shows whether the peer is on another branch, which must not get this one's cheat codes.
        if isNew || !peer.hasGreetedInItsEra && isOfOurEra(peer) { tellLocals(to: peer) }
        offerEvidence(to: [peer.number])
        if !hello.listen.isEmpty { table.learn(hello.listen, key: peer.address) }
        // Neither side may ever seal another block.
        if hasOtherBranch(peer.number), !forks.explains(hello.headHash, at: hello.head) {
            searchForFork(through: hello.head, at: peer.number)
        }
        requestBlocks()
    }

    /// Whether the peer has greeted with another block than this node has at that height.
    func hasOtherBranch(_ number: PeerNumber) -> Bool {
        guard let peer = table[number], let hello = peer.hello, peer.hasGreetedInItsEra, isOfOurEra(peer) else {
            return false
        }
        return recentHash(at: hello.head).map { $0 != hello.headHash } ?? false
    }

    /// A connection was turned away because its key is connected already, or is our own.
    mutating func keyClashed(_ key: NodePublicKey, at endpoint: String) {
        let other = key.address
        if other == address { return noteClash(of: address, settings.listen, endpoint) }
        // Two nodes that dial each other at once turn one of the two connections away: nothing is wrong with that.
        // While a large network starts, the handshake of the second one can wait behind hundreds of others.
        let settlingTime: Duration = KeyBook.settlingTime * (table.known.count >= NetworkSize.smallMax ? 10 : 1)
        guard let peer = table.peers.first(where: { $0.address == other }), let hello = peer.hello,
            now - peer.since >= settlingTime
        else { return }
        noteClash(of: other, hello.listen.isEmpty ? peer.name : hello.listen, endpoint)
    }

    private mutating func noteClash(of other: Address, _ first: String, _ second: String) {
        guard table.countClash(of: other, first, second, at: now) else { return }
        note(.keyClash(address: other, first: first, second: second))
    }

    private func endpointsToShare(except peer: Peer) -> [String] {
        let listening = table.peers.compactMap { $0.number == peer.number ? nil : $0.hello?.listen }
        return Array(listening.filter { !$0.isEmpty }.prefix(Message.peersMax))
    }

    /// Ends the connection and keeps away from a ranger's key; council links are too few to be given up.
    mutating func penalise(_ number: PeerNumber, because reason: String) {
        guard let peer = table.remove(number) else { return }
        note(.peerPenalised(address: peer.address, why: reason))
        if !peer.isCouncil { table.ban(peer.address, at: now) }
        sync.cancelRequest(to: number)
        forks.cancelSearch(at: number)
        emit(.disconnect(number, because: reason))
        peerLeftIndictment(number)
    }

    mutating func openMissingLinks() {
        for endpoint in table.due(
            own: settings.listen, ownKey: address, council: councils.council(at: tail.height + 1), at: now)
        {
            emit(.connect(endpoint: endpoint))
        }
    }

    /// Opens connections that are missing and gives up requests that nobody answers.
    mutating func maintain() {
        emit(.setTimer(.maintenance, after: Self.maintenancePeriod))
        openMissingLinks()
        remindOfEra()
        reviseRequest()
        announceIfOverdue()
        maintainForks()
        if !runState.isRollingBack { storeVotes() }
        storeRecords()
        offerEvidence(to: table.numbers)
        examineSuspects()
        accuseFurtherSealers()
        askForVotes()
        maintainOverrides()
        maintainReplay()
        maintainPool()
        maintainSidecars()
    }
}

extension Peer {
    /// A new era resets the peer's head, and its greeting follows.
    var hasGreetedInItsEra: Bool { hello.map { head >= $0.head } ?? false }
}
