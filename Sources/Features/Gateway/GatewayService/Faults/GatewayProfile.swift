package import GatewayAgents
import Primitives

/// Profiles are text with one rule per line. A `#` starts a comment.
package enum GatewayProfile {
    package static let rulesMax: Int = 256

    package static let builtIn: KeyValuePairs<String, String> = [
        "flaky": """
        latency delay=10ms jitter=60ms rate=30% per=request
        bad-gateway rate=3% per=request
        timeout delay=1s rate=1% per=request
        truncate rate=2% per=request
        reorder-batch rate=50%
        lost-transaction rate=5%
        timeout-after-send delay=1s rate=5% per=request
        ws-drop rate=3%
        ws-skip rate=3%
        ws-repeat rate=3%
        """,
        "rate-limited": """
        rate-limit delay=1s rate=5% per=request
        log-range limit=10
        batch-limit limit=10
        """,
        "lagging": """
        lag blocks=3 rate=40%
        null-receipt rate=20%
        missing-logs rate=20%
        """,
        "reorgs": """
        reorg depth=3 rate=25% transactions=random
        finality-lag blocks=6
        """,
    ]

    package static func text(ofProfile name: String) -> String? {
        builtIn.first { $0.key == name.lowercased() }?.value
    }

    package static let fileBytesMax: Int = 1 << 20
    private static let lineBytesMax: Int = 4_096

    package static func rules(in text: String) throws(ProfileError) -> [GatewayRule] {
        var rules: [GatewayRule] = []
        for (number, line) in zip(1..., text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)) {
            let content: Substring = Substring(line.utf8.prefix { $0 != UInt8(ascii: "#") })
            guard content.utf8.count <= lineBytesMax else {
                throw ProfileError("a fault has at most \(lineBytesMax.grouped) bytes", line: number)
            }
            guard !content.allSatisfy(\.isWhitespace) else { continue }
            guard rules.count < rulesMax else { throw ProfileError("more than \(rulesMax) faults", line: number) }
            do { rules.append(try GatewayRule(content)) } catch { throw error.at(line: number) }
        }
        return rules
    }
}
