package import NIOCore
package import NIOHTTP1
package import Primitives

/// The head of an HTTP message as bytes, with a gap for the length of the body.
///
/// On a keep-alive connection most messages repeat the head of the one before, and decoding, checking and encoding heads
/// is most of what a small call costs. Nothing is parsed here: a decoder has read these bytes and would say the same again.
package struct RepeatedHead {
    private let beforeLength, afterLength: Bytes

    private static let digitsMax: Int = 8

    /// Nil unless it is a plain POST, and the connection stays open.
    package init?(_ head: HTTPRequestHead) {
        guard head.method == .POST, head.version == .http1_1, head.isKeepAlive else { return nil }
        self.init("POST \(head.uri) HTTP/1.1", head.headers)
    }

    /// Nil unless the head gives the length of the body, and the connection stays open.
    package init?(_ head: HTTPResponseHead) {
        guard head.version == .http1_1, head.isKeepAlive else { return nil }
        self.init("HTTP/1.1 \(head.status.code) \(head.status.reasonPhrase)", head.headers)
    }

    private init?(_ startLine: String, _ headers: HTTPHeaders) {
        guard !["transfer-encoding", "expect", "upgrade"].contains(where: headers.contains(name:)),
            let field = headers.firstIndex(where: { $0.name.lowercased() == "content-length" })
        else { return nil }
        func lines(_ fields: some Sequence<HTTPHeaders.Element>) -> String {
            fields.map { "\($0.name): \($0.value)\r\n" }.joined()
        }
        beforeLength = Bytes("\(startLine)\r\n\(lines(headers[..<field]))\(headers[field].name): ".utf8)
        afterLength = Bytes("\r\n\(lines(headers[field...].dropFirst()))\r\n".utf8)
    }

    /// Nil unless `bytes` are this head, its whole body and nothing more.
    package func body(of bytes: ByteBuffer) -> Bytes? {
        let all = Bytes(buffer: bytes)
        guard let body = bodyRange(in: all), body.upperBound == all.count else { return nil }
        return Bytes(all[body])
    }

    /// The length of the body that must follow. Nil unless `bytes` are only this head, and it announces a body.
    package func awaitedLength(after bytes: ByteBuffer) -> Int? {
        bodyRange(in: Bytes(buffer: bytes)).flatMap { $0.first == bytes.readableBytes ? $0.count : nil }
    }

    private func bodyRange(in all: Bytes) -> Range<Int>? {
        guard all.starts(with: beforeLength) else { return nil }
        let digits = all[beforeLength.count...].prefix(Self.digitsMax).prefix { 48...57 ~= $0 }
        guard !digits.isEmpty, all[digits.endIndex...].starts(with: afterLength) else { return nil }
        let start: Int = digits.endIndex + afterLength.count
        return start..<start + digits.reduce(0) { 10 * $0 + Int($1 - 48) }
    }

    package func message(with body: ByteBuffer) -> ByteBuffer {
        var message: ByteBuffer = head(bodyLength: body.readableBytes)
        message.writeImmutableBuffer(body)
        return message
    }

    package func message(with body: Bytes) -> ByteBuffer {
        var message: ByteBuffer = head(bodyLength: body.count)
        message.writeBytes(body)
        return message
    }

    private func head(bodyLength: Int) -> ByteBuffer {
        let capacity: Int = beforeLength.count + Self.digitsMax + afterLength.count + bodyLength
        var head: ByteBuffer = ByteBufferAllocator().buffer(capacity: capacity)
        head.writeBytes(beforeLength)
        head.writeString(String(bodyLength))
        head.writeBytes(afterLength)
        return head
    }
}

/// A server's memory of a connection's last call, and of the head that a result for it is sent with.
package struct RepeatedCall {
    package let request, response: RepeatedHead

    /// Nil unless `bytes` are exactly one plain request.
    ///
    /// - Parameter head: What the decoder has made of their start.
    package init?(_ bytes: ByteBuffer, decodedAs head: HTTPRequestHead, response: HTTPResponseHead) {
        guard let request = RepeatedHead(head), request.body(of: bytes) != nil, let response = RepeatedHead(response)
        else { return nil }
        (self.request, self.response) = (request, response)
    }
}
