import Chain
import EVM
import EthJSON
import EthereumChain
import Forgery
import JSON
import Primitives

/// What a node says that a block led to, where that is not what it led to here.
struct Difference: Hashable {
    /// What differs, as words: "the balance of …".
    let subject: String
    let expected: String
    let found: String
    var transaction: Hash32?
    var account: Address?
    var slot: UInt256?
}

extension Difference {
    fileprivate init(_ state: StateDifference) {
        func text(_ value: UInt256) -> String { state.field == .storage ? value.hash.hex : "\(value)" }
        self.init(
            subject: state.subject, expected: text(state.correct), found: text(state.reported), account: state.account,
            slot: state.slot)
    }
}

/// Compares what a block led to with a node's answers about it.
struct AnswerComparison {
    let node: RemoteNode
    let block: EthereumBlock
    let result: BlockConsequences

    /// Accounts and slots that are asked for in one request.
    private static let batchMax = 100
    /// A block may change more than a node should be asked for.
    private static let changesMax = 2_000

    /// What came of it.
    enum Outcome {
        case same
        case different(Difference)
        /// The node does not tell, for this reason.
        case untold(String)
        /// The receipts agree, but the node has not returned all of the state.
        case stateUntold(String)
    }

    /// The first difference: of a transaction, else of an account, else of a slot.
    func outcome(includingState: Bool = true) async throws(RemoteFailure) -> Outcome {
        var untold: String?
        do throws(RemoteFailure) {
            if let found = try await receiptDifference() { return .different(found) }
        } catch {
            guard error.kind == .absent else { throw error }
            untold = error.reason
        }
        do throws(RemoteFailure) {
            if includingState, let found = try await stateDifference() { return .different(found) }
        } catch {
            guard error.kind == .absent else { throw error }
            if untold == nil { return .stateUntold(error.reason) }
        }
        return untold.map { .untold($0) } ?? .same
    }

    /// Nil also where the node does not tell.
    func difference() async throws(RemoteFailure) -> Difference? {
        guard case .different(let difference) = try await outcome() else { return nil }
        return difference
    }

    // MARK: Receipts

    private func receiptDifference() async throws(RemoteFailure) -> Difference? {
        guard !block.transactions.isEmpty else { return nil }
        guard let answers = try await receipts() else { throw RemoteFailure(.absent, "it returns no receipts") }
        var gasBefore: (ours: Gas, theirs: Gas) = (0, 0)
        let receipts = try Self.reading { () throws(JSONMismatch) in try Receipt.all(json: .array(answers)) }
        for (index, (ours, theirs)) in zip(result.receipts, receipts).enumerated() {
            let hash = block.transactions[index].hash
            func difference(_ subject: String, _ expected: String, _ found: String) -> Difference {
                Difference(subject: subject, expected: expected, found: found, transaction: hash)
            }
            let gas = (ours.cumulativeGasUsed - gasBefore.ours, theirs.cumulativeGasUsed &- gasBefore.theirs)
            let isPrivate = result.privateReceipts.contains(index)
            guard ours.succeeded == theirs.succeeded || ours.stateRoot != nil || isPrivate else {
                return difference("the status", Self.text(ours.succeeded), Self.text(theirs.succeeded))
            }
            guard gas.0 == gas.1 else { return difference("the gas used", "\(gas.0)", "\(gas.1)") }
            guard ours.logs == theirs.logs || isPrivate else {
                let (expected, found) = Self.firstDifference(ours.logs, theirs.logs)
                return difference("the logs", expected, found)
            }
            for (name, expected) in isPrivate ? [] : derivedFields(at: index, gasUsed: gas.0) {
                // As numbers, because nodes differ in letter case and leading zeros. A field may be left out.
                guard let found = answers[index][name]?.string,
                    (try? UInt256(hex: found)) != (try? UInt256(hex: expected ?? "0x0"))
                else { continue }
                return difference("the receipt's \(name)", expected ?? "null", found)
            }
            gasBefore = (ours.cumulativeGasUsed, theirs.cumulativeGasUsed)
        }
        guard answers.count == result.receipts.count else {
            return Difference(
                subject: "the number of receipts", expected: "\(result.receipts.count)", found: "\(answers.count)")
        }
        return nil
    }

    /// The fields of a receipt in JSON that the receipts root does not cover, with their values in hex.
    private func derivedFields(at index: Int, gasUsed: Gas) -> [(name: String, value: String?)] {
        let transaction = block.transactions[index]
        var fields: [(String, String?)] = [("gasUsed", gasUsed.quantity), ("transactionHash", transaction.hash.hex)]
        // Ethereum's view of a Klaytn transaction fills in the addresses that its type does not have.
        guard transaction.klaytn == nil, index < result.senders.count else { return fields }
        let sender = result.senders[index]
        let created = transaction.to == nil ? createAddress(sender: sender, nonce: transaction.nonce) : nil
        fields += [("from", sender.hex), ("to", transaction.to?.hex)]
        // Some clients report the zero address or null after a failed creation.
        if created == nil || result.receipts[index].succeeded { fields.append(("contractAddress", created?.hex)) }
        return fields
    }

    private static func text(_ succeeded: Bool) -> String { succeeded ? "success" : "failure" }

