public import Chain
public import JSON
import Primitives

extension LogsBloom: HexReadable {
    public static var form: String { "\(byteCount) bytes in hex" }

    @unsafe public init?(digits: UnsafeBufferPointer<UInt8>) {
        guard digits.count == 2 * LogsBloom.byteCount, let bytes = unsafe Bytes(digits: digits) else { return nil }
        self.init(bytes)
    }
}
