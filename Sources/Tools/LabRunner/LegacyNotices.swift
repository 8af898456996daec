import FaultCatalog
import NodeAPI

extension NoticeReport {
    /// The words in the logs of the releases without `council_notices`. Those logs can no longer change.
    private static let words: [(notice: NoticeKind, text: String)] = [
        (.keyClash, "same key"), (.voteLogRepaired, "vote log tail repaired"),
        (.stoppedFollowing, "STOPPED at block"), (.proposalRefused, "refused the proposal"),
        (.tooFewSeals, " seals"), (.unrequestedOverride, "that no client requested"), (.peerDropped, "dropped peer "),
    ]

    /// The notices in a line of such a log.
    static func all(inLegacyLog line: String) -> [NoticeReport] {
        // Contracts choose the text of these lines.
        guard !line.contains("console.log ["), !line.contains("vmLog of ") else { return [] }
        let subjects: [Substring] = line.lowercased().split { !$0.isHexDigit && $0 != "x" }.filter {
            $0.hasPrefix("0x")
        }
        return words.filter { line.contains($0.text) }.map {
            NoticeReport($0.notice, subjects: subjects.map(String.init))
        }
    }
}
