import Chain
import Consensus
import FaultProofs
import Misconduct
import Node
import Primitives
import Ranger
import Validation

/// The provable misbehavior that has reached honest machines, judged apart from the nodes.
struct DetectionLedger: Sendable {
    struct Offence: Hashable, Sendable {
        let validator: Address
        let height: Height
        let era: RecoveryRecord?
    }

    struct Witness: Hashable, Sendable {
        let offence: Offence
        let machine: Int

    }

    /// A node needs this long to check a message and store its proof.
    static let storingTime: Duration = .milliseconds(500)

    /// When each became provable at its machine.
    var due: [Witness: Duration] = [:]
    var hasReportedOverride: Bool = false
    var votes: [Witness: [(vote: SignedVote, time: Duration)]] = [:]
    /// By the signed vote of a proposal.
    var isInvalid: [SignedVote: Bool] = [:]
}

// The invariant: provable misbehavior that reaches any honest node ends as a proof at every ranger.

extension World {
    private static let detectionTimeout: Duration = .seconds(30)

    mutating func noteEvidence(in event: Event, at index: Int) {
        guard detection != nil, !oracle.liars.isEmpty else { return }
        let (message, number): (Message?, PeerNumber)
        switch event {
        case .heard(let heard, let from): (message, number) = (heard, from)
        case .received(let frame, let from): (message, number) = (try? Message(decoding: frame), from)
        default: return
        }
        guard let signed = message?.signedVote, oracle.liars.contains(signed.validator), isHonest(index),
            let node = machines[index].node,
            let peer = node.peers.first(where: { $0.number == number }), peer.hello != nil,
            peer.era == node.eras.identity.genesis,
            case let height = signed.vote.height, height > 0, height <= node.tail.height + 1,
            height + VoteArchive.heightsMax > node.followedHead,
            case let council = node.council(at: height), council.member(peer.address) != nil, !signed.vote.isDrill,
            (try? Verified(
                checking: signed, committee: council.whole, chain: node.eras.identity(at: height),
                scheme: SimulatedScheme())) != nil
        else { return }
        let witness: DetectionLedger.Witness = .init(
            offence: .init(validator: signed.validator, height: height, era: node.eras.recovery(at: height)),
            machine: index)
        var isProvable: Bool =
            detection?.votes[witness]?.contains { proveContradiction($0.vote, signed) != nil } == true
        detection?.votes[witness, default: []].append((signed, now))
        if case .proposal(let proposal) = message, !node.isRollingBack, judge(proposal, by: council, at: index) {
            isProvable = true
        }
        if isProvable, detection?.due[witness] == nil { detection?.due[witness] = now }
    }

    /// Returns whether it is invalid. Every invalid child of a known block must have a proof that verifies.
    private mutating func judge(_ proposal: Proposal, by council: Council, at index: Int) -> Bool {
        let (block, vote): (Block, Vote) = (proposal.block, proposal.vote.vote)
        guard vote.kind == .proposal, vote.block == block.hash, vote.content == block.contentHash else { return false }
        // A HEADER proof needs the extension and its council, and a BODY proof the height.
        guard
            block.number == vote.height
                || block.header.extraData == block.extension.hash.bytes && block.extension.councilHash == council.hash
        else { return false }
        let parent: Block =
            machines[index].disk.blocks.last { $0.block.lastHeight + 1 == vote.height }?.block ?? origin.block
        guard parent.extension.lastHash(ofBlock: parent.hash) == block.header.parentHash,
            let ledger = oracle.ledger(after: parent.hash)
        else { return false }
        if let known = detection?.isInvalid[proposal.vote] { return known }
        let (chain, ancestry): (ChainSpec, Ancestry) = (
            spec(of: index), Ancestry(after: parent, council: council, under: origin.spec.rules)
        )
        let isInvalid: Bool =
            (try? executions.validate(
                block, after: ancestry, reading: ledger, on: chain, round: .reproposed(vote.round))) == nil
        detection?.isInvalid[proposal.vote] = isInvalid
        return isInvalid
    }

    /// Releases a machine from what it cannot have stored.
    mutating func forgetEvidence(at index: Int, withDisk: Bool) {
        guard let due = detection?.due else { return }
        let busy: Duration = max(.zero, machines[index].ledgerFree - now) + scenario.transferTime * scenario.transfers
        for (witness, votes) in detection?.votes ?? [:] where witness.machine == index {
            detection?.votes[witness] = votes.filter {
                !withDisk && $0.time + DetectionLedger.storingTime * 2 + busy < now
            }
        }
        detection?.due = due.filter {
            $0.key.machine != index || !withDisk && $0.value + DetectionLedger.storingTime + busy < now
        }
    }

    private func isHonest(_ index: Int) -> Bool {
        !oracle.liars.contains(machines[index].address) && !oracle.unreliable.contains(machines[index].address)
    }

    mutating func demandDetection() {
        // With an economy, proofs are published only after further blocks.
        guard let detection, oracle.violation == nil, !scenario.hasEconomy || oracle.wrongHeight == nil else { return }
        if detection.hasReportedOverride, !scenario.injections.contains(where: { $0.custom?.hasOverrides == true }) {
            return oracle.report(
                .invalidBlock(height: 0, why: "a ranger has reported an override that a client did request"))
        }
        let wanted: Set<DetectionLedger.Offence> = Set(
            detection.due.keys.filter { isHonest($0.machine) }.map(\.offence)
                + machines.indices.filter(isHonest).flatMap(offences))
        _ = run(until: now + Self.detectionTimeout) { $0.firstUndetected(of: wanted) == nil }
        if let (height, ranger) = firstUndetected(of: wanted) {
            oracle.report(.undetected(height: height, by: name(ranger)))
        }
    }

    private func offences(at index: Int) -> [DetectionLedger.Offence] {
        machines[index].disk.faults.flatMap { _, fault in
            fault.guilty.map { .init(validator: $0, height: fault.height, era: fault.recovery) }
        }
    }

    private func firstUndetected(of wanted: Set<DetectionLedger.Offence>) -> (height: Height, ranger: Int)? {
        for index in rangers.indices where isHonest(index) {
            let known: [DetectionLedger.Offence] = offences(at: index)
            let missing: Set<DetectionLedger.Offence> = wanted.subtracting(known).filter { offence in
                known.count { $0.validator == offence.validator } < ProofRetention.proofsPerValidatorMax
            }
            if let height = missing.map(\.height).min() { return (height, index) }
        }
        return nil
    }
}
