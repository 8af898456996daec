/// The one number from which every option and every accident of a run is drawn.
public struct Seed: Sendable, Hashable, CustomStringConvertible {
    public let value: UInt64

    public init(_ value: UInt64) {
        self.value = value
    }

    public var description: String { "\(value)" }
}
