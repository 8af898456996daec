import Configuration
import JSON
import NodeAPI
import Primitives

extension Discrepancy {
    /// Reads a line of the findings file.
    init(line: Bytes, of file: String) throws(ConfigurationError) {
        let json: JSONValue = try .init(parsing: line, file: file)
        do { try self.init(json: json) } catch { throw ConfigurationError(error, file: file) }
    }

    /// The finding in words, with who sealed the block.
    var text: String {
        guilty.isEmpty ? sentence : "\(sentence) Sealed by \(guilty.map(\.hex).joined(separator: ", "))."
    }

    /// Only the parts that make two findings the same one, however each is worded.
    var key: Discrepancy {
        var key: Discrepancy = .init(kind, at: height, block, rule: rule, "", expected: "", found: "", node: "")
        // A block is wrong whichever node has served it; an answer or a history belongs to its node.
        if kind == .answer || kind == .history {
            (key.transaction, key.account, key.slot, key.node) = (transaction, account, slot, node)
        }
        return key
    }

    /// Whether a run under the rules with this digest judges the block again. What a node has answered stays a finding.
    func isUnconfirmed(under digest: Hash32?) -> Bool {
        switch kind {
        case .answer, .history: false
        // These have kept their block out of the verified chain, so every run meets it again.
        case .result: true
        case .rules where !guilty.isEmpty: true
        case .rules, .seals: rulesDigest != digest
        }
    }
}
