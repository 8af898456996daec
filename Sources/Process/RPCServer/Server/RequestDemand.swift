import NIOCore
import NIOHTTP1

// What a request wants, as far as its head tells, and whether it may have it.
extension HTTPService {
    enum Demand {
        /// A call, which is in the body.
        case call
        case report(Report)
        /// Messages instead of requests from here on.
        case webSocket
        /// The answer does not depend on the body.
        case answered(HTTPAnswer)
    }

    func demand(_ head: HTTPRequestHead, bodyLength: Int) -> Demand {
        let target = RequestTarget(head.uri)
        let isREST: Bool = handler?.isREST == true
        let isHandshake = !isREST && asksForWebSocket(head)
        if let refusal = refusal(ofHost: head.headers.first(name: "host")) ?? refusal(ofHost: target.authority) {
            return .answered(isHandshake ? refusal.closing : refusal)
        }
        if isHandshake { return webSocketRefusal(head).map(Demand.answered) ?? .webSocket }
        if head.method == .OPTIONS, target.path == "*" { return .answered(options(.page)) }
        if !isREST, head.method != .POST, BeaconRequest.start(in: target.path) != nil {
            if handler != nil, head.method == .GET || head.method == .HEAD { return .call }
            return demand(head, for: .beacon(head), bodyLength: bodyLength)
        }
        if handler == nil, let file = pageFile(head, at: target.path) { return .answered(file) }
        guard let report = Report.byPath[target.path] ?? (handler != nil || dispatcher.servesAnyPath ? .page : nil)
        else {
            return .answered(
                .text(
                    .notFound, "not found: the available paths are /, /methods, /health, /ready, /serving and /metrics")
            )
        }
        return demand(head, for: report, bodyLength: bodyLength)
    }

    private func demand(_ head: HTTPRequestHead, for report: Report, bodyLength: Int) -> Demand {
        let isREST: Bool = handler?.isREST == true
        switch head.method {
        case let method where report == .page && (method == .POST || (isREST && method != .OPTIONS)):
            return callRefusal(head, bodyLength: bodyLength).map(Demand.answered) ?? .call
        case .GET, .HEAD: return .report(report)
        case .OPTIONS: return .answered(preflight(head, report))
        default:
            let advice = report == .page ? "use POST for JSON-RPC requests" : "use GET for this path"
            var answer = HTTPAnswer.text(.methodNotAllowed, advice)
            answer.headers = options(report).headers
            return .answered(answer)
        }
    }

    private func callRefusal(_ head: HTTPRequestHead, bodyLength: Int) -> HTTPAnswer? {
        if let coding = head.headers.first(name: "content-encoding"), coding.lowercased() != "identity" {
            return .text(.unsupportedMediaType, "send the request without content-encoding")
        }
        if !isTrustedSource(head) {
            return .text(.unsupportedMediaType, "invalid content type, only application/json is supported")
        }
        return bodyLength > limits.receivedBytesMax ? tooLarge : nil
    }

    // MARK: Hosts and origins

    private func refusal(ofHost host: String?) -> HTTPAnswer? {
        guard let host, !access.allows(host: host) else { return nil }
        // Names are allowed at every port.
        let reason =
            access.hostName(host).map { advice(to: "rpcHostNames", allow: $0) }
            ?? "expected a host name and an optional port"
        return .text(.forbidden, "invalid host specified: \(reason)")
    }

    private func refusal(ofOrigin origin: String) -> HTTPAnswer {
        .text(.forbidden, "this origin is not allowed: \(advice(to: "rpcOrigins", allow: origin))")
    }

    /// Names the setting of the manifest and of a node's configuration that decides.
    private func advice(to setting: String, allow name: String) -> String {
        "add \"\(name.prefix(RPCError.echoedTextMax))\" to \(setting) in the manifest or the node's configuration"
    }

    /// A web page of a foreign origin can POST text or a form without asking; JSON it cannot, and a
    /// preflight it will not pass. What sends no Origin is no page and may call its JSON what it likes.
    private func isTrustedSource(_ head: HTTPRequestHead) -> Bool {
        let host = head.headers.first(name: "host")
        guard let origin = head.headers.first(name: "origin"), !access.allows(origin: origin, at: host) else {
            return true
        }
        let type = head.headers.first(name: "content-type")?.lowercased().prefix { $0 != ";" && $0 != " " }
        return type == "application/json"
    }

    private func options(_ report: Report) -> HTTPAnswer {
        var answer = HTTPAnswer(status: .noContent, contentType: "", body: ByteBuffer())
        answer.headers = [("allow", report == .page ? "POST, GET, HEAD, OPTIONS" : "GET, HEAD, OPTIONS")]
        return answer
    }

    /// What a browser asks before a page's request, or what anybody else asks who wants to know the methods.
    private func preflight(_ head: HTTPRequestHead, _ report: Report) -> HTTPAnswer {
        var answer = options(report)
        guard let origin = head.headers.first(name: "origin") else { return answer }
        guard access.allows(origin: origin, at: head.headers.first(name: "host")) else {
            return refusal(ofOrigin: origin)
        }
        answer.headers += [
            ("access-control-allow-methods", "POST, GET, OPTIONS"),
            // The origin is one that we trust: whatever its libraries add, for tracing say, may come.
            ("access-control-allow-headers", head.headers.first(name: "access-control-request-headers") ?? "*"),
            ("access-control-max-age", "600"),
        ]
        if head.headers.first(name: "access-control-request-private-network") == "true" {
            answer.headers.append(("access-control-allow-private-network", "true"))
        }
        return answer
    }

    // MARK: WebSocket

    private func asksForWebSocket(_ head: HTTPRequestHead) -> Bool {
        head.method == .GET && head.headers.contains(name: "upgrade")
            && head.headers[canonicalForm: "upgrade"].contains { $0.lowercased() == "websocket" }
    }

    /// Why a handshake leads to no WebSocket; nil where it does. A browser lets any page open one anywhere and read
    /// what comes, so its origin counts for more than with HTTP.
    private func webSocketRefusal(_ head: HTTPRequestHead) -> HTTPAnswer? {
        let host = head.headers.first(name: "host")
        if let origin = head.headers.first(name: "origin"), !access.allows(origin: origin, at: host) {
            return refusal(ofOrigin: origin).closing
        }
        guard head.headers[canonicalForm: "sec-websocket-version"] == ["13"] else {
            var answer = HTTPAnswer.text(.upgradeRequired, "only WebSocket version 13 is supported").closing
            answer.headers = [("sec-websocket-version", "13")]
            return answer
        }
        return head.headers[canonicalForm: "sec-websocket-key"].count == 1 ? nil : noHandshake
    }

    var noHandshake: HTTPAnswer {
        .text(.badRequest, "invalid WebSocket handshake: expected exactly one sec-websocket-key header").closing
    }

    /// What the answer to a handshake says beside what it must.
    func handshakeHeaders(to head: HTTPRequestHead) -> HTTPHeaders {
        // A browser that has offered subprotocols takes no answer without one. JSON-RPC has no name among them, so
        // whichever comes first is as good as another.
        guard let first = head.headers[canonicalForm: "sec-websocket-protocol"].first, !first.isEmpty else {
            return [:]
        }
        return ["sec-websocket-protocol": String(first)]
    }
}
