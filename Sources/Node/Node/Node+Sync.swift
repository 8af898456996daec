import Chain
import Consensus
import Crypto
import FaultProofs
import Primitives
import Ranger
import Validation

extension Node {
    /// The newest sealed height this node has a certificate for.
    var followedHeight: Height {
        max(tail.height, ranger.followed?.block.lastHeight ?? 0)
    }

    /// A peer has spoken of a height above the head: ask it.
    mutating func behind(_ number: PeerNumber, of height: Height) {
        table.raiseHead(of: number, to: height)
        requestBlocks()
    }

    /// Asks the best peer for the next blocks, one request at a time.
    mutating func requestBlocks() {
        guard runState.isRunning, sync.request == nil, !sync.isFull, standstill?.1.cause != .fork else {
            return
        }
        let from = nextWanted
        let willing = peers(having: from).filter { !sync.avoids($0.number) }
        guard let peer = willing.first(where: { $0.isCouncil }) ?? willing.first else { return }
        let count = min(UInt64(Message.blocksMax), peer.head - from + 1)
        if count > 1 { note(.syncing(from: from, to: peer.head)) }
        sync.beginRequest(to: peer.number, from: from, at: now)
        send(.getBlocks(from: from, count: count), to: [peer.number])
    }

    /// Whether sealed blocks wait to be executed.
    public var isCatchingUp: Bool { sync.next != nil }

    /// Nil unless a sync has lasted for a while, and makes progress.
    package var syncTimePerBlock: Duration? { isFrozen ? nil : sync.pace.timePerBlock(at: now) }

    /// Whether this peer was asked for blocks, and has several to give.
    public func awaitsBlocks(from number: PeerNumber) -> Bool {
        guard let request = sync.request, request.peer == number else { return false }
        return table[number]?.head ?? 0 > request.from
    }

    private var nextWanted: Height {
        max(sync.wanted(after: tail.height), isFrozen ? followedHeight + 1 : 0)
    }

    private func peers(having height: Height) -> [Peer] {
        table.peers.filter { $0.head >= height && isOfOurEra($0) }
    }

    /// Gives up a request that nobody answers. Once all who have the next block have failed, all are asked again.
    mutating func reviseRequest() {
        sync.expireRequest(at: now)
        guard sync.request == nil else { return }
        sync.retryIfAllFailed(among: peers(having: nextWanted).map(\.number))
        requestBlocks()
    }

    /// Consensus has decided on a block that is not executed here.
    ///
    /// Often its body is here, in a proposal, in our own lock or in a round change. If not, a sealer may have it; but
    /// sealers that have not seen all the commits wait for us instead, so they are told.
    mutating func requestDecided(_ seals: Verified<CommitCertificate>, body: Block? = nil) {
        let certificate = seals.value
        let known = body ?? buffer.proposal(of: certificate.block)?.block ?? consensus.body(of: certificate.block)
        if let block = known, block.isWhole, let sealed = try? Verified(block, sealedBy: seals) {
            // It may wait there already.
            let isWanted = sync.wants(block.number, after: tail.height)
            if !isWanted || enqueue(sealed, from: nil) { _ = validateNextSealed() }
            return
        }
        // The members have decided without this node, and announce the block.
        guard !isOutsideCommittee else { return requestBlocks() }
        send(.sealed(certificate), to: table.councilNumbers)
        for peer in table.peers where certificate.signers.contains(peer.address) {
            table.raiseHead(of: peer.number, to: certificate.height)
        }
        requestBlocks()
    }

    mutating func receive(_ blocks: [CertifiedBlock], from number: PeerNumber) {
        compare(blocks, from: number)
        let isOffBranch: Bool = skipsRequestedBlock(blocks, from: number)
        if isOffBranch { searchForFork(through: tail.height, at: number) }
        sync.endRequest(answeredBy: number, isUseless: blocks.isEmpty || isOffBranch)
        // It may have lost the connection by now, for what it sent.
        guard table[number] != nil else { return requestBlocks() }
        if isFrozen { follow(blocks, from: number) } else { enqueue(blocks, from: number) }
        requestBlocks()
    }

