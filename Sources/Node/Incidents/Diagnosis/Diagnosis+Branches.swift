import Primitives
import Ranger

extension Diagnosis {
    /// Whether every node was compared, and all are on one branch. One that is down may hold the only copy of another.
    package var excludesFork: Bool {
        guard stop == nil, branches == nil else { return false }
        let heights: [Height] = survey.heightsToCompare
        return survey.nodes.allSatisfy { node in
            guard let head = node.status?.headHeight, isCurrent(node.name) else { return node.process == .lost }
            return heights.allSatisfy { $0 > head || node.hash(at: $0) != nil }
        }
    }
}
