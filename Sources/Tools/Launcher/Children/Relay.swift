internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import FaultProofs
public import Primitives
internal import SystemContracts

/// Carries what a chain and the one below it have to tell each other: the child's commitments, and letters both ways.
///
/// All that it knows it reads from the two chains. So it may be killed at any time, and several may run at once: whoever
/// comes second finds the work done.
public struct Relay: Sendable {
    public let parent: ChainEnd
    let child: ChainEnd
    /// The parent and those above it, from the top down.
    private let line: [ChainEnd]
    /// What the child's genesis knows of the chain at the top.
    private let terms: ParentTerms
    private let top: ChainIdentity
    /// Blocks of the child from one commitment to the next, where nothing else calls for one.
    let period: Height
    let gap: BlockGap

    /// What the letters of one call may take together, which is less than a transaction may have.
    private static let gasMax: Gas = 15_000_000

    /// - Throws: Where no node answers of one of the chains above.
    public init(parent: ChainEnd, child: ChainEnd, period: Height, gap: BlockGap = BlockGap())
        async throws(TestnetError)
    {
        (self.parent, self.child, self.period, self.gap) = (parent, child, period, gap)
        line = try await parent.lineage()
        top = try await line[0].genesis().identity
        guard let terms = try await child.genesis().rules.parent, terms.parentID == parent.id else {
            let isSwapped = try await parent.genesis().rules.parent?.parentID == child.id
            throw .operation(
                "chain \(child.id) is not a child chain of chain \(parent.id)",
                reason: isSwapped
                    ? "parent and child are swapped" : "its genesis names a different parent chain, or none")
        }
        self.terms = terms
    }

    /// Up to which block each chain above is final, from the top down: one that is below another can be sent back.
    private func finalHeights() async throws(TestnetError) -> [Height] {
        var heights = [try await line[0].head()]
        for (upper, lower) in zip(line, line.dropFirst()) {
            let answer = try await upper.ask(
                SystemAddress.chainRegistry, RegistryCall.finalized(lower.id), at: heights[heights.count - 1])
            heights.append(RegistryCall.height(in: answer) ?? 0)
        }
        return heights
    }

    /// Up to which block the parent is final.
    public func finalHeight() async throws(TestnetError) -> Height {
        try await finalHeights().last ?? 0
    }

    /// The first chain above the child that is frozen: whatever happens on it, or below it, counts for nothing.
    public func frozenAncestor() async throws(TestnetError) -> UInt64? { try await ChainEnd.firstFrozen(in: line) }

    /// Does what is to be done now.
    ///
    /// - Returns: A line for each thing.
    public func step() async throws(TestnetError) -> [String] {
        // Each chain takes its transactions on its own, and those of one account stand one behind the other.
        try await together([parent.id, child.id]) { (chain) throws(TestnetError) in
            chain == child.id
                ? [try await follow(), try await bringDown()]
                : [try await refute(), try await seeToBlocks(), try await commit(), try await bringUp()]
        }.joined().compactMap(\.self)
    }

    /// Has the parent judge what made the child's honest nodes stop.
    private func refute() async throws(TestnetError) -> String? {
        guard let finder = parent.key?.address, let proof = try await child.proofOfStandstill(),
            let standing = try await parent.standing(of: child.id), !standing.isFrozen
        else { return nil }
        let genesis = try await child.genesis()
        let cast = proof.continuation?.identity(of: genesis.identity).genesis ?? genesis.hash
        // The parent has judged it: now the child's nodes have to follow.
        guard cast == standing.identity else { return nil }
        guard try await parent.finalHeight(of: child.id) < proof.height else {
            throw .operation(
                "invalid block \(proof.height) is finalized and can no longer be refuted",
                reason:
                    "the fault proof did not reach the parent chain within the challenge period. Recreate this chain")
        }
        let announced = try await parent.results([
            RPCRequest(
                "eth_getStorageAt", .string(SystemAddress.chainRegistry.hex),
                .string(RegistryCall.slot(ofAnnounced: proof, by: finder).quantity), "latest")
        ])[0]
        if announced.number.isZero {
            try await parent.send(RegistryCall.announce(proof, by: finder), to: SystemAddress.chainRegistry)
        }
        // The registry judges the council that a commitment has named: it must hear of each change before the fault.
        let council = try await child.council(at: proof.height)
        while case let last = try await parent.committedHeight(of: child.id), last + 1 < proof.height,
            try await child.council(at: last + 1).hash != council.hash
        {
            _ = try await commit(after: last, through: proof.height - 1)
        }
        try await parent.send(RegistryCall.refute(genesis, proof, judging: council), to: SystemAddress.chainRegistry)
        return "chain \(child.id) sealed invalid block \(proof.height): the parent chain is rolling it back"
    }

