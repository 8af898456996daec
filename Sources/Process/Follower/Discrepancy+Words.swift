import EthereumChain
import NodeAPI
import Primitives

// What does not agree, in sentences for people who run no node.

extension Discrepancy {
    /// An answer that contradicts itself.
    init(_ failure: RemoteFailure, by node: String, at height: Height) {
        self.init(
            .answer, at: height, .zero, rule: "block",
            "\(node) returned an invalid response for block \(height): \(failure.reason).",
            expected: "a valid response", found: failure.reason, node: node)
    }

    /// An answer about a block that is right itself.
    init(_ difference: Difference, answeredBy node: String, about block: EthereumBlock) {
        let place = difference.transaction.map { " of transaction \($0)" } ?? ""
        self.init(
            .answer, at: block.header.number, block.hash, rule: "answer",
            "\(node) returned a wrong answer about block \(block.header.number): \(difference.subject)\(place) should "
                + "be \(difference.expected), not \(difference.found).",
            expected: difference.expected, found: difference.found, node: node)
        add(difference)
    }

    /// A block that only this node tells.
    init(_ flaw: BlockFlaw, of block: PreparedBlock, toldBy node: String) {
        // A detached block may well be sealed, on another history.
        let defect: String = flaw.kind == .history ? "contradicts its own history" : "its network did not seal"
        self.init(
            .answer, at: block.height, block.block.hash, rule: flaw.rule,
            "\(node) returned a block \(block.height) that \(defect): \(flaw.reason).",
            expected: flaw.expected, found: flaw.found, node: node)
    }

    /// A block that its network has.
    init(_ flaw: BlockFlaw, of block: PreparedBlock, sealedBy sealers: [Address], toldBy node: String) {
        let consent = sealers.isEmpty ? "" : ", though \(sealers.count.counted("validator")) sealed it"
        self.init(
            flaw.kind, at: block.height, block.block.hash, rule: flaw.rule,
            "Block \(block.height) is wrong\(consent): \(flaw.reason).", expected: flaw.expected, found: flaw.found,
            node: node)
        guilty = sealers
    }

    init(historyAt height: Height, checked: Hash32, toldNow: Hash32, by node: String) {
        self.init(
            .history, at: height, toldNow, rule: "history",
            height == 0
                ? "\(node) belongs to another network: its block 0 is \(toldNow), not \(checked)."
                : "\(node) returned a history that differs from the verified one, starting at block \(height).",
            expected: "\(checked)", found: "\(toldNow)", node: node)
    }

    /// Names what is wrong first.
    mutating func add(_ difference: Difference) {
        (transaction, account, slot) = (difference.transaction, difference.account, difference.slot)
        guard kind == .result else { return }
        let place = difference.transaction.map { " of transaction \($0)" } ?? ""
        let subject = difference.subject.prefix(1).uppercased() + difference.subject.dropFirst()
        sentence += " \(subject)\(place) should be \(difference.expected), not \(difference.found)."
        (expected, found) = (difference.expected, difference.found)
    }
}
