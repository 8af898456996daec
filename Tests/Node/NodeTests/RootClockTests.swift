import Testing

@testable import Node

@Suite
struct RootClockTests {
    private static let (start, day): (UInt64, UInt64) = (1_700_000_000_000, 86_400_000)

    /// The days by which the child is ahead after these readings of the root's offset and its own head, both in days.
    private func lead(after readings: [(root: Int64, child: UInt64)], atBlock head: UInt64 = 1) -> UInt64 {
        var clock = RootClock()
        for (root, child) in readings {
            let chain = Self.start + child * Self.day
            clock.follow(root * Int64(Self.day), machine: Self.start, chain: chain, head: 1, at: .zero)
        }
        return (clock.time(machine: Self.start, head: head) - Self.start) / Self.day
    }

    @Test func `a jump counts once, even if a block has it before the node reads it`() {
        #expect(lead(after: [(0, 0), (1, 0)]) == 1)
        #expect(lead(after: [(0, 0), (1, 1), (1, 1)]) == 1)
        #expect(lead(after: [(0, 0), (1, 0), (3, 0)]) == 3)
    }

    @Test func `a jump that is reverted before the next block has no effect`() {
        #expect(lead(after: [(0, 0), (1, 0), (0, 0)]) == 0)
    }

    @Test func `a child that is ahead of its root repeats a jump from its own time`() {
        #expect(lead(after: [(0, 0), (1, 0), (0, 1), (1, 1)]) == 2)
        #expect(lead(after: [(-9, 0), (-8, 0)]) == 1)
    }

    @Test func `a node gives up a jump that the council has not made`() {
        #expect(lead(after: [(-9, 0), (-8, 0)], atBlock: 5) == 0)
    }
}
