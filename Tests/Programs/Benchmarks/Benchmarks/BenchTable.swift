import Foundation

/// A row of a table on paper: two names, then numbers.
enum BenchRow {
    static func text(_ name: String, _ kind: String, _ cells: String...) -> String {
        let head = name.padding(toLength: 28, withPad: " ", startingAt: 0)
        let form = kind.padding(toLength: 24, withPad: " ", startingAt: 0)
        return head + form + cells.map { String(repeating: " ", count: max(1, 15 - $0.count)) + $0 }.joined()
    }
}

/// The shortest of some runs, in seconds of processor time.
func leastSeconds(_ work: () throws -> Void) rethrows -> Double {
    var (least, rounds) = (Double.infinity, 0)
    let start = processorSeconds()
    repeat {
        let before = processorSeconds()
        try work()
        least = min(least, processorSeconds() - before)
        rounds += 1
    } while rounds < 5 || processorSeconds() - start < 0.3
    return least
}

private func processorSeconds() -> Double {
    var time = timespec()
    unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
}
