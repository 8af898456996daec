public import Chain
import Consensus
public import Crypto
public import FaultProofs
public import Primitives
public import Validation

/// The chain as a host has it when a node asks for something: what it is, and the state of its head.
public struct HostedChain<Ledger: LedgerReader> {
    public let spec: ChainSpec
    /// The hash of the last block.
    public let head: Hash32
    /// The state after it.
    public let ledger: Ledger

    public init(_ spec: ChainSpec, head: Hash32, ledger: Ledger) {
        self.spec = spec
        self.head = head
        self.ledger = ledger
    }

    /// The answer to `Action.validate`.
    public func outcome(of request: ValidationRequest) -> ValidationOutcome {
        guard request.ancestry.parentHash == head else { return .stale }
        do throws(ValidationFailure<Ledger.Failure>) {
            return .valid(try request.executor.validate(request, reading: ledger, on: spec))
        } catch {
            guard case .invalid(let fault) = error else { return .unreadable("\(error)") }
            return .invalid(fault)
        }
    }

    /// The answer to `Action.build`; where there is none, why: a matter for the operator, not for the protocol.
    public func block(
        for request: BuildRequest, by executor: any BlockExecutor, elapsed: (_ gasUsed: Gas) -> Duration
    ) -> Result<ValidatedBlock, BuildFailure> {
        guard request.ancestry.parentHash == head else { return .failure(BuildFailure("the chain head has changed")) }
        do {
            let request: BuildRequest = try request.limitingRun(reading: ledger, on: spec)
            return .success(try executor.build(request, reading: ledger, on: spec, elapsed: elapsed))
        } catch {
            return .failure(BuildFailure("\(error)"))
        }
    }

    /// The answer to `Action.prove`; nil where nobody can be convicted.
    public func proof(for request: ProofRequest) -> FaultProof? {
        proveInvalid(
            request.block, by: request.accusation, after: request.ancestry, reading: ledger, on: spec,
            accessList: request.accessList)
    }

    /// The answer to `Action.examine`, if this is the chain up to `parent`.
    public func result(of request: ExaminationRequest, after parent: ChainHead) -> ExaminationResult {
        var spec: ChainSpec = spec
        spec.eras = request.eras
        if request.repeatsKnownBlock(after: parent, on: spec) { return .valid }
        let (block, signed): (Block, SignedVote) = (request.proposal.block, request.proposal.vote)
        let ancestry: Ancestry = request.ancestry(after: parent, on: spec)
        var why: String = "proposed out of turn"
        if request.isInTurn(after: ancestry) {
            do throws(ValidationFailure<Ledger.Failure>) {
                _ = try validate(
                    block, after: ancestry, reading: ledger, on: spec, round: .reproposed(signed.vote.round))
                return .valid
            } catch {
                guard case .invalid(let fault) = error else { return .unreadable("\(error)") }
                why = fault.description
            }
        }
        return .invalid(
            why: why,
            proveInvalid(block, by: .proposed(signed), after: ancestry, reading: ledger, on: spec))
    }
}

/// Why a block could not be built.
public struct BuildFailure: Error, Hashable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) {
        self.description = description
    }
}

extension ProofOutcome {
    /// The answer to `Action.verify`.
    public init(
        of proof: FaultProof, history: CouncilHistory?, on chain: ChainSpec, councils: ProvenCouncils?,
        scheme: some SignatureScheme
    ) {
        do {
            let proven: ProvenCouncils? = try history.map {
                try ProvenCouncils(chain.genesis, after: proof.recovery, checking: $0, scheme: scheme)
            }
            self = .proven(try verify(proof, on: chain, councils: proven ?? councils, scheme: scheme))
        } catch {
            self = .refused("\(error)")
        }
    }
}

extension ExaminationRequest {
    /// Whether the proposal is valid without executing it. Most late proposals are those of the sealed block.
    public func repeatsKnownBlock(after parent: ChainHead, on chain: ChainSpec) -> Bool {
        let ancestry: Ancestry = ancestry(after: parent, on: chain)
        guard isKnown, isInTurn(after: ancestry), proposal.block.isWhole else { return false }
        return
            (try? checkHeader(
                of: proposal.block, after: ancestry, on: chain.inForce(after: parent.extension),
                round: .reproposed(proposal.vote.vote.round))) != nil
    }

    fileprivate func ancestry(after parent: ChainHead, on chain: ChainSpec) -> Ancestry {
        Ancestry(after: parent.header, parent.extension, council: council, under: chain.rules)
    }

    fileprivate func isInTurn(after ancestry: Ancestry) -> Bool {
        ancestry.committee.proposer(height: ancestry.height, round: proposal.vote.vote.round).address
            == proposal.vote.validator
    }
}
