package import Primitives

/// The records that an off-chain node has stored.
///
/// A store that cannot read returns nothing and remembers the error. The next `commit` then throws.
package protocol DurableRecords: Sendable {
    func record(_ key: Bytes) -> Bytes?
    /// In the order of their keys.
    func records(startingWith prefix: Bytes) -> [Bytes]
    /// Returns when all writes are durable, or throws and makes none. A nil value deletes its record.
    ///
    /// - Throws: Also with nothing to write, if a read has failed. The node must then stop.
    func commit(_ writes: [(key: Bytes, value: Bytes?)]) throws(RecordFailure)
}

package struct RecordFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension UInt64 {
    /// Eight bytes, the most significant first, so that keys sort as the numbers do.
    package var keyBytes: Bytes { (0..<8).map { UInt8(truncatingIfNeeded: self >> (56 - 8 * $0)) } }

    package init(keyBytes: ArraySlice<UInt8>) { self = keyBytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
}
