internal import Primitives

extension Duration {
    /// A measured time for people, rounded down: "840 ms", "2.5 s", "1,200 s".
    public var formattedTime: String {
        guard self >= .seconds(1) else { return "\(milliseconds) ms" }
        let (seconds, attoseconds) = components
        let tenths = attoseconds / 100_000_000_000_000_000
        return tenths == 0 ? "\(seconds.grouped) s" : "\(seconds.grouped).\(tenths) s"
    }
}
