public import Chain
public import Misconduct
public import Validation

extension SampleChain {
    /// What an honest validator, or a lax one, says of `block` on top of this chain; nil if it is valid.
    public func fault(of block: Block, round: RoundBound = .sealed(0), conduct: Conduct? = nil) -> BlockFault? {
        do throws(ValidationFailure<StateGap>) {
            if let conduct {
                _ = try conduct.validate(block, after: ancestry, reading: ledger, on: spec, round: round)
            } else {
                _ = try validate(block, after: ancestry, reading: ledger, on: spec, round: round)
            }
            return nil
        } catch {
            guard case .invalid(let fault) = error else {
                preconditionFailure("the state of a sample is whole: \(error)")
            }
            return fault
        }
    }
}
