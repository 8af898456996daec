internal import CZlib
public import Primitives

/// `bytes` compressed as gzip (RFC 1952), quickly rather than well; nil where zlib has no memory for it.
public func gzipped(_ bytes: Bytes) -> Bytes? {
    var stream = unsafe z_stream()
    // 16 more than the window's bits asks for gzip's header instead of zlib's.
    let begun = unsafe deflateInit2_(
        &stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
        Int32(MemoryLayout<z_stream>.size))
    guard begun == Z_OK else { return nil }
    defer { _ = unsafe deflateEnd(&stream) }
    var output = Bytes(repeating: 0, count: unsafe Int(deflateBound(&stream, UInt(bytes.count))))
    var isWhole = false
    unsafe bytes.withUnsafeBufferPointer { input in
        unsafe output.withUnsafeMutableBufferPointer { room in
            unsafe stream.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            unsafe stream.avail_in = UInt32(input.count)
            unsafe stream.next_out = room.baseAddress
            unsafe stream.avail_out = UInt32(room.count)
            isWhole = unsafe deflate(&stream, Z_FINISH) == Z_STREAM_END
        }
    }
    output.removeLast(unsafe Int(stream.avail_out))
    return isWhole ? output : nil
}
