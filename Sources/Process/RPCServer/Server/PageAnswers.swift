import Crypto
import NIOCore
import NIOHTTP1
import Page
import Primitives

// The page that people see in a browser: files that are part of the program.
extension HTTPService {
    /// The answer to whoever asks for a file of the page; nil where it is none that they want.
    ///
    /// At "/" clients that do not ask for HTML get what they always got.
    func pageFile(_ head: HTTPRequestHead, at path: String) -> HTTPAnswer? {
        guard head.method == .GET || head.method == .HEAD else { return nil }
        let isRoot = path == "/"
        if isRoot, !head.headers["accept"].contains(where: { $0.lowercased().contains("text/html") }) { return nil }
        return PageAnswers.files[isRoot ? "/index.html" : path].map { answer(with: $0, to: head) }
    }

    private func answer(with file: PageAnswers.File, to head: HTTPRequestHead) -> HTTPAnswer {
        let isKnown = head.headers[canonicalForm: "if-none-match"].contains { $0 == file.tag || $0 == "*" }
        var answer = HTTPAnswer(
            status: isKnown ? .notModified : .ok, contentType: file.contentType,
            body: isKnown ? ByteBuffer() : file.body)
        answer.headers = [
            // Asked for each time, and sent only where it has changed: a new program shows its own page at once.
            ("cache-control", "no-cache"), ("etag", file.tag), ("vary", "accept"),
            ("content-security-policy", policy(host: head.headers.first(name: "host"))),
            ("x-content-type-options", "nosniff"), ("referrer-policy", "no-referrer"),
        ]
        return answer
    }

    /// Scripts and styles from here alone, connections also to the other nodes, which have other ports.
    private func policy(host: String?) -> String {
        let name = host.flatMap { access.hostName($0) } ?? "localhost"
        return "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
            + "connect-src 'self' http://\(name):* ws://\(name):*; base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'none'"
    }
}

private enum PageAnswers {
    struct File: Sendable {
        let contentType: String
        let body: ByteBuffer
        /// Another one for other bytes.
        let tag: String

        init(_ file: PageFile) {
            (contentType, body) = (file.contentType, ByteBuffer(bytes: file.bytes))
            tag = "\"\(keccak256(file.bytes).hex.dropFirst(2).prefix(32))\""
        }
    }

    static let files = [String: File](
        uniqueKeysWithValues: PageFile.all.map { ("/\($0.name)", File($0)) })
}
