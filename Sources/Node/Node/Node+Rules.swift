import Chain
import Primitives
import Validation

// A council takes up later rules together: the block below the first height of a change names them, and each validator
// agrees only if it was told of the same change. Whoever was not told follows once a quorum has sealed it.
extension Node {
    /// The version that the next block has to name for the height above it; nil for that of genesis.
    var dueRulesVersion: UInt64? {
        let inForce = tail.extension.rulesVersion
        guard let change = settings.rulesChange, tail.height + 2 >= change.height,
            change.version > inForce ?? genesis.rules.version
        else { return inForce }
        return change.version
    }

    /// Why this validator does not agree to the rules that a proposal names; nil if it does.
    func objection(toRulesOf block: Block) -> String? {
        let (named, due) = (block.extension.rulesVersion, dueRulesVersion)
        guard named != due else { return nil }
        let own = genesis.rules.version
        return
            "it names version \(named ?? own) of the chain rules for height \(block.number + 1), but this node is "
            + "configured for version \(due ?? own)"
    }

    /// Stops where the council has taken up rules that this program does not know.
    mutating func haltIfRulesAreUnknown() {
        guard !settings.chain.knowsRules(after: tail.extension) else { return }
        halt(
            because:
                "after block \(tail.height) the chain uses version \(tail.extension.rulesVersion ?? 0) of its rules, "
                + "but this program supports only versions up to \(ChainRules.versions.upperBound): upgrade it")
    }
}