    private mutating func enqueue(_ blocks: [CertifiedBlock], from number: PeerNumber) {
        for block in blocks {
            guard sync.wants(block.block.number, after: tail.height) else {
                if block.certificate.seals.count < ancestry.committee.quorum { sync.doubted = (block, number) }
                continue
            }
            do throws(CertificateError) {
                guard enqueue(try checked(block), from: number) else { return }
            } catch {
                sync.drop()
                return rejectUnsealed(block, error, from: number)
            }
        }
        checkDoubtedSeals()
        _ = validateNextSealed()
    }

    /// The council may differ at another height or on another branch, so this waits for a block with the same parent.
    mutating func checkDoubtedSeals() {
        guard let (block, sender) = sync.doubted, block.block.number <= tail.height else { return }
        sync.doubted = nil
        guard ranger.seals[block.block.number]?.header.parentHash == block.block.header.parentHash,
            let error = sealError(of: block)
        else { return }
        rejectUnsealed(block, error, from: sender)
    }

    /// Takes a sealed block for which no peer answers.
    mutating func take(_ block: CertifiedBlock) {
        let height = block.block.number
        guard runState.isRunning, !isFrozen, sync.wants(height, after: tail.height) else { return }
        do throws(CertificateError) {
            if enqueue(try checked(block), from: nil) { _ = validateNextSealed() }
        } catch {
            note(.blockRefused(height: height, why: "\(error)"))
        }
    }

    /// Returns false, with nothing left in the queue, where the block is of another branch than ours.
    private mutating func enqueue(_ sealed: Verified<CertifiedBlock>, from number: PeerNumber?) -> Bool {
        let header = sealed.value.block.header
        guard header.number != tail.height + 1 || header.parentHash == tail.hash else {
            sync.drop()
            if let number { strayed(sealed.value, from: number) }
            return false
        }
        sync.enqueue(sealed, after: tail.height)
        return true
    }

    private func checked(_ block: CertifiedBlock) throws(CertificateError) -> Verified<CertifiedBlock> {
        let header = block.block.header
        // A body that does not belong to its header accuses nobody but the one who sent it.
        guard block.block.isWhole else { throw .wrongBlock(expected: block.block.hash, found: .zero) }
        return try Verified(
            checking: block, committee: committee(at: header.number, parent: header.parentHash),
            chain: identity(at: header.number), scheme: scheme)
    }

    func sealError(of block: CertifiedBlock) -> CertificateError? {
        do throws(CertificateError) {
            _ = try checked(block)
            return nil
        } catch {
            return error
        }
    }

    /// Not a fault of the chain: whoever sent it is to blame (faults.md B18–B22).
    mutating func rejectUnsealed(_ block: CertifiedBlock, _ error: CertificateError, from number: PeerNumber) {
        guard case .wrongBlock = error else { return rejectSeals(of: block.block.number, error, from: number) }
        note(.blockRefused(height: block.block.number, why: "\(error)"))
        penalise(number, because: "block \(block.block.number) refused: \(error)")
    }

    mutating func rejectSeals(of height: Height, _ error: CertificateError, from number: PeerNumber) {
        if let peer = table[number] { note(.sealsRejected(height: height, from: peer.address, why: "\(error)")) }
        penalise(number, because: "sent block \(height) without valid seals: \(error)")
    }

    /// Executes the next sealed block, if there is one. Returns whether there was.
    mutating func validateNextSealed() -> Bool {
        guard !runState.isHalted, !sync.isValidating, !isFrozen, let sealed = sync.next else {
            return sync.isValidating
        }
        let next = sealed.value
        guard next.block.header.number == tail.height + 1 else {
            sync.drop()
            return false
        }
        let hash = next.block.hash
        if let validated = buffer.executedBlock(hash) {
            seal(validated, sealed.certificate)
            return true
        }
        sync.beginValidation()
        let bound = RoundBound.sealed(next.certificate.round)
        emit(
            .validate(
                ValidationRequest(
                    block: next.block, ancestry: ancestry, bound: bound, purpose: .sealed(next.certificate),
                    senders: senders(of: next.block),
                    upcoming: sync.queue.dropFirst().first?.value.block.transactions ?? [])))
        return true
    }

