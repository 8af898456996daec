public import Chain
public import Primitives

/// A header and the seals that make it final.
public struct SealedHeader: Sendable, Hashable {
    public let header: Header
    public let hash: Hash32
    public let certificate: CommitCertificate

    public init(_ header: Header, hash: Hash32, certificate: CommitCertificate) {
        self.header = header
        self.hash = hash
        self.certificate = certificate
    }

    /// The certificate is not checked.
    public init(_ certified: CertifiedHeader) {
        self.init(certified.header, hash: certified.certificate.block, certificate: certified.certificate)
    }

    public var height: Height { header.number }
    public var certified: CertifiedHeader { CertifiedHeader(header: header, certificate: certificate) }
}

/// The latest sealed headers, as this node has taken them: what another certificate for one of their heights is held
/// against, and what the scores of validators are counted from.
public struct RecentSeals: Sendable {
    /// Announcements are compared with so many heights, and scores go back so far.
    public static let heightsMax = 256

    /// Ascending by height. Runs of derived blocks leave gaps.
    ///
    /// A slice drops its first element without moving the others.
    public private(set) var headers: ArraySlice<SealedHeader> = []

    /// - Parameter headers: In ascending order.
    public init(_ headers: [SealedHeader] = []) {
        for header in headers { add(header) }
    }

    public subscript(height: Height) -> SealedHeader? {
        headers.indices.last { headers[$0].height <= height }.flatMap {
            headers[$0].height == height ? headers[$0] : nil
        }
    }

    /// Adds the next header. One that is not above the last replaces all others.
    public mutating func add(_ header: SealedHeader) {
        if let last = headers.last, header.height <= last.height { headers = [] }
        headers.append(header)
        if headers.count > Self.heightsMax { headers.removeFirst() }
        if headers.startIndex > Self.heightsMax { headers = Array(headers)[...] }
    }
}
