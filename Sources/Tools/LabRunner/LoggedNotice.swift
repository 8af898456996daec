package import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
internal import Primitives
internal import Synchronization

/// A line of a node's log that shows that the node has noticed a fault which has no proof.
///
/// A node keeps its latest ones for clients that cannot read its log. They get no text of the log.
package struct LoggedNotice: JSONDocument {
    var number: UInt64 = 0
    var notice: Expectation.Notice = .keyClash
    /// The addresses and hashes in the line, whole or shortened.
    var subjects: [String] = []

    package static let format: JSONFormat<Self> = .object("LoggedNotice", blank: Self()) { fields in
        fields.required("number", \.number, .quantity, "It increases with each notice, also across restarts.")
        fields.required("notice", \.notice, .choice(among: words.map(\.notice)) { "\($0)" })
        fields.required("subjects", \.subjects, .array(.string))
    }

    package static let method: MethodDeclaration<(UInt64?, Bool?), [LoggedNotice]> = .init(
        NetworkMethod.council_notices,
        "Returns the latest signs of faults that this node has logged, such as refused proposals.",
        .optional("after", .quantityArgument), .optional("droppedPeers", .flagArgument), result: "array of objects",
        .array(format))

    /// Words by which a node's log says what `Expectation.Notice` means.
    static let words: [(notice: Expectation.Notice, text: String)] = [
        (.keyClash, "same key"), (.voteLogRepaired, "vote log tail repaired"),
        (.stoppedFollowing, "STOPPED at block"), (.proposalRefused, "refused the proposal"),
        (.tooFewSeals, " seals"), (.unrequestedOverride, "that no client requested"),
        (.blobRejected, "rejected a wrong blob"), (.blobUnavailable, "blobs unavailable:"),
        (.blobArrived, "blobs arrived:"), (.peerDropped, "dropped peer "),
    ]

    /// A line about blobs has one whole hash, which is that of their block.
    var block: Hash32? { notice.isAboutBlobs ? subjects.compactMap { try? Hash32(hex: $0) }.first : nil }

    static func all(in line: String) -> [LoggedNotice] {
        // Contracts choose the text of console.log lines.
        guard !line.contains("console.log [") else { return [] }
        return words.filter { line.contains($0.text) }.map { word in
            let subjects: [Substring] = line.lowercased().split { !$0.isHexDigit && $0 != "x" }.filter {
                $0.hasPrefix("0x")
            }
            return LoggedNotice(notice: word.notice, subjects: subjects.map(String.init))
        }
    }

    private static let keptMax: Int = 1_024
    private static let kept: Mutex<[LoggedNotice]> = .init([])

    /// Takes each line of this process's log, which begins with the time and the level.
    package static func record(_ line: String) {
        guard !line.utf8.drop(while: { $0 != UInt8(ascii: " ") }).starts(with: " info ".utf8) else { return }
        for var notice in all(in: line) {
            kept.withLock { kept in
                notice.number = max((kept.last?.number ?? 0) + 1, System.wallMilliseconds())
                if kept.count == keptMax { kept.removeFirst() }
                kept.append(notice)
            }
        }
    }

    /// - Parameter droppedPeers: Whether to include that kind, which clients of earlier releases do not know.
    package static func recent(after number: UInt64, droppedPeers: Bool) -> [LoggedNotice] {
        kept.withLock { $0.filter { $0.number > number && (droppedPeers || $0.notice != .peerDropped) } }
    }
}
