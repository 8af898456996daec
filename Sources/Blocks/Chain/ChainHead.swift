public import Primitives

/// The newest sealed block, or any other, as far as the next one depends on it: all but its transactions.
public struct ChainHead: Hashable, Sendable {
    public let header: Header
    public let `extension`: BlockExtension
    /// The hash of the block at `height`.
    public let hash: Hash32
    /// The last height that it covers: that of its header, or the end of its `EmptyRun`.
    public let height: Height
    /// Who sealed it; nil for genesis.
    public let certificate: CommitCertificate?

    /// - Parameter hash: That of the header.
    public init(header: Header, extension: BlockExtension, hash: Hash32, certificate: CommitCertificate?) {
        self.header = header
        self.extension = `extension`
        self.hash = `extension`.lastHash(ofBlock: hash)
        height = header.number &+ `extension`.runLength
        self.certificate = certificate
    }

    public init(_ block: Block, certificate: CommitCertificate?) {
        self.init(header: block.header, extension: block.extension, hash: block.hash, certificate: certificate)
    }
}
