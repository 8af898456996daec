import ChainClient
import Synchronization
import Testing

@Suite struct SharedProbeTests {
    @Test func `callers that arrive during a run share the next one`() async {
        let (probe, runs) = (SharedProbe<Int>(), Counter())
        let (started, start) = AsyncStream<Void>.makeStream()
        let (released, release) = AsyncStream<Void>.makeStream()
        async let first = probe.result {
            start.finish()
            for await _ in released {}
            return runs.next()
        }
        for await _ in started {}
        let later = await probe.arrive(8, counting: runs) { release.finish() }
        #expect(await first == 1)
        #expect(later == Array(repeating: 2, count: 8))
        #expect(await probe.result { runs.next() } == 3)
    }
}

private final class Counter: Sendable {
    private let value = Atomic(0)

    func next() -> Int { value.add(1, ordering: .relaxed).newValue }
}

extension SharedProbe<Int> {
    /// The callers run on the actor, so the last one has made its request before anything can follow from `allArrived`.
    fileprivate func arrive(_ count: Int, counting runs: Counter, allArrived: @escaping @Sendable () -> Void) async
        -> [Int]
    {
        let (arrivals, callers) = (Counter(), 0..<count)
        let tasks = callers.map { _ in
            Task {
                if arrivals.next() == count { allArrived() }
                return await self.result { runs.next() }
            }
        }
        var results: [Int] = []
        for task in tasks { results.append(await task.value) }
        return results
    }
}
