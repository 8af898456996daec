import Chain
import Consensus
import Node
public import Primitives
import Validation

/// A block that a member of the council circulates among rangers to see who looks at it.
public struct DrillOrder: Sendable, Hashable {
    /// One at which this node proposes in round 0.
    public let height: Height
    /// What is wrong with the block: no state has this root.
    public let stateRoot: Hash32

    public init(height: Height, stateRoot: Hash32) { (self.height, self.stateRoot) = (height, stateRoot) }
}

// A drill is no fault: the member has told the chain of it before, and tells everybody afterwards. The council sees
// nothing of it, and goes on with the member's real proposal.
extension ByzantineNode {
    /// Takes the order; an earlier one is forgotten.
    public mutating func hold(_ drill: DrillOrder) { (self.drill, circulated) = (drill, nil) }

    /// Has the block built before the real one, on the same parent and without transactions.
    mutating func buildDrill(besides request: BuildRequest, round: UInt64) {
        guard let drill, drill.height == request.ancestry.height, round == 0, circulated == nil else { return }
        var request = request
        request.candidates = []
        perform(.build(request, round: ExtraBlock.drill.rawValue, by: RuleExecutor()))
    }

    mutating func circulate(_ block: Block) {
        guard let drill, drill.height == block.number else { return }
        var header = block.header
        header.stateRoot = drill.stateRoot
        let wrong = Block(header: header, transactions: block.transactions, extension: block.extension)
        let vote = signed(.drill(of: wrong))
        send(.proposal(Proposal(vote: vote, block: wrong, roundChanges: [], prepares: [])), to: rangerNumbers)
        (self.drill, circulated) = (nil, header)
        remark("drill: sending block \(wrong.number) with a wrong state root to rangers only")
    }
}
