import Chain
package import Health
package import Primitives

extension HealthFinding.Code {
    package static let childFrozen = Self("child.frozen")
    package static let childBlockMissing = Self("child.blockMissing")
    package static let childRefutedCheckpoint = Self("child.refutedCheckpoint")
    package static let childMinting: Self = Self("child.minting")
    package static let childDown = Self("child.down")
    package static let childUnhealthy = Self("child.unhealthy")
    package static let childRemote = Self("child.remote")
}

/// What a node knows about one of its chain's children.
package struct ChildObservation: Sendable {
    package enum Nodes: Sendable {
        /// Another launcher runs the child, so its nodes are not known.
        case unknown
        case unreachable(name: String)
        /// The report of one of its nodes.
        case responding(name: String, HealthReport)
    }

    package static let checkName = "children"

    private let chainID: UInt64
    private let nodes: Nodes
    package var isFrozen = false
    /// A block that was demanded on this chain and is not published yet.
    package var missingBlock: UInt64?
    /// The block of a refuted checkpoint that this chain would still accept withdrawals from.
    package var refutedBlock: UInt64?

    package init(chainID: UInt64, nodes: Nodes) { (self.chainID, self.nodes) = (chainID, nodes) }

    /// The problems of a child are only warnings here, because this chain works without it.
    package var check: HealthCheck {
        var check = HealthCheck(Self.checkName, refutedBlock.map { [finding(refuted: $0)] } ?? [])
        guard !isFrozen else {
            let advice = "Its users can withdraw their funds with a forced exit."
            check.findings.append(finding(.childFrozen, "the child chain is frozen", advice: advice))
            return check
        }
        if let missingBlock {
            check.findings.append(
                finding(
                    .childBlockMissing, "block \(missingBlock) of the child chain was reported missing",
                    advice: "The child chain will be frozen unless one of its nodes publishes that block."))
        }
        switch nodes {
        case .unknown:
            let message = "only the registry's record of the child chain was checked, and not its nodes"
            check.findings.append(HealthFinding(.childRemote, .notice, subject: subject, message))
        case .unreachable(let name):
            check.findings.append(
                finding(
                    .childDown, "no node of the child chain \(name) responds",
                    advice: "If it is stopped, run `firetower up --child \(name)`."))
        case .responding(let name, let report):
            if let worst = report.problems.first {
                check.findings.append(
                    finding(
                        .childUnhealthy,
                        "the child chain \(name) is \(report.status.rawValue): \(worst.subject): \(worst.message)",
                        advice: "See `firetower status --child \(name)`."))
            } else if report.status == .unknown {
                check.inconclusive = "the health of \(name) is \(report.summary)"
            }
        }
        return check
    }

    private var subject: String { HealthFinding.subject(chain: chainID) }

    private func finding(refuted block: UInt64) -> HealthFinding {
        let advice =
            isFrozen ? "Withdraw all funds now with a forced exit." : "Later checkpoints end this, so keep relaying."
        return finding(
            .childRefutedCheckpoint,
            "the refuted checkpoint for block \(block) can still become final, and forged withdrawals can be paid",
            advice: advice + " Networks with the `chainTree` amendment are not affected.")
    }

    private func finding(_ code: HealthFinding.Code, _ message: String, advice: String) -> HealthFinding {
        HealthFinding(code, .warning, subject: subject, message, advice: advice)
    }
}

extension HealthCheck {
    /// Without `isolatedMessages`, a child's council can vote for a block reward that no escrow backs.
    ///
    /// - Parameter read: The word in a slot of the child's council contract.
    package static func minting<Failure>(on chainID: UInt64, reading read: (UInt256) throws(Failure) -> UInt256)
        throws(Failure) -> HealthCheck?
    {
        let terms: ParameterTerms = ParameterTerms(of: .blockReward)
        for index in 0..<(try terms.count(reading: read)) {
            guard case let term = try terms.term(index, reading: read), !term.word.isZero else { continue }
            let finding: HealthFinding = HealthFinding(
                .childMinting, .warning, subject: HealthFinding.subject(chain: chainID),
                "a vote has made this child chain mint KLAY from block \(term.first), and its parent holds none for that",
                advice: "The last users to withdraw will not be paid. Restore a snapshot from before the vote.")
            return HealthCheck(ChildObservation.checkName, [finding])
        }
        return nil
    }
}
