import Primitives

/// What TLS's application protocol negotiation (RFC 7301) carries for us: protocol, version and chain in one name. The
/// handshake's transcript covers it, so two nodes that agree on it have proved to each other that they mean one genesis.
public struct ChainProtocol {
    /// The version of the protocol that nodes talk with each other. Raise it with every change of the messages.
    public static let version: UInt64 = 3

    let genesisHash: Hash32

    /// What a dialer offers, each name after a byte with its length. The names of earlier releases follow its own only
    /// so that it learns the version of a listener that it must refuse.
    var offer: Bytes {
        (1...Self.version).reversed().map { Bytes("firetower/\($0)/\(genesisHash.hex.dropFirst(2))".utf8) }
            .flatMap { [UInt8($0.count)] + $0 }
    }

    /// Why a peer whose protocol has this name is refused. Nil if the name is ours.
    func refusal(of name: some Sequence<UInt8>) -> DisconnectReason? {
        let text: String = String(
            decoding: name.map { (32...126).contains($0) ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
        if text.utf8.elementsEqual(Self.firstName(in: offer)) { return nil }
        let parts: [Substring] = text.split(separator: "/")
        if parts.count > 2, parts[0] == "firetower", let version = UInt64(parts[1]), version != Self.version {
            return .otherVersion(ours: Self.version, theirs: version)
        }
        return .wrongChain(expected: genesisHash, found: text.isEmpty ? nil : text)
    }

    static func firstName(in offer: some Collection<UInt8>) -> Bytes {
        Bytes(offer.dropFirst().prefix(Int(offer.first ?? 0)))
    }
}
