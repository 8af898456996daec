import Foundation
import Testing

@testable import Launcher

@Suite struct StopSignalsTests {
    /// In a process of its own, because it changes what signals do. A lost signal ends it by the alarm.
    @Test func `a listener that follows another one hears every signal`() async {
        await #expect(processExitsWith: .success) {
            alarm(60)
            for _ in 0..<500 {
                await untilInterrupted {}
                let signals = StopSignals()
                kill(getpid(), SIGTERM)
                let name = await signals.first()
                signals.stop()
                if name != "terminated" { exit(1) }
            }
        }
    }

    @Test func `a listener still hears signals after an inner one has stopped`() async {
        await #expect(processExitsWith: .success) {
            alarm(60)
            let outer = StopSignals()
            await untilInterrupted {}
            kill(getpid(), SIGINT)
            if await outer.first() != "interrupted" { exit(1) }
        }
    }
}
