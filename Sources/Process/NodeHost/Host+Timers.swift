import NIOCore
import Node

/// The deadlines of a node's timers. Most are replaced or cancelled long before they are due, so only the earliest has a
/// task on the event loop.
struct HostTimers {
    fileprivate var deadlines: [(timer: NodeTimer, due: NIODeadline)] = []
    fileprivate var alarm: (due: NIODeadline, task: Scheduled<Void>)?

    func isSet(_ timer: NodeTimer) -> Bool { deadlines.contains { $0.timer == timer } }

    mutating func cancel(_ timer: NodeTimer) { deadlines.removeAll { $0.timer == timer } }

    mutating func cancelAll() {
        deadlines = []
        alarm.take()?.task.cancel()
    }
}

extension Host {
    func set(_ timer: NodeTimer, after delay: Duration) {
        timers.cancel(timer)
        let due: NIODeadline = .now() + TimeAmount(delay)
        timers.deadlines.insert(
            (timer, due), at: timers.deadlines.firstIndex { $0.due > due } ?? timers.deadlines.count)
        setAlarm()
    }

    private func setAlarm() {
        guard let due = timers.deadlines.first?.due, due < timers.alarm?.due ?? .distantFuture else { return }
        timers.alarm?.task.cancel()
        timers.alarm = (due, loop.scheduleTask(deadline: due) { self.assumeIsolated { $0.fireDueTimers() } })
    }

    private func fireDueTimers() {
        let now: NIODeadline = .now()
        // The alarm stays set meanwhile, so that the timers which these events set schedule nothing.
        while let (timer, due) = timers.deadlines.first, due <= now {
            timers.deadlines.removeFirst()
            // People set clocks while nodes run, and virtual machines wake up in another hour.
            if timer == .maintenance { readClock() }
            if timer == .maintenance { announceSnapshotHold() }
            handle(.timer(timer))
        }
        timers.alarm = nil
        setAlarm()
    }
}
