/// What a request line names (RFC 9112, 3.2): a path of ours, or a whole URL, as clients send it to a proxy.
struct RequestTarget: Equatable {
    /// Host and port of a whole URL; nil where only a path is named.
    let authority: String?
    /// Without the query, and without slashes at its end: "/" or "/health".
    let path: String

    init(_ text: String) {
        // What nearly every request has.
        if text == "/" {
            (authority, path) = (nil, text)
            return
        }
        var rest = text.prefix { $0 != "?" && $0 != "#" }
        var authority: String?
        let small = rest.lowercased()
        if let scheme = ["http://", "https://", "ws://", "wss://"].first(where: { small.hasPrefix($0) }) {
            rest = rest.dropFirst(scheme.count)
            let end = rest.firstIndex(of: "/") ?? rest.endIndex
            // A name and password before the host are nobody's here.
            authority = String(rest[..<end].split(separator: "@", omittingEmptySubsequences: false).last ?? "")
            rest = rest[end...]
        }
        while rest.hasSuffix("/") { rest = rest.dropLast() }
        (self.authority, path) = (authority, rest.isEmpty ? "/" : String(rest))
    }
}
