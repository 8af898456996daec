internal import Primitives

/// Encodes bytes as literals and copies from a reference that the decoder has too.
///
/// A delta is the byte 0 followed by operations. Each begins with a varint of its length times four, plus its `Operation`.
/// An RLP list never begins with 0, so a column can hold either.
enum Delta {
    fileprivate enum Operation: Int {
        /// The bytes follow.
        case literal
        /// A varint with the offset in the reference follows.
        case copy
        /// Copies the end of the reference.
        case suffix
    }

    fileprivate static let marker: UInt8 = 0
    /// Bytes of the longest varint. It covers every blob that SQLite stores.
    private static let varintBytesMax = 5

    static func isDelta(_ bytes: Bytes) -> Bool { bytes.first == marker }

    /// The delta that puts `middle` between a prefix and a suffix of the reference.
    static func joining(prefix: Int, _ middle: Bytes, suffix: Int) -> Bytes {
        var delta: Bytes = [marker]
        delta.append(.copy, length: prefix)
        delta.append(varint: 0)
        delta.append(literal: middle[...])
        delta.append(.suffix, length: suffix)
        return delta
    }

    /// Nil if `delta` is malformed or does not fit `reference`.
    static func decode(_ delta: Bytes, reference: Bytes) -> Bytes? {
        guard isDelta(delta) else { return nil }
        var (result, position): (Bytes, Int) = ([], 1)
        result.reserveCapacity(reference.count + delta.count)
        while position < delta.count {
            guard let code = varint(in: delta, at: &position) else { return nil }
            let length = code >> 2
            switch Operation(rawValue: code & 3) {
            case .literal where length <= delta.count - position:
                result += delta[position..<position + length]
                position += length
            case .copy:
                guard let offset = varint(in: delta, at: &position), offset + length <= reference.count else {
                    return nil
                }
                result += reference[offset..<offset + length]
            case .suffix where length <= reference.count:
                result += reference[(reference.count - length)...]
            default:
                return nil
            }
        }
        return result
    }

    private static func varint(in bytes: Bytes, at position: inout Int) -> Int? {
        var (value, count) = (0, 0)
        while count < varintBytesMax, position < bytes.count {
            let byte = bytes[position]
            value |= Int(byte & 0x7f) << (7 * count)
            (position, count) = (position + 1, count + 1)
            if byte < 0x80 { return value }
        }
        return nil
    }
}

/// Makes deltas against one reference. It finds matches greedily, through a hash table of the reference's four-byte words.
struct DeltaEncoder {
    private let reference: Bytes
    /// By the hash of a word: its offset in the reference, plus one.
    private var offsets: [UInt32]
    private let hashShift: UInt32
    private static let wordBytes = 4

    init(reference: Bytes) {
        self.reference = reference
        let bits = max(4, Int.bitWidth - reference.count.leadingZeroBitCount - 1)
        (offsets, hashShift) = ([UInt32](repeating: 0, count: 1 << bits), UInt32(32 - bits))
        // Backwards, so that the first of equal words wins: a run of zeros is then one copy.
        var offset = (reference.count / Self.wordBytes - 1) * Self.wordBytes
        while offset >= 0 {
            offsets[hash(reference, at: offset)] = UInt32(offset + 1)
            offset -= Self.wordBytes
        }
    }

    func encode(_ bytes: Bytes) -> Bytes {
        var delta: Bytes = [Delta.marker]
        delta.reserveCapacity(bytes.count / 2)
        var (encoded, position) = (0, 0)
        while position + Self.wordBytes <= bytes.count {
            let offset = Int(offsets[hash(bytes, at: position)]) - 1
            let length = offset < 0 ? 0 : matchLength(bytes, at: position, offset)
            guard length >= Self.wordBytes else {
                position += 1
                continue
            }
            var back = 0
            while back < offset, back < position - encoded, bytes[position - back - 1] == reference[offset - back - 1] {
                back += 1
            }
            delta.append(literal: bytes[encoded..<position - back])
            let isSuffix = offset + length == reference.count
            delta.append(isSuffix ? .suffix : .copy, length: back + length)
            if !isSuffix { delta.append(varint: offset - back) }
            position += length
            encoded = position
        }
        delta.append(literal: bytes[encoded...])
        return delta
    }

    private func matchLength(_ bytes: Bytes, at position: Int, _ offset: Int) -> Int {
        let lengthMax = min(bytes.count - position, reference.count - offset)
        var length = 0
        while length < lengthMax, bytes[position + length] == reference[offset + length] { length += 1 }
        return length
    }

    private func hash(_ bytes: Bytes, at position: Int) -> Int {
        let low = UInt32(bytes[position]) | UInt32(bytes[position + 1]) << 8
        let high = UInt32(bytes[position + 2]) | UInt32(bytes[position + 3]) << 8
        return Int(((high << 16 | low) &* 0x9e37_79b1) &>> hashShift)
    }
}

extension Bytes {
    fileprivate mutating func append(_ operation: Delta.Operation, length: Int) {
        append(varint: length << 2 | operation.rawValue)
    }

    fileprivate mutating func append(literal: ArraySlice<UInt8>) {
        guard !literal.isEmpty else { return }
        append(.literal, length: literal.count)
        self += literal
    }

    fileprivate mutating func append(varint value: Int) {
        var rest = value
        while rest >= 0x80 {
            append(UInt8(rest & 0x7f) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }
}
