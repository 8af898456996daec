import NodeAPI
import Primitives
import Storage

// Who is to blame for a flaw of a Klaytn or Kaia block. Validators are blamed only for what they have signed.
extension Follower {
    /// The number of later blocks whose seals can vouch for a block with invalid seals.
    private static let descendantsMax: Height = 16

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
        for flaw in audit.watch.flaws(of: block) {
            if let cause = flaw.doubt { throw .node(source, RemoteFailure(.unverifiable, "\(flaw.reason); \(cause)")) }
            guard flaw.kind == .rules else {
                report(Discrepancy(flaw, of: block.header, servedBy: node.name))
                // An invented block must not enter the history, where its votes would change the council.
                if flaw.kind == .seals, await !Self.isVouchedFor(block.header, audit.watch, node) {
                    return turnToNextNode()
                }
                continue
            }
            let guilty: [Address] = flaw.isEnforced ? audit.quorum(of: prepared) ?? [] : []
            var finding: Discrepancy = .init(flaw, of: prepared, sealedBy: guilty, toldBy: node.name)
            if !guilty.isEmpty {
                finding.bundle = try bundle(prepared, against: flaw)
                try stop(at: prepared)
            }
            report(finding)
        }
        try await concede(prepared, source)
    }

    /// One node's word must not make a quorum for its block if another node's block has an equal or better claim.
    private func requireNoRival(of header: KaiaHeader, _ watch: KaiaWatch, _ source: BlockSource) async throws(Setback)
    {
        for other in sources where other !== source {
            guard let rival = await other.node.kaiaHeaders(header.number...header.number).first,
                rival.parentHash == header.parentHash, rival.hash != header.hash
            else { continue }
            // If the node gives no values, its block is judged by ours.
            let theirs: KaiaWatch? = try? await Self.resolvingDoubts(about: KaiaBlock(rival), watch, other.node)
            guard (theirs ?? watch).sealers(of: rival) != nil else { continue }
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
                committee: try await node.kaiaCommittee(at: height)?.count,
                parameters: try await node.kaiaParameters(at: height), for: block.header)
            if !isDoubtful(advised) { return advised }
        }
        return nil
    }

    /// Whether a quorum of the present council has sealed the block or its descendants.
    private static func isVouchedFor(_ header: KaiaHeader, _ watch: KaiaWatch, _ node: RemoteNode) async -> Bool {
        var (tip, signers) = (header.hash, header.committers(among: watch.council.members))
        for child in await node.kaiaHeaders(header.number + 1...header.number + descendantsMax)
        where child.parentHash == tip {
            (tip, signers) = (child.hash, signers.union(child.committers(among: watch.council.members)))
        }
        return signers.count >= watch.quorum(for: header)
    }

    /// Turns a finding about a node's history into one about the council, if that history is sealed too.
    func addingConflict(to finding: Discrepancy, _ source: BlockSource) async throws(Setback) -> Discrepancy {
        guard let audit = audit as? KaiaAudit,
            let rival = await source.node.kaiaHeaders(finding.height...finding.height).first,
            rival.hash == finding.block
        else { return finding }
        var finding: Discrepancy = finding
        do throws(StorageError) {
            guard let conflict = try audit.conflict(with: rival) else { return finding }
            (finding.rule, finding.guilty, finding.bundle) = (KaiaBundle.conflictRule, conflict.guilty, conflict.bundle)
        } catch {
            throw .disk(error)
        }
        finding.sentence =
            "The council sealed two blocks at height \(finding.height): \(finding.expected), and \(finding.found), "
            + "which \(finding.node) returned."
        return finding
    }

    /// Checks another node's transactions and receipts of a verified block.
    static func compareKaiaBlock(
        _ hash: Hash32, at height: Height, with node: RemoteNode
    ) async throws(RemoteFailure) -> AnswerComparison.Outcome {
        guard let block = try await node.kaiaBlocks(height..<height + 1).first, block.header.hash == hash else {
            return .untold("it has a different block")
        }
        guard case .failure(let flaw) = block.content else { return .same }
        if let doubt = flaw.doubt { return .untold(doubt) }
        throw RemoteFailure(.malformed, flaw.reason)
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
