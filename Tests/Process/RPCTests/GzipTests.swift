import Compression
import NIOCore
import Primitives
import Testing

@testable import EthRPC
@testable import JSON
@testable import RPCServer

/// Packing for clients, and unpacking of files.
@Suite struct GzipTests {
    private static func packed(_ count: Int) throws -> Bytes {
        let bytes = try #require(gzipped(ByteBuffer(repeating: 7, count: count)))
        return Bytes(bytes.readableBytesView)
    }

    @Test func `a stream is unpacked up to the limit and not beyond`() throws {
        let packed = try Self.packed(100_000)
        #expect(isGzip(packed) && packed.count < 1_000)
        #expect(try gunzipped(packed, limit: 100_000) == Bytes(repeating: 7, count: 100_000))
        #expect(throws: GunzipError.tooLarge(limit: 99_999)) { try gunzipped(packed, limit: 99_999) }
    }

    @Test func `what was appended to a stream is unpacked too, and padding is nothing`() throws {
        let appended = try Self.packed(1_000) + Self.packed(70_000) + Self.packed(3)
        #expect(try gunzipped(appended, limit: 71_003) == Bytes(repeating: 7, count: 71_003))
        #expect(try gunzipped(appended + Bytes(repeating: 0, count: 512), limit: 71_003).count == 71_003)
        #expect(throws: GunzipError.tooLarge(limit: 71_002)) { try gunzipped(appended, limit: 71_002) }
        for rest in [[1], Bytes("more".utf8), try Bytes(Self.packed(3).dropLast())] as [Bytes] {
            #expect(throws: GunzipError.self) { try gunzipped(appended + rest, limit: 100_000) }
        }
    }

    @Test func `what is no whole stream is refused`() throws {
        let packed = try Self.packed(1_000)
        for bytes in [Bytes(packed.dropLast()), [], [0x1f, 0x8b], [1, 2, 3]] {
            #expect(throws: GunzipError.self) { try gunzipped(bytes, limit: 1_000) }
        }
    }
}
