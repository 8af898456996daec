import Testing

@testable import Node

@Suite struct SyncPaceTests {
    @Test func `the pace is that of recent blocks, and only of a lasting sync that advances`() {
        var pace = SyncPace()
        for height in 1...50 { pace.headMoved(to: UInt64(height), isFetching: true, at: .milliseconds(10 * height)) }
        #expect(pace.timePerBlock(at: .milliseconds(500)) == nil)
        for second in 1...30 { pace.headMoved(to: UInt64(50 + second), isFetching: true, at: .seconds(second)) }
        #expect(pace.timePerBlock(at: .seconds(30)) == .seconds(1))
        #expect(pace.timePerBlock(at: .seconds(41)) == nil)
        pace.headMoved(to: 81, isFetching: false, at: .seconds(31))
        #expect(pace.timePerBlock(at: .seconds(31)) == nil)
    }
}
