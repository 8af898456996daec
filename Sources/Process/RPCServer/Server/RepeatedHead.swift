import NIOCore
import NIOHTTP1
import Primitives

/// The head of a call as bytes, with a gap for the length of the body, and the same of its answer.
///
/// Nothing is parsed here. The decoder has read these bytes and the server has judged them, so both would say the same again.
struct RepeatedHead {
    private let beforeLength, afterLength: Bytes
    private let answerBeforeLength: ByteBuffer

    /// Nil unless `bytes` are exactly one plain request.
    ///
    /// - Parameters:
    ///   - head: What the decoder has made of their start.
    ///   - answer: What a result is sent with.
    init?(_ bytes: ByteBuffer, decodedAs head: HTTPRequestHead, answer: HTTPResponseHead) {
        guard head.version == .http1_1, head.isKeepAlive,
            !["transfer-encoding", "expect", "upgrade"].contains(where: head.headers.contains(name:)),
            let field = head.headers.firstIndex(where: { $0.name.lowercased() == "content-length" })
        else { return nil }
        func lines(_ fields: some Sequence<HTTPHeaders.Element>) -> String {
            fields.map { "\($0.name): \($0.value)\r\n" }.joined()
        }
        beforeLength = Bytes(
            "POST \(head.uri) HTTP/1.1\r\n\(lines(head.headers[..<field]))\(head.headers[field].name): ".utf8)
        afterLength = Bytes("\r\n\(lines(head.headers[field...].dropFirst()))\r\n".utf8)
        let others = answer.headers.filter { $0.name != "content-length" }
        answerBeforeLength = ByteBuffer(string: "HTTP/1.1 200 OK\r\n\(lines(others))content-length: ")
        guard body(of: bytes) != nil else { return nil }
    }

    /// Nil unless `bytes` are this head, its whole body and nothing more.
    func body(of bytes: ByteBuffer) -> Bytes? {
        let all = Bytes(buffer: bytes)
        guard all.starts(with: beforeLength) else { return nil }
        let digits = all[beforeLength.count...].prefix(Self.digitsMax).prefix { 48...57 ~= $0 }
        guard !digits.isEmpty, all[digits.endIndex...].starts(with: afterLength) else { return nil }
        let body = all[(digits.endIndex + afterLength.count)...]
        return body.count == digits.reduce(0) { 10 * $0 + Int($1 - 48) } ? Bytes(body) : nil
    }

    private static let digitsMax: Int = 8

    func answer(with body: ByteBuffer) -> ByteBuffer {
        var all = ByteBufferAllocator().buffer(capacity: answerBeforeLength.readableBytes + 16 + body.readableBytes)
        all.writeImmutableBuffer(answerBeforeLength)
        all.writeString(String(body.readableBytes))
        all.writeStaticString("\r\n\r\n")
        all.writeImmutableBuffer(body)
        return all
    }
}
