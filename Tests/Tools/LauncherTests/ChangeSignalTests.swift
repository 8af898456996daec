import Testing
import Waiting

struct `A change signal` {
    @Test func `ends each wait at its own timeout, although waits share timers`() async {
        let signal = ChangeSignal()
        let long = Task { await signal.wait(atMost: .seconds(3_600)) { signal.count > 0 } }
        await withTaskGroup { group in
            for milliseconds in [30, 10, 20, 10, 40] {
                group.addTask {
                    let start = ContinuousClock.now
                    await signal.wait(beyond: 0, atMost: .milliseconds(milliseconds))
                    #expect(ContinuousClock.now - start >= .milliseconds(milliseconds))
                }
            }
        }
        signal.notify()
        #expect(await long.value)
    }
}
