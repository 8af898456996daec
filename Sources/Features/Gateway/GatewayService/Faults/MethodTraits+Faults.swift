import GatewayAgents
import JSON

// What a method's traits mean for the gateway's faults.
extension MethodTraits {
    /// Where to find the block that a call is about.
    enum Anchor: Equatable {
        /// The result is the number of the latest block.
        case head
        /// A tag, number or hash, in this parameter or in that field of it.
        case parameter(Int, field: String? = nil)
        /// The first parameter has `fromBlock` and `toBlock`, or `blockHash`.
        case range
        /// The result contains the block's number.
        case result
        /// The first parameter is the hash of a transaction in the block.
        case transaction
        /// The result is the hash of a transaction in the block, or has it as `hash`.
        case resultTransaction
        /// The result is a page of Otterscan's search, with transactions of many blocks.
        case searchPage
        /// The changes of a filter or subscription, in the order of their blocks.
        case stream
    }

    /// What a node returns if it lacks the block.
    enum Absence { case null, error, pendingTransaction }

    var anchor: Anchor? {
        let resultHasHeight: Bool = content == .block || content == .transaction || content == .receipt
        switch subject {
        case nil: return nil
        case .head: return .head
        case .block(let index): return .parameter(index)
        case .state(let index, let field): return .parameter(index, field: field)
        case .blockHash: return resultHasHeight ? .result : .parameter(0)
        // A node that lacks the block has the same encoding in its pool.
        case .transaction: return resultHasHeight ? .result : has(.encoded) ? nil : .transaction
        case .search: return resultHasHeight ? .result : content == .searchPage ? .searchPage : .resultTransaction
        case .range: return .range
        case .stream: return .stream
        }
    }

    var absence: Absence {
        if case .state = subject { return .error }
        if content == .transaction, !has(.indexesTransactions) { return .pendingTransaction }
        return has(.failsIfMissing) ? .error : .null
    }

    /// Whether it reads the number of a block, or something that contains one.
    var showsHeight: Bool {
        switch content {
        case .block, .transaction, .receipt, .blockReceipts, .logs: effect == .read && subject != .stream
        default: subject == .head
        }
    }

    /// Whether a fault that depends on the kind of data applies. Nil for all other faults.
    func isCovered(by fault: GatewayFault) -> Bool? {
        switch fault {
        case .lag: anchor != nil
        case .nullReceipt: hasReceipts && submission == nil && anchor != .stream
        case .missingLogs: content == .logs || content == .blockReceipts
        case .logRange: content == .logs && anchor == .range
        case .logCount: content == .logs
        case .lostTransaction, .timeoutAfterSend: submission != nil
        case .lateBlobs, .missingBlobs: content == .blobs
        default: nil
        }
    }

    var hasReceipts: Bool { content == .receipt || content == .blockReceipts || content == .rawReceipts }

    /// The traits of a subscription's notifications.
    static func of(topic: String) -> MethodTraits {
        switch topic {
        case "newHeads": MethodTraits(.read, .stream, returns: .block)
        case "logs": MethodTraits(.read, .stream, returns: .logs)
        case "transactionReceipts": MethodTraits(.read, .stream, returns: .blockReceipts)
        default: MethodTraits(.read)
        }
    }
}
