import FaultProofs
import Lab
import LabRunner
import Launcher
import Misconduct

/// Who can notice a fault, and by what.
struct FaultLookout {
    private let fault: Injection.Fault
    private let level: String
    private let network: any NetworkView
    /// By name, the running rangers that can detect it.
    private let rangers: [String]
    /// Who will not notice the fault; nil where every ranger can.
    let caution: String?
    var custom: FaultDefinition?

    /// - Throws: Where there are rangers and none of them looks at such faults any more.
    init(for fault: Injection.Fault, at level: String, in network: any NetworkView) async throws(TestnetError) {
        let level: String = Injection.Level(rawValue: level).map(fault.level(requestedAs:))?.rawValue ?? level
        (self.fault, self.level, self.network) = (fault, level, network)
        let watchmen = try await FaultLab(network).watchmen()
        guard !(watchmen.watching.isEmpty && watchmen.standing.isEmpty) else {
            rangers = []
            let absence: String = "no ranger \(network.absence(of: network.record.rangers))"
            caution =
                fault == .censorship
                ? "\(absence), so nobody will report it"
                : "\(absence), so only validators can detect the fault; \(network.command("logs")) shows "
                    + "what they reject"
            return
        }
        // Whoever has stopped executes no block any more, but still sees who votes twice.

        let isInBlock = [Injection.Level.sealed, .proposal, .availability].map(\.rawValue).contains(level)
        guard let first = watchmen.standing.first, isInBlock || watchmen.isForked || fault == .censorship else {
            rangers = watchmen.watching + watchmen.standing.map(\.name)
            caution = watchmen.standing.first.map {
                "the honest nodes have halted, because \($0.reason); only a validator that still votes can misbehave"
            }
            return
        }
        let names = watchmen.standing.map(\.name).joined(separator: ", ")
        guard !watchmen.watching.isEmpty else {
            throw TestnetError.operation(
                "no node would detect \(fault.rawValue)",
                reason:
                    "\(names) stopped validating new blocks because \(first.reason). To roll back to the last good "
                    + "block, run \(network.command("recover --keep-validators"))")
        }
        rangers = watchmen.watching
        caution = "\(names) stopped validating new blocks and will not detect the fault, because \(first.reason)"
    }

    /// The rangers that can detect the fault, followed by the validators.
    ///
    /// - Throws: If no running node can detect it.
    var observers: [FaultTrial.Observers] {
        get throws(TestnetError) {
            // Rangers fetch only the blobs of sealed blocks.
            let isHidden: Bool = fault.withholdsBlob && !fault.isProvable && isProposal
            let ofRangers = rangers.isEmpty || isHidden ? [] : [FaultTrial.Observers(rangers, signs: [sign])]
            guard fault != .tooFewSeals, fault != .censorship else {
                guard ofRangers.isEmpty else { return ofRangers }
                throw .operation(
                    "no node would detect \(fault.rawValue)",
                    reason:
                        "\(fault == .censorship ? "only rangers report it" : "such a block is sent only to rangers"), "
                        + "and none \(network.absence(of: network.record.rangers)); "
                        + network.remedy(for: network.record.rangers))
            }
            let validators = network.reachable(network.record.council).map(\.name)
            // An edit may make a proposal invalid in a way that cannot be proven.
            let refusal = Expectation.What.notice(.proposalRefused, by: .someone, about: .culprits)
            let malformed: Expectation.What = .notice(.peerDropped, by: .someone, about: .culprits)
            return ofRangers + [
                FaultTrial.Observers(
                    validators,
                    signs: fault == .custom && custom?.expectedRule == nil ? [sign, refusal, malformed] : [sign])
            ]
        }
    }

    private var isProposal: Bool { level == Injection.Level.proposal.rawValue }

    /// What a node shows when it has detected the fault.
    private var sign: Expectation.What {
        switch fault {
        case .tooFewSeals: .notice(.tooFewSeals, by: .everyRanger, about: .anybody)
        case .withheldBlob where isProposal: .notice(.proposalRefused, by: .someone, about: .culprits)
        case .withheldBlob: .notice(.blobUnavailable, by: .everyRanger, about: .anybody)
        case .unsignedWrongBlob: .notice(.blobRejected, by: isProposal ? .someone : .everyRanger, about: .culprits)
        case .silentValidator: .score(.unheard, of: .culprits, atLeast: 1)
        case .silentProposer: .score(.missedProposals, of: .culprits, atLeast: 1)
        case .censorship: .score(.censorship, of: .culprits, atLeast: 1)
        case .lyingRanger: .reportRejected(by: .everyHonestNode)
        case .custom where custom?.hasOverrides == true && custom?.expectedRule == nil:
            .notice(.unrequestedOverride, by: .everyRanger, about: .anybody)
        default: .flagged(flagging)
        }
    }

    /// The gravest proof that can come of it: of the two sealed blocks before their votes, and against all who sealed a
    /// wrong block before who proposed it.
    private var flagging: Expectation.Flagging {
        let proofs = level == Injection.Level.fork.rawValue ? Array(fault.proofs.prefix(1)) : fault.proofs
        return Expectation.Flagging(
            kinds: proofs.map(\.kind.name),
            rules: custom?.expectedRule.flatMap { $0 == "none" ? nil : [$0] } ?? proofs.flatMap(\.rules),
            guilty: level == Injection.Level.sealed.rawValue ? .sealers : .atLeast(1))
    }

    /// A fault needs new blocks.
    func checkThatChainGoesOn() async throws(TestnetError) {
        let condition = await ChainCondition(of: network)
        guard condition.goesOn else {
            throw .operation("cannot inject \(fault.rawValue)", reason: condition.text)
        }
    }
}
