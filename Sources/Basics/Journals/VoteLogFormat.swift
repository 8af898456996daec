public import Primitives

/// How the vote log lies on disk: one header, then records end to end. Integers are big-endian.
///
/// ```
/// header:  magic 8 · genesis hash 32 · validator 20 · silent through 8 · CRC-32C of the 68 bytes before it 4
/// record:  length 4 · height 8 · CRC-32C of the payload 4 · CRC-32C of the 16 bytes before it 4 · payload
/// ```
///
/// A record's own header has a checksum, so that a flipped length never makes the records after it look like
/// a tail cut off by a crash.
public enum VoteLogFormat {
    public static let mark = FormatMark("FTVOTES1")
    public static let headerBytes = 72
    public static let recordHeaderBytes = 20
    /// The largest record: a proposal carries its block (EIP-7934: 8 MiB) and the justification.
    public static let recordBytesMax = 16 << 20
    /// No medium writes less than this at once: of a record that was cut off by a crash, whole sectors may be zeros.
    static let sectorBytes = 512
    /// Fewer zeros at the end may be a record's own.
    static let zerosMin = 16

    /// Bytes, and the height they belong to.
    public struct Record: Hashable, Sendable {
        public let height: Height
        public let payload: Bytes

        public init(height: Height, payload: Bytes) {
            self.height = height
            self.payload = payload
        }
    }

    /// Bytes that were once written whole have changed.
    public struct Damage: Error, Hashable, Sendable {
        /// In the file.
        public let offset: Int
        public let reason: String
    }

    public struct Header: Hashable, Sendable {
        /// What votes are signed for.
        public var genesis: Hash32
        public var validator: Address
        /// No vote up to this height: its log was lost. 0 where nothing was lost.
        public var silentThrough: Height

        public var bytes: Bytes {
            var bytes = mark.bytes + genesis.bytes + validator.bytes + silentThrough.bigEndianBytes
            bytes += Checksum.of(bytes).bigEndianBytes
            return bytes
        }

        /// Nil where `bytes` is not a whole header.
        public init?(_ bytes: Bytes) {
            guard bytes.count == headerBytes, Bytes(bytes[..<8]) == mark.bytes else { return nil }
            guard UInt32(bigEndian: bytes[68..<72]) == Checksum.of(Bytes(bytes[..<68])) else { return nil }
            self.init(
                genesis: Hash32(bytes[8..<40]), validator: Address(bytes[40..<60]),
                silentThrough: UInt64(bigEndian: bytes[60..<68]))
        }

        public init(genesis: Hash32, validator: Address, silentThrough: Height) {
            self.genesis = genesis
            self.validator = validator
            self.silentThrough = silentThrough
        }
    }

    public static func encode(_ record: Record, into bytes: inout Bytes) {
        let start = bytes.count
        bytes += UInt32(record.payload.count).bigEndianBytes
        bytes += record.height.bigEndianBytes
        bytes += Checksum.of(record.payload).bigEndianBytes
        bytes += Checksum.of(Bytes(bytes[start...])).bigEndianBytes
        bytes += record.payload
    }

    /// What a log file holds, up to the last whole record.
    public struct Contents: Sendable {
        public var records: [Record] = []
        /// Where the next record goes.
        public var end: Int

        public init(records: [Record] = [], end: Int) {
            (self.records, self.end) = (records, end)
        }
    }

    /// Reads the records after the header.
    ///
    /// A crash leaves a prefix of the bytes being written, or zeros where some of them should be: such a tail was never
    /// synced, so no vote in it was sent, and it is left out. Every other departure is damage.
    public static func read(_ file: Bytes) throws(Damage) -> Contents {
        var contents = Contents(end: headerBytes)
        while contents.end < file.count, let (record, end) = try record(at: contents.end, of: file) {
            contents.records.append(record)
            contents.end = end
        }
        return contents
    }

    /// The record that begins at `start`, and where it ends; nil where it is not whole.
    private static func record(at start: Int, of file: Bytes) throws(Damage) -> (Record, end: Int)? {
        let payloadStart = start + recordHeaderBytes
        guard payloadStart <= file.count, file[start...].contains(where: { $0 != 0 }) else { return nil }
        let header = Bytes(file[start..<start + 16])
        guard UInt32(bigEndian: file[start + 16..<payloadStart]) == Checksum.of(header) else {
            if isUnwritten(file, from: start, to: payloadStart) { return nil }
            throw Damage(offset: start, reason: "a record header has a wrong checksum")
        }
        let length = Int(UInt32(bigEndian: header[..<4]))
        guard length <= recordBytesMax else {
            throw Damage(
                offset: start, reason: "a record has \(length.grouped) bytes, the maximum is \(recordBytesMax.grouped)")
        }
        let end = payloadStart + length
        guard end <= file.count else { return nil }
        let payload = Bytes(file[payloadStart..<end])
        guard UInt32(bigEndian: header[12..<16]) == Checksum.of(payload) else {
            if isUnwritten(file, from: start, to: end) { return nil }
            throw Damage(offset: payloadStart, reason: "a record has a wrong checksum")
        }
        return (Record(height: UInt64(bigEndian: header[4..<12]), payload: payload), end)
    }

    /// Whether there are only zeros from the beginning of some sector on that lies inside these bytes of a record.
    private static func isUnwritten(_ file: Bytes, from start: Int, to end: Int) -> Bool {
        let written = (file.lastIndex { $0 != 0 } ?? -1) + 1
        let sector = (written + sectorBytes - 1) / sectorBytes * sectorBytes
        return start < sector && sector < end && file.count - sector >= zerosMin
    }
}

extension FixedWidthInteger {
    fileprivate var bigEndianBytes: Bytes {
        stride(from: Self.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: self >> Self($0)) }
    }

    fileprivate init(bigEndian bytes: some Collection<UInt8>) {
        self = bytes.reduce(0) { $0 << 8 | Self($1) }
    }
}
