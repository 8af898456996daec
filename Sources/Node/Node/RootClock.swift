import Primitives

/// How a child chain follows the time jumps of its root chain.
///
/// A child keeps its blocks if the root reverts a jump, and then stays ahead. So it repeats each jump from its own time.
struct RootClock: Sendable {
    /// If the other validators have missed a jump, they reject this node's timestamps for at most so many blocks.
    private static let jumpBlocksMax: Height = 4

    /// The root's latest clock offset, with the child's time and the node's uptime when it was read.
    private var reading: (offset: Int64, time: Int64, at: Duration)?
    private var jump: (time: Int64, expiry: Height)?

    /// The child's time in Unix milliseconds. It is never behind the machine's.
    func time(machine: UInt64, head: Height) -> UInt64 {
        let jumped: Int64 = jump.map { head < $0.expiry ? $0.time : 0 } ?? 0
        return max(machine &+ UInt64(clamping: reading?.offset ?? 0), UInt64(clamping: jumped))
    }

    /// - Parameter chain: The time of the child's head, plus what has passed since.
    mutating func follow(_ offset: Int64, machine: UInt64, chain: UInt64, head: Height, at now: Duration) {
        if let last = reading, case let change = offset &- last.offset {
            if change > 0 {
                // The head may include the jump already, which it could not at the previous reading.
                jump = (last.time &+ (now - last.at).milliseconds &+ change, head + Self.jumpBlocksMax)
            } else {
                jump?.time &+= change
            }
        }
        reading = (offset, 0, now)
        reading = (offset, Int64(clamping: max(chain, time(machine: machine, head: head))), now)
    }
}
