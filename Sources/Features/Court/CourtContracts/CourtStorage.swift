import NativeCalls
public import Primitives

/// The parts of the court's storage that agents read directly.
public enum CourtStorage {
    /// Holds the number of moves.
    public static let countSlot: UInt256 = Docket.countSlot

    public static func slot(ofMove id: UInt64) -> UInt256 { UInt256(id) }

    /// The block in which a move was made, and so where its challenge period starts.
    ///
    /// - Parameter word: The value in the move's slot.
    public static func start(ofMoveIn word: UInt256) -> (height: Height, timestamp: UInt64) {
        let since = MoveStanding(word: word).since
        return (since.height, since.time)
    }

    /// How many blocks, a second apart, end a move's challenge period. Zero if it is over, or the move is decided.
    public static func blocksLeft(ofMoveIn word: UInt256, at height: Height, timestamp: UInt64) -> UInt64 {
        let move: MoveStanding = MoveStanding(word: word)
        guard move.verdict == .open else { return 0 }
        let (block, second): (Height, UInt64) = (move.since.height + move.window + 1, move.since.time + move.window)
        return max(block - min(block, height), second - min(second, timestamp))
    }
}
