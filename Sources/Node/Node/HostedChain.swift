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
            let proof = request.accusation.flatMap {
                proveInvalid(request.block, by: $0, after: request.ancestry, reading: ledger, on: spec)
            }
            return .invalid(fault, proof)
        }
    }

    /// The answer to `Action.build`; where there is none, why: a matter for the operator, not for the protocol.
    public func block(
        for request: BuildRequest, by executor: any BlockExecutor, elapsed: (_ gasUsed: Gas) -> Duration
    ) -> Result<ValidatedBlock, BuildFailure> {
        guard request.ancestry.parentHash == head else { return .failure(BuildFailure("the chain head has changed")) }
        do throws(ValidationFailure<Ledger.Failure>) {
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
}

/// Why a block could not be built.
public struct BuildFailure: Error, Hashable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) {
        self.description = description
    }
}
