package import Primitives

/// Where the branches of a fork part, and which nodes are on each. `status`, health, `explain`, `conflicts` and the dashboard
/// all describe a fork from this value, which `BranchSearch` finds.
package struct ForkPoint: Sendable, Hashable {
    /// The first height with two blocks.
    package let height: Height
    /// The names of the nodes that have this height, grouped by their block. A proof can be all that is left of a branch.
    package let sides: [[String]]
    /// False if a node has failed during the search, so that the branches may part below `height`.
    package let isExact: Bool

    /// Such as "height 7" or "height 7 or below".
    var place: String { "height \(height)\(isExact ? "" : " or below")" }
}
