internal import NIOCore
internal import NIOHTTP1
internal import Primitives

/// What a server is asked.
struct ServerQuestion: Sendable {
    let body: Bytes
    /// The path of a report, such as "/ready", whose body tells more than its status; nil for JSON-RPC.
    var report: String?
}

struct ServerAnswer: Sendable {
    let head: HTTPResponseHead
    /// As it came: packed, perhaps.
    let body: Bytes

    var status: Int { Int(head.status.code) }
    var isGood: Bool { (200..<300).contains(status) }
    var isPacked: Bool {
        head.headers[canonicalForm: "Content-Encoding"].contains { $0.lowercased().hasSuffix("gzip") }
    }

    /// How long the server asks to be left alone, from when it answered: given in seconds, or as a date.
    var retryAfter: Duration? {
        guard let text = head.headers.first(name: "Retry-After") else { return nil }
        if let seconds = Int64(text), seconds >= 0 { return .seconds(min(seconds, ServerAnswer.pauseMax)) }
        guard let until = secondsSince1970(httpDate: text),
            let now = head.headers.first(name: "Date").flatMap(secondsSince1970(httpDate:))
        else { return nil }
        return .seconds(min(max(0, until - now), ServerAnswer.pauseMax))
    }

    /// Whoever asks for more than a day means that we should not come back.
    private static let pauseMax: Int64 = 86_400
}

/// A date as HTTP writes it (RFC 9110, section 5.6.7), such as `Sun, 06 Nov 1994 08:49:37 GMT`; nil for other texts.
func secondsSince1970(httpDate text: String) -> Int64? {
    let parts = text.split(whereSeparator: { " :,".contains($0) })
    let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
    let numbers = parts.map { Int64($0) }
    guard parts.count == 8, parts[7] == "GMT", let month = months.firstIndex(of: String(parts[2])),
        let day = numbers[1], let year = numbers[3], let hour = numbers[4], let minute = numbers[5],
        let second = numbers[6], (1970...9999).contains(year), (1...31).contains(day), (0..<24).contains(hour),
        (0..<60).contains(minute), (0...60).contains(second)
    else { return nil }
    // A year that begins in March ends with the day that only some have.
    let marchYear = month < 2 ? year - 1 : year
    let daysBefore = (153 * Int64((month + 10) % 12) + 2) / 5 + day - 1
    let days = 365 * marchYear + marchYear / 4 - marchYear / 100 + marchYear / 400 + daysBefore - 719_468
    return ((days * 24 + hour) * 60 + minute) * 60 + second
}

/// A request that waits for its response. Used on one event loop.
final class HTTPExchange {
    typealias Outcome = Result<ServerAnswer, RPCClientError>

    let question: ServerQuestion
    let deadline: NIODeadline
    /// Whether a connection was lost under it before.
    var isRepeated = false
    /// Is called once, by whoever takes the exchange out of the queue or off its connection.
    let completion: (Outcome) -> Void

    init(_ question: ServerQuestion, deadline: NIODeadline, completion: @escaping (Outcome) -> Void) {
        (self.question, self.deadline, self.completion) = (question, deadline, completion)
    }
}
