public import Primitives

/// A value that changes at certain heights or times.
public struct Schedule<Value: Hashable & Sendable>: Hashable, Sendable {
    private struct Change: Hashable, Sendable {
        let start: UInt64
        /// Whether `start` is a timestamp instead of a height.
        let isTime: Bool
        let value: Value
    }

    /// Ascending, the first at 0.
    private var changes: [Change]

    public init(_ first: Value) {
        changes = [Change(start: 0, isTime: false, value: first)]
    }

    /// Lets `value` apply from `start` until the next change.
    ///
    /// - Parameter isTime: Whether `start` is a timestamp in seconds instead of a height.
    public mutating func change(from start: UInt64, isTime: Bool = false, to value: Value) {
        changes.removeAll { $0.start == start }
        changes.append(Change(start: start, isTime: isTime, value: value))
        changes.sort { $0.start < $1.start }
    }

    /// The value for the block at `height`.
    ///
    /// - Parameter timestamp: Of that block. It may be omitted for a schedule that changes by height only.
    public subscript(height: Height, at timestamp: UInt64 = 0) -> Value {
        (changes.last { $0.start <= ($0.isTime ? timestamp : height) } ?? changes[0]).value
    }

    /// The value for the block that `header` begins.
    public subscript(header: EthereumHeader) -> Value { self[header.number, at: header.timestamp] }

    /// Every value that ever applies.
    public var values: [Value] { changes.map(\.value) }
}
