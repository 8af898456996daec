public import Primitives

/// What editors save plain text in.
public enum TextEncoding {
    /// `bytes` as UTF-8 without a byte-order mark, where they are UTF-8 or UTF-16; others as they are.
    ///
    /// For text that begins with ASCII, as JSON and hex do: there zeros tell UTF-16 also without a mark.
    public static func utf8(_ bytes: Bytes) -> Bytes {
        if bytes.starts(with: [0xef, 0xbb, 0xbf]) { return Bytes(bytes[3...]) }
        guard bytes.count >= 2 else { return bytes }
        let isLittleEndian: Bool
        switch (bytes[0], bytes[1]) {
        case (0xff, 0xfe), (1..., 0): isLittleEndian = true
        case (0xfe, 0xff), (0, 1...): isLittleEndian = false
        default: return bytes
        }
        let units = stride(from: 0, to: bytes.count - 1, by: 2).map { index in
            let (first, second) = (UInt16(bytes[index]), UInt16(bytes[index + 1]))
            return isLittleEndian ? second << 8 | first : first << 8 | second
        }
        let text = units.first == 0xfeff ? units[1...] : units[...]
        return Bytes(String(decoding: text, as: UTF16.self).utf8)
    }
}
