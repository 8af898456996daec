package import Chain
import Crypto
package import Governance
package import Primitives

/// What one node reports while the council votes on a decision.
package struct CouncilState: Sendable {
    /// Of the next block. After a recovery, the contract lists the removed validators for one more block.
    package let members: [Address]
    /// The result of `CouncilABI.partners`. Only a vote on partners needs it.
    package var partners: (services: [Address], payees: [Address]) = ([], [])
    /// The result of `CouncilABI.parameter` for the `parameterInput`.
    package var values: [UInt256] = []

    package init(_ council: Council) { members = council.members.map(\.address) }

    /// Nil unless the decision sets a parameter.
    package static func parameterInput(for decision: CouncilDecision) -> (String, Height)? {
        guard case .set(let parameter, _, let height) = decision else { return nil }
        return (parameter.name, height == 0 ? .max : height)
    }

    /// The validators whose accounts vote. A vote is a transaction, so it also counts for a node that does not run.
    package var voters: [Address] { members }

    package func isInForce(_ decision: CouncilDecision) -> Bool {
        switch decision {
        case .add(let key, _): members.contains(key.address)
        case .remove(let node): !members.contains(node)
        case .partner(let change): change.isInForce(among: partners)
        case .set(_, let wanted, _): values == wanted
        }
    }
}
