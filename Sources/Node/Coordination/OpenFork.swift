import Primitives

/// A fork that is not proven yet. A snapshot would have only one of its branches, and a rollback would discard the other
/// one together with the evidence, so both are refused.
package enum OpenFork: Hashable, Sendable, CustomStringConvertible {
    /// The sides may part at any moment.
    case twins
    /// The first node or side is on another branch than the second.
    case branches([String], [String])
    /// Twins have run, and these nodes are down.
    case uncompared([String])

    /// The one test of whether a fork is open. Each caller passes what it has found out.
    ///
    /// - Parameters:
    ///   - sides: The nodes that were compared, grouped by their branch, unless a proven fault explains the difference.
    ///   - uncompared: The nodes that are down, and have not been compared since twins ran.
    package init?(hasTwins: Bool, sides: [[String]] = [], uncompared: [String] = []) {
        let branches: [[String]] = sides.filter { !$0.isEmpty }
        if hasTwins {
            self = .twins
        } else if branches.count > 1 {
            self = .branches(branches[0], branches[1])
        } else if !uncompared.isEmpty {
            self = .uncompared(uncompared)
        } else {
            return nil
        }
    }

    package var description: String {
        switch self {
        case .twins: "twins are running: run `heal` first, and then `recover` if the chain has forked"
        case .branches(let one, let other):
            "\(one.listing) and \(other.listing) are on different branches: run `heal`, and then `recover`"
        case .uncompared(let names):
            "twins may have forked the chain, and \(names.listing) may have the other branch: start or resume every node"
        }
    }
}

/// Whether the nodes of one era are on one branch. They are if the longest chain has the head of every other.
struct BranchComparison: Sendable {
    typealias Head = (participant: Int, block: NumberedHash)

    private let heads: [Head]
    /// The participant with the longest chain.
    let witness: Int

    /// Nil if all have the same head.
    init?(_ heads: [Head]) {
        guard let highest = heads.max(by: { $0.block.height < $1.block.height }),
            heads.contains(where: { $0.block != highest.block })
        else { return nil }
        self.heads = heads
        witness = highest.participant
    }

    var heights: [Height] { heads.map(\.block.height).distinct }

    /// The participants whose heads contradict these blocks of the witness.
    func rivals(of blocks: [NumberedHash]) -> [Int] {
        heads.filter { head in blocks.contains { $0.height == head.block.height && $0.hash != head.block.hash } }
            .map(\.participant)
    }
}
