import JSON
import NIOCore
import Primitives

/// A method with one long string as its argument, whose calls may exceed `RPCLimits.bodyBytesMax`.
package struct LargeCall: Sendable {
    let method: String
    let bytesMax: Int

    /// What a call may have before its argument, and also after it.
    private static let marginBytes: Int = 1_024

    package init(method: String, bytesMax: Int) {
        self.method = method
        self.bytesMax = bytesMax
    }

    /// Whether `body` is one call of the method. Only its two ends are parsed, because this runs on the event loop.
    fileprivate func matches(_ body: ByteBufferView) -> Bool {
        guard body.count > 2 * Self.marginBytes else { return false }
        let middle: ByteBufferView = body.dropFirst(Self.marginBytes).dropLast(Self.marginBytes)
        // Without these, the part that is left out has no key and ends no string.
        guard !middle.contains(UInt8(ascii: "\"")), !middle.contains(UInt8(ascii: "\\")) else { return false }
        let ends: Bytes = Bytes(body.prefix(Self.marginBytes)) + body.suffix(Self.marginBytes)
        return (try? JSONParser.parse(ends))?["method"]?.string == method
    }
}

extension RPCLimits {
    /// The most bytes of one request that are received before it is known what it calls.
    var receivedBytesMax: Int { max(bodyBytesMax, largeCall?.bytesMax ?? 0) }

    /// The most frames of such a request.
    var receivedFramesMax: Int { webSocketFramesMax * receivedBytesMax / bodyBytesMax }

    /// Whether a complete request of at most `receivedBytesMax` is small enough for its method.
    func admits(_ body: ByteBuffer) -> Bool {
        body.readableBytes <= bodyBytesMax || largeCall?.matches(body.readableBytesView) == true
    }
}
