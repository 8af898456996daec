import NIOCore
import Primitives

/// Frames that are held back on one connection until they may leave, in their order.
struct HeldFrames {
    private var frames = CircularBuffer<(frame: Bytes, due: NIODeadline)>()
    /// Of the frames alone.
    private(set) var byteCount = 0

    var isEmpty: Bool { frames.isEmpty }
    var nextDue: NIODeadline? { frames.first?.due }

    /// A frame leaves no earlier than the one before it, as on TCP.
    mutating func append(_ frame: Bytes, due: NIODeadline) {
        frames.append((frame, Swift.max(due, frames.last?.due ?? due)))
        byteCount += frame.count
    }

    /// The next frame that may leave at `now`.
    mutating func take(at now: NIODeadline) -> Bytes? {
        guard let first = frames.first, first.due <= now else { return nil }
        frames.removeFirst()
        byteCount -= first.frame.count
        return first.frame
    }
}
