import EthereumChain
import NodeAPI
import Primitives
import Storage

// Who is to blame for a flaw of a Klaytn or Kaia block. Validators are blamed only for what they have signed.
extension Follower {
    func judge(_ prepared: PreparedBlock, _ block: KaiaBlock, _ audit: KaiaAudit, _ source: BlockSource)
        async throws(Setback)
    {
        let (watch, node) = (audit.watch, source.node)
        let advised: KaiaWatch? = try await asking(source) { _ throws(RemoteFailure) in
            try await Self.resolvingDoubts(about: block, watch, node)
        }
        if let advised {
            if watch.sealers(of: block.header) == nil { try await requireNoRival(of: block.header, watch, source) }
            audit.trust(advised)
        }
        // A node that has pruned the block's state cannot help, but another one may.
        let isKnown: Bool = watch.genesis.schedule.unknownRules(at: watch.next, unknownField: block.unknownField) == nil
        let isLastNode: Bool = isKnown && haveOthersFailed(than: source)
        if isLastNode, advised == nil { try await assumeCommittee(of: block.header, audit, source) }
        for flaw in audit.watch.flaws(of: block) {
            if isLastNode, audit.watch.dependsOnState(flaw, of: block.header) { continue }
            if let cause = flaw.doubt { throw .node(source, RemoteFailure(.unverifiable, "\(flaw.reason); \(cause)")) }
            if try report(flaw, of: block, audit.watch, audit, node) { try stop(at: prepared) }
            guard flaw.kind == .seals else { continue }
            // An invented block must not enter the history, where its votes would change the council.
            if !audit.watch.isSealed(await KaiaBranch(block.header, from: node)) { return turnToNextNode() }
        }
        try await concede(prepared, source)
        try await compareKaiaNodes(audit)
    }

    /// Lets a header's own list stand in for a committee that the node does not return. A node could claim as much.
    private func assumeCommittee(of header: KaiaHeader, _ audit: KaiaAudit, _ source: BlockSource) async throws(Setback)
    {
        var assumed: KaiaWatch = audit.watch
        assumed.assumeCommittee(of: header)
        guard audit.watch.sealFlaw(of: header) != nil, assumed.sealFlaw(of: header) == nil else { return }
        let committee: [Address]? = try await asking(source) { source throws(RemoteFailure) in
            try await source.node.kaiaCommittee(at: header.number)
        }
        guard committee == nil else { return }
        try await requireNoRival(of: header, audit.watch, source)
        audit.assumeCommittee(of: header)
    }

    /// - Returns: Whether validators are to blame.
    func report(_ flaw: BlockFlaw, of block: KaiaBlock, _ watch: KaiaWatch, _ audit: KaiaAudit, _ node: RemoteNode)
        throws(Setback) -> Bool
    {
        let header: KaiaHeader = block.header
        guard flaw.kind == .rules else {
            report(Discrepancy(flaw, of: header, servedBy: node.name))
            return false
        }
        let guilty: [Address] = flaw.isEnforced ? watch.sealers(of: header) ?? [] : []
        var finding: Discrepancy = .init(flaw, of: PreparedBlock(block), sealedBy: guilty, toldBy: node.name)
        do throws(StorageError) {
            if !guilty.isEmpty { finding.bundle = try audit.bundle([header], quorum: watch.quorum(for: header)) }
        } catch {
            throw .disk(error)
        }
        report(finding)
        return !guilty.isEmpty
    }

    /// One node's word must not make a quorum for its block if another node's block has an equal or better claim.
    private func requireNoRival(of header: KaiaHeader, _ watch: KaiaWatch, _ source: BlockSource) async throws(Setback)
    {
        for other in sources where other !== source {
            guard let rival = await other.node.kaiaHeaders(header.number...header.number).first,
                rival.parentHash == header.parentHash, rival.hash != header.hash
            else { continue }
            // Its node is not asked, so that a missing answer cannot count against it.
            guard watch.sealers(of: rival) != nil || watch.sealFlaw(of: rival)?.doubt != nil else { continue }
            let reason: String =
                "its quorum depends on the answers of \(source.node.name), and \(other.node.name) has another block"
            throw .node(source, RemoteFailure(.unverifiable, reason))
        }
    }

    /// The watch with the node's answers, if the block has doubtful flaws and these answers remove them.
    private static func resolvingDoubts(
        about block: KaiaBlock, _ watch: KaiaWatch, _ node: RemoteNode
    ) async throws(RemoteFailure) -> KaiaWatch? {
        func isDoubtful(_ watch: KaiaWatch) -> Bool { watch.flaws(of: block).contains { $0.doubt != nil } }
        guard isDoubtful(watch) else { return nil }
        // Older versions answer with the values after a block, and newer ones with those that applied to it.
        for height in [watch.next, watch.next - 1] {
            var advised: KaiaWatch = watch
            advised.trust(
                council: try await node.kaiaCouncil(at: height),
                committee: try await node.kaiaCommittee(at: height),
                parameters: try await node.kaiaParameters(at: height), for: block.header)
            if !isDoubtful(advised) { return advised }
        }
        return nil
    }
}

extension Discrepancy {
    fileprivate init(_ flaw: BlockFlaw, of header: KaiaHeader, servedBy node: String) {
        let part: String = flaw.kind == .seals ? "invalid seals" : "content that was not sealed"
        self.init(
            flaw.kind, at: header.number, header.hash, rule: flaw.rule,
            "\(node) returned block \(header.number) with \(part): \(flaw.reason).", expected: flaw.expected,
            found: flaw.found, node: node)
        transaction = flaw.transaction
    }
}
