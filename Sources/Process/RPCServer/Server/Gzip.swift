import Compression
import NIOCore
import Primitives

/// `body` compressed as gzip; nil where zlib has no memory for it.
func gzipped(_ body: ByteBuffer) -> ByteBuffer? {
    Compression.gzipped(Bytes(body.readableBytesView)).map { ByteBuffer(bytes: $0) }
}
