import Primitives

/// What a fault file may expand to in all. The reader spends it before it expands a value (custom-faults.md).
struct FaultBudget {
    enum Resource: CaseIterable {
        /// Of code, inputs and signed transactions, with their repetitions and copies.
        case bytes
        /// Edits, message rules and names of nodes.
        case items
        /// Those that are inserted or changed, with their copies. Each takes a signature or the recovery of one.
        case transactions

        var limit: Int {
            switch self {
            case .bytes: 12 << 20
            case .items: 8_192
            case .transactions: 4_096
            }
        }

        fileprivate var unit: String {
            switch self {
            case .bytes: "bytes"
            case .items: "edits, rules and names"
            case .transactions: "transactions"
            }
        }
    }

    private var spent: [Resource: Int] = [:]

    mutating func spend(_ amount: Int, of resource: Resource, at path: String) throws(FaultFileError) {
        guard amount <= resource.limit - spent[resource, default: 0] else {
            throw FaultFileError(path, "a fault may have at most \(resource.limit.grouped) \(resource.unit) in all")
        }
        spent[resource, default: 0] += amount
    }
}
