import Launcher
import Misconduct
import Primitives

extension FaultDefinition {
    /// Dropping, holding or repeating a message leaves no proof, because a network could do the same.
    var expectsProof: Bool {
        expectedRule.map { $0 != "none" } ?? (editsBlock || messages.contains(where: \.isForgery))
    }

    private static let shownEditsMax: Int = 8

    /// Describes a fault without a summary, such as a random one, by its edits and rules. Nil if it has none to show.
    func derivedSummary(valueLengthMax: Int) -> String? {
        var edits: [String] = []
        var rules: [Int: [String: String]] = [:]
        for (path, value) in settings.sorted(by: { $0.key < $1.key }) {
            let keys: [Substring] = path.lowercased().split(separator: ".", maxSplits: 2)
            let text: String = WatchFrame.cut(String(value.prefix(valueLengthMax + 1)), valueLengthMax)
            if keys.count == 3, keys[0] == "messages", let index = Int(keys[1]) {
                rules[index, default: [:]][String(keys[2])] = text
            } else if keys.count > 1, keys[0] != "expect" {
                edits.append("\(path)=\(text)")
            }
        }
        if edits.count > Self.shownEditsMax {
            edits = edits.prefix(Self.shownEditsMax) + ["and \((edits.count - Self.shownEditsMax).grouped) more"]
        }
        var parts: [String] = edits.isEmpty ? [] : [edits.joined(separator: " ")]
        parts += rules.sorted { $0.key < $1.key }.map { Self.summary(ofRule: $0.value) }
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }

    /// For example "commit messages from cn2 to cn1 in round 0 are dropped".
    private static func summary(ofRule rule: [String: String]) -> String {
        func entries(_ key: String) -> [(key: String, value: String)] {
            rule.filter { $0.key == key || $0.key.hasPrefix("\(key).") }.sorted { $0.key < $1.key }
        }
        var text: String = "\(rule["when.kind"] ?? "consensus") messages"
        for (key, words) in [("node", "from"), ("when.to", "to"), ("when.round", "in round")] {
            let values: [String] = entries(key).map(\.value)
            if !values.isEmpty { text += " \(words) \(values.joined(separator: ", "))" }
        }
        for (key, words) in [("do.set", "are altered"), ("do.both", "are also sent altered")] {
            let changes: [String] = entries(key).map { "\($0.key.dropFirst(key.count + 1))=\($0.value)" }
            if !changes.isEmpty { return "\(text) \(words) (\(changes.joined(separator: ", ")))" }
        }
        if let count = rule["do.repeat"] { return "\(text) are repeated \(count == "1" ? "once" : "\(count) times")" }
        if let round = rule["do.hold"] { return "\(text) are held until round \(round)" }
        return text + (rule["do"]?.lowercased() == "hold" ? " are held until the block is sealed" : " are dropped")
    }
}
