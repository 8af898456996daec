/// A client, and optionally its version: whose reading of a genesis applies.
public struct ClientProfile: Hashable, Sendable, CustomStringConvertible {
    public enum Client: String, CaseIterable, Sendable {
        case besu, goquorum, geth

        var rules: any ClientRules.Type {
            switch self {
            case .besu: Besu.self
            case .goquorum: GoQuorum.self
            case .geth: Geth.self
            }
        }
    }

    public let client: Client
    /// Nil for the latest version.
    let version: ClientVersion?

    init(_ client: Client, _ version: ClientVersion? = nil) { (self.client, self.version) = (client, version) }

    /// Reads `NAME` or `NAME@VERSION` in any letter case, as `description` writes it.
    public init?(_ text: String) {
        let parts = text.lowercased().split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        guard let client = Client(rawValue: parts[0] == "quorum" ? "goquorum" : String(parts[0])) else { return nil }
        let version = parts.count == 2 ? ClientVersion(parts[1]) : nil
        guard parts.count == 1 || version != nil else { return nil }
        self.init(client, version)
    }

    /// Recognizes an answer to `web3_clientVersion`: "besu/v24.1.0/linux-x86_64/…", "Geth/v1.9.7-stable/…",
    /// "Geth/node1/v1.10.3-stable(quorum-v24.4.1)/…". Nil for other clients.
    init?(clientVersion text: String) {
        let parts = text.lowercased().split(separator: "/")
        // An identity that the operator chose may come before the version, which is followed by platform and runtime.
        let release = parts.dropFirst().last { $0.hasPrefix("v") && $0.contains(".") && ClientVersion($0) != nil }
        switch parts.first {
        case "besu": self.init(.besu, release.flatMap(ClientVersion.init))
        case "geth":
            if let quorum = release?.split(separator: "(").first(where: { $0.hasPrefix("quorum-") }) {
                self.init(.goquorum, ClientVersion(quorum.dropFirst("quorum-".count)))
            } else {
                self.init(.geth, release.flatMap(ClientVersion.init))
            }
        default: return nil
        }
    }

    public var description: String { version.map { "\(client.rawValue)@\($0)" } ?? client.rawValue }
}

/// A release number such as 24.4.1.
struct ClientVersion: Hashable, Comparable, Sendable, CustomStringConvertible {
    private let parts: [UInt16]

    init(_ parts: UInt16...) { self.parts = parts }

    /// Reads one to three numbers, with an optional "v" before them and a suffix such as "-stable" after them.
    init?(_ text: Substring) {
        let text = text.dropFirst(text.hasPrefix("v") ? 1 : 0).prefix { !"-+()".contains($0) }
        let numbers = text.split(separator: ".", omittingEmptySubsequences: false)
        parts = numbers.compactMap { UInt16($0) }
        guard parts.count == numbers.count, parts.count <= 3 else { return nil }
    }

    /// A number that is left out stands for the latest release of that line: 1.10 is not before 1.10.8.
    static func < (left: ClientVersion, right: ClientVersion) -> Bool {
        left.padded.lexicographicallyPrecedes(right.padded)
    }

    private var padded: [UInt16] { parts + repeatElement(.max, count: 3 - parts.count) }

    var description: String { parts.map(String.init).joined(separator: ".") }
}

extension ClientVersion? {
    /// Whether this is a version before `major.minor.patch`; the latest version (nil) is before none.
    func isBefore(_ major: UInt16, _ minor: UInt16 = 0, _ patch: UInt16 = 0) -> Bool {
        map { $0 < ClientVersion(major, minor, patch) } ?? false
    }
}
