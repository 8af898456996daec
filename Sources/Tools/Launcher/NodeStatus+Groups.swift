internal import ChainAccess
internal import Configuration
internal import NodeAPI
internal import Primitives

extension [NodeStatus] {
    /// The rows of a table of nodes. In a large network, nodes of one role share a row if their state and head agree.
    func rows(in condition: ChainCondition) -> [[NodeStatus]] {
        guard count > NetworkSize.smallMax else { return map { [$0] } }
        let keys: [String] = map { status in
            "\(status.node.role) \(status.stateText(in: condition)) \(status.head?.summary.hash.hex ?? "")"
        }
        return keys.distinct.map { key in zip(self, keys).filter { $1 == key }.map(\.0) }
    }

    /// A cell of such a row: the number that all have, or else the range.
    func cell<Number: BinaryInteger>(_ number: (NodeStatus) -> Number?) -> String {
        let numbers: [Number] = compactMap(number)
        guard let low = numbers.min(), let high = numbers.max() else { return "-" }
        return low == high ? "\(low)" : "\(low)-\(high)"
    }
}
