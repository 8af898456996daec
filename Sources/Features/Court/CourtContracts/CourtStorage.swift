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
}