    private func commit() async throws(TestnetError) -> String? {
        let (last, head) = (try await parent.committedHeight(of: child.id), try await child.head())
        guard head > last else { return nil }
        // Also letters to those below it: they are brought once the block counts that has them.
        if head < last + period, try await !child.hasSent(in: last + 1...head) { return nil }
        return try await commit(after: last, through: head)
    }

    private func commit(after last: Height, through head: Height) async throws(TestnetError) -> String {
        let height = try await child.lastSealed(bySameCouncilAs: last + 1, through: head)
        let council = try await child.council(at: height)
        try await parent.send(
            RegistryCall.commit(try await child.block(at: height), of: child.id, sealedBy: council),
            to: SystemAddress.chainRegistry)
        return "submitted a checkpoint for block \(height) of chain \(child.id)"
    }

    /// Shows the child who seals at the top by now: it takes no letters under seals of others.
    private func follow() async throws(TestnetError) -> String? {
        let top = line[0]
        let sealers = try await top.sealers(of: self.top)
        guard sealers.identity == terms.identity else {
            throw .operation(
                "messages from chain \(parent.id) can no longer be delivered",
                reason:
                    "chain \(top.id) was rolled back, so this chain may have received messages from discarded blocks. "
                    + "Recreate this chain")
        }
        let slots = MailboxCall.councilSlots
        let known = try await child.storage(
            of: SystemAddress.mailbox, [slots.council, slots.height], at: child.head())
        let council = known[0].isZero ? terms.council : known[0].hash
        guard sealers.council != council else { return nil }
        let head = try await top.head()
        let height = try await top.lastSealed(bySameCouncilAs: (known[1].asUInt64 ?? 0) + 1, through: head)
        let sealing = try await top.council(at: height)
        guard sealing.hash == council else {
            throw .operation(
                "chain \(child.id) cannot verify the council of chain \(top.id)",
                reason: "block \(height) was sealed by a council that it does not know")
        }
        try await child.send(
            MailboxCall.follow(try await top.block(at: height), sealedBy: sealing), to: SystemAddress.mailbox)
        return "updated chain \(child.id) with the council of chain \(top.id) after block \(height)"
    }

    private func bringDown() async throws(TestnetError) -> String? {
        let heights = try await finalHeights()
        let height = heights[heights.count - 1]
        let (sent, received) = (
            try await parent.letters(to: child.id, at: height).sent, try await child.letters(to: parent.id).received
        )
        guard sent > received else { return nil }
        let letters = try await parent.letters(
            to: child.id, from: received + 1, countMax: MailboxCall.lettersMax, through: height)
        let top = try await line[0].block(at: heights[0])
        let header = CertifiedHeader(header: top.block.header, certificate: top.certificate)
        let council = try await line[0].council(at: heights[0]).rlp
        guard line.count > 1 else {
            return try await bring(letters, after: received, from: parent, at: height, to: child, header.rlp, council)
        }
        var (below, witness): ([Header], [Bytes]) = ([], [])
        for (index, lower) in line.enumerated().dropFirst() {
            let block = try await lower.block(at: heights[index]).block.header
            below.append(block)
            witness += try await line[index - 1].witness(
                that: block.hash, of: lower.id, isFinalAt: heights[index - 1])
        }
        return try await bring(
            letters, after: received, from: parent, at: height, to: child,
            HeaderLine(top: header, below: below).rlp, council, witness)
    }

    private func bringUp() async throws(TestnetError) -> String? {
        // The letters will stand in the next block.
        let final = try await parent.finalHeight(of: child.id, inNextBlock: true)
        guard final > 0 else { return nil }
        let (sent, received) = (
            try await child.letters(to: parent.id, at: final).sent, try await parent.letters(to: child.id).received
        )
        guard sent > received else { return nil }
        let letters = try await child.letters(
            to: parent.id, from: received + 1, countMax: MailboxCall.lettersMax, through: final)
        let header = try await child.block(at: final).block.header
        return try await bring(letters, after: received, from: child, at: final, to: parent, header.rlp, [])
    }

    private func bring(
        _ letters: [Letter], after received: UInt64, from source: ChainEnd, at height: Height, to target: ChainEnd,
        _ header: Bytes, _ council: Bytes, _ witness: [Bytes] = []
    ) async throws(TestnetError) -> String? {
        var gas: Gas = 0
        let letters = letters.prefix { letter in
            gas += letter.deliveryGas
            return gas <= Self.gasMax
        }
        guard !letters.isEmpty else { return nil }
        let last = received + UInt64(letters.count)
        let own = try await source.witness(
            of: SystemAddress.mailbox, [Lane(to: target.id).slot(ofLetter: last)], at: height)
        try await target.send(
            MailboxCall.deliver(
                Array(letters), from: source.id, first: received + 1, header: header, council: council,
                witness: witness + own
            ),
            to: SystemAddress.mailbox)
        let what = letters.count == 1 ? "message \(last)" : "messages \(received + 1) to \(last)"
        return "relayed \(what) from chain \(source.id) to chain \(target.id)"
    }
}