    private static func firstDifference(_ ours: [Log], _ theirs: [Log]) -> (String, String) {
        guard ours.count == theirs.count, let (left, right) = zip(ours, theirs).first(where: { $0 != $1 }) else {
            return (ours.count.counted("log"), theirs.count.counted("log"))
        }
        func text(_ log: Log) -> String {
            "\(log.address) with \(log.topics.map(\.hex).joined(separator: ", ")) and \(log.data.hex)"
        }
        return (text(left), text(right))
    }

    /// Nil where the node has no way to tell them.
    private func receipts() async throws(RemoteFailure) -> [JSONValue]? {
        let calls = block.transactions.map { RemoteCall("eth_getTransactionReceipt", .string("\($0.hash)")) }
        do throws(RemoteFailure) {
            let whole = try await node.ask(RemoteCall("eth_getBlockReceipts", .quantity(block.header.number)))
            // A node that is still writing them has none of a block that it gives.
            guard whole.array?.isEmpty != true else { return nil }
            if let receipts = whole.array { return receipts }
            guard whole.isNull else {
                throw RemoteFailure(.malformed, "expected a list of receipts, found \(whole.kind)")
            }
        } catch {
            guard error.kind == .unknownMethod || error.kind == .absent else { throw error }
        }
        var receipts: [JSONValue] = []
        for answer in try await answers(to: calls) {
            guard let answer, !answer.isNull else { return nil }
            receipts.append(answer)
        }
        return receipts
    }

    private static func reading<Value>(_ body: () throws(JSONMismatch) -> Value) throws(RemoteFailure) -> Value {
        do throws(JSONMismatch) {
            return try body()
        } catch {
            throw RemoteFailure(.malformed, "a receipt: \(error)")
        }
    }

    /// One answer for each call; nil where the node refuses it.
    private func answers(to calls: [RemoteCall]) async throws(RemoteFailure) -> [JSONValue?] {
        var answers: [JSONValue?] = []
        for start in stride(from: 0, to: calls.count, by: Self.batchMax) {
            let batch = Array(calls[start..<min(start + Self.batchMax, calls.count)])
            let found: [Result<JSONValue, RemoteFailure>] = await node.ask(batch)
            if case .failure(let failure) = found[0], failure.kind == .silent { throw failure }
            answers += found.map { try? $0.get() }
        }
        if !calls.isEmpty, answers.allSatisfy({ $0?.isNull ?? true }) {
            throw RemoteFailure(.absent, "it does not answer \(calls[0].method)")
        }
        return answers
    }

    // MARK: State

    /// - Throws: `.absent` where nothing differs and something was not told, or not asked.
    private func stateDifference() async throws(RemoteFailure) -> Difference? {
        var gap: String?
        if let found = try await accountDifference(noting: &gap) { return found }
        if let found = try await slotDifference(noting: &gap) { return found }
        if max(result.changes.accounts.count, result.changes.storage.count) > Self.changesMax {
            gap = "only \(Self.changesMax.grouped) of the changed accounts and slots were compared"
        }
        if let gap { throw RemoteFailure(.absent, gap) }
        return nil
    }

    private func accountDifference(noting gap: inout String?) async throws(RemoteFailure) -> Difference? {
        let height: JSONValue = .quantity(block.header.number)
        let accounts = result.changes.accounts.prefix(Self.changesMax)
        let calls = accounts.flatMap {
            [
                RemoteCall("eth_getBalance", .string("\($0.address)"), height),
                RemoteCall("eth_getTransactionCount", .string("\($0.address)"), height),
            ]
        }
        let answers = try await answers(to: calls)
        for (index, answer) in answers.enumerated() {
            let change = accounts[index / 2]
            let isBalance = index.isMultiple(of: 2)
            let expected = isBalance ? change.after?.balance ?? 0 : UInt256(change.after?.nonce ?? 0)
            // For a state that it has pruned, Besu returns null as the balance but 0 as the nonce.
            guard isBalance || answers[index - 1]?.isNull != true else { continue }
            guard let found = answer?.string.flatMap({ try? UInt256(hex: $0) }) else {
                gap = "it does not return the \(isBalance ? "balance" : "nonce") of \(change.address)"
                continue
            }
            let field: StateDifference.Field = isBalance ? .balance : .nonce
            if let found = StateDifference(field, of: change.address, correct: expected, reported: found) {
                return Difference(found)
            }
        }
        return nil
    }

    private func slotDifference(noting gap: inout String?) async throws(RemoteFailure) -> Difference? {
        let slots = result.changes.storage.prefix(Self.changesMax)
        let calls = slots.map {
            RemoteCall(
                "eth_getStorageAt", .string("\($0.address)"), .string("\($0.slot.hash)"), .quantity(block.header.number)
            )
        }
        for (change, answer) in zip(slots, try await answers(to: calls)) {
            guard let text = answer?.string, let found = try? UInt256(hex: text) else {
                gap = "it does not return slot \(change.slot) of \(change.address)"
                continue
            }
            let difference: StateDifference? = .init(
                .storage, of: change.address, slot: change.slot, correct: change.after, reported: found)
            if let difference { return Difference(difference) }
        }
        return nil
    }
}
