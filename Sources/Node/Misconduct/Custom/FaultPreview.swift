public import Chain
import Crypto
import FaultCatalog
import FaultProofs
public import Incidents
public import Node
import Primitives
public import Validation

/// What honest nodes would make of an injection's block, if it were the next one.
public struct FaultPreview: Sendable {
    public let block: Block
    public let verdict: DryRunVerdict
    public let rule: BlockRule?
    public let reason: String?

    public static let baseKey: String = "builtOn"

    /// Identifies the parent and the pending overrides.
    public var base: String {
        keccak256(
            block.extension.cheats.overrides.filter { !$0.isMining }.flatMap(\.rlp) + block.header.parentHash.bytes
        ).hex
    }

    /// The fault file that yields exactly this block. It lacks the fields that only bind the parts together.
    public var settings: FaultSettings {
        var settings: FaultSettings = [
            "height": "\(block.number)", "pool": "false", Self.baseKey: base,
            "extension.timestampMilliseconds": block.extension.timestampMilliseconds.quantity,
        ]
        let omitted: [String] =
            ["parentHash", "number", "transactionsRoot"]
            + (block.header.slotNumber == nil ? Header.amsterdamFields : [])
        for (name, value) in block.header.editableValues where !omitted.contains(name) {
            settings["header.\(name)"] = value
        }
        for (index, transaction) in block.transactions.enumerated() {
            settings["transactions.\(index).insert"] = transaction.envelope.hex
        }
        return settings
    }
}

/// Builds and checks a block without signing it.
public struct DryRun: Sendable {
    let request: BuildRequest
    let executor: any BlockExecutor
    /// By the proposer, but with any signature.
    let vote: SignedVote
    let objection: @Sendable (Block) -> String?

    public func result<Ledger: LedgerReader>(on chain: HostedChain<Ledger>) throws(BuildFailure) -> FaultPreview {
        let block: Block = try chain.block(for: request, by: executor) { _ in .zero }.get().block
        do { _ = try Block(rlp: block.rlp) } catch {
            return FaultPreview(
                block: block, verdict: .unprovable, rule: nil, reason: "nodes cannot decode it: \(error)")
        }
        do throws(ValidationFailure<Ledger.Failure>) {
            _ = try validate(
                block, after: request.ancestry, reading: chain.ledger, on: chain.spec,
                round: .proposedFresh(vote.vote.round))
            let reason: String? = objection(block)
            return FaultPreview(block: block, verdict: reason == nil ? .valid : .unprovable, rule: nil, reason: reason)
        } catch {
            guard case .invalid(let fault) = error else { throw BuildFailure("\(error)") }
            var proposal: Vote = .proposal(of: block, round: vote.vote.round)
            proposal.height = request.ancestry.height
            let accusation: Accusation = .proposed(
                SignedVote(vote: proposal, validator: vote.validator, signature: vote.signature))
            let proof: FaultProof? = proveInvalid(
                block, by: accusation, after: request.ancestry, reading: chain.ledger, on: chain.spec)
            // An unknown parent proves nothing. The proof is about the mixHash, which does not follow from it.
            let rule: BlockRule = proof != nil && fault.rule == .parentHash ? .fixedFields : fault.rule
            return FaultPreview(
                block: block, verdict: proof == nil ? .unprovable : .provable, rule: rule,
                reason: fault.description)
        }
    }
}

extension ByzantineNode {
    /// - Parameter injection: Nil for the honest block.
    public func dryRun(of injection: Injection?) -> DryRun {
        var request: BuildRequest = node.buildRequest
        let round: UInt64 = injection?.round ?? 0
        let proposer: CouncilMember = request.ancestry.committee.proposer(height: request.ancestry.height, round: round)
        request.beneficiary = node.nextBlock.coinbase ?? proposer.rewardAddress
        // No block has height 0, so this signature commits to nothing.
        let vote: SignedVote = signed(.prepare(height: 0, round: round, block: .zero))
        return DryRun(
            request: request, executor: injection.flatMap(editContext).map { FaultyExecutor($0) } ?? RuleExecutor(),
            vote: SignedVote(vote: vote.vote, validator: proposer.address, signature: vote.signature)
        ) { [node] in node.objection(to: $0) }
    }
}