    mutating func sealedValidated(_ certificate: CommitCertificate, _ outcome: ValidationOutcome) {
        guard let sealed = sync.endValidation(of: certificate) else { return }
        switch outcome {
        case .valid(let validated):
            guard validated.block.header.parentHash == tail.hash else { return sync.drop() }
            seal(validated, sealed.certificate)
        case .invalid(let fault):
            sealedIsInvalid(sealed.value, fault)
        case .unreadable(let reason):
            halt(because: "the state cannot be read: \(reason)")
        case .stale:
            _ = validateNextSealed()
        }
    }

    /// A quorum has sealed a block that is wrong: this node goes no further, and proves why.
    private mutating func sealedIsInvalid(_ block: CertifiedBlock, _ fault: BlockFault) {
        let height = block.block.header.number
        let hash = block.block.hash
        investigations.record(.init(block.block, hash: hash, why: fault.description))
        note(.blockRefused(height: height, why: "sealed, but invalid: \(fault.description)"))
        archiveGenuine(block.certificate.votes)
        ranger.freeze(
            Standstill(
                cause: .invalidBlock, height: height, block: hash, rule: fault.rule.rawValue,
                guilty: block.certificate.signers))
        indict(block, of: hash, for: fault)
        stopIfFrozen()
    }

    /// Beyond a proven fault: headers and seals are followed, nothing is executed.
    private mutating func follow(_ blocks: [CertifiedBlock], from number: PeerNumber) {
        guard standstill?.1.cause == .invalidBlock else { return }
        for block in blocks where block.block.header.number == followedHeight + 1 {
            if let error = sealError(of: block) { return rejectUnsealed(block, error, from: number) }
            guard isNextToFollow(block) else {
                // Of another branch. Asked again at once, this peer would say the same again and again.
                sync.avoid(number)
                return
            }
            followOne(block)
        }
    }

    func isNextToFollow(_ block: CertifiedBlock) -> Bool {
        let header = block.block.header
        let parent: ChainHead = ranger.followed.map { ChainHead($0.block, certificate: $0.certificate) } ?? tail
        return header.number == followedHeight + 1 && header.parentHash == parent.hash
    }

    mutating func followOne(_ block: CertifiedBlock) {
        ranger.follow(block, at: now)
        archiveGenuine(block.certificate.votes)
        heedCouncil(after: ChainHead(block.block, certificate: block.certificate))
        emit(.follow(block))
        send(.sealed(block.certificate), to: table.rangerNumbers)
    }

    /// A peer asks for blocks.
    mutating func serve(from: Height, count: UInt64, to number: PeerNumber) {
        guard count > 0, count <= UInt64(Message.blocksMax) else {
            return penalise(number, because: "requested \(count.grouped) blocks, the maximum is \(Message.blocksMax)")
        }
        emit(.serveBlocks(from: from, count: count, to: number))
    }

    /// A validator that speaks of an old height gets the sealed block, once a height (consensus.md 19).
    mutating func help(_ number: PeerNumber, at height: Height) {
        guard let peer = table[number], peer.helpedAt != height, peer.head < tail.height else { return }
        table.update(number) { $0.helpedAt = height }
        if let certificate = tail.certificate { send(.sealed(certificate), to: [number]) }
    }

    /// Somebody says that a block is sealed. Where it is executed already, its seals are all that is missing.
    mutating func heard(_ certificate: CommitCertificate, from number: PeerNumber) {
        guard certificate.height > followedHeight else {
            table.raiseHead(of: number, to: certificate.height)
            _ = isRival(certificate, from: number)
            return
        }
        guard lacksOnlySeals(of: certificate.block, at: certificate.height),
            let validated = buffer.executedBlock(certificate.block)
        else {
            decide(by: certificate, from: number)
            return behind(number, of: certificate.height)
        }
        do {
            let seals = try Verified(
                checking: certificate, committee: ancestry.committee, chain: identity(at: certificate.height),
                scheme: scheme)
            table.raiseHead(of: number, to: certificate.height)
            seal(validated, seals)
        } catch {
            rejectSeals(of: certificate.height, error, from: number)
        }
    }
}
