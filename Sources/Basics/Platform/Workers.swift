@unsafe @preconcurrency internal import Dispatch
internal import Synchronization

/// A task executor with threads of its own, on which JSON-RPC methods run.
///
/// An `async` body blocks its worker while it reads the disk, and gives it up while it waits, so Swift's shared pool is
/// never blocked. The threads have room for the deepest recursion of the program, which is over the 1,024 nested calls of
/// a trace. Other threads get the system's default stack, which is 512 KiB on macOS.
package final class Workers: TaskExecutor {
    private struct Queue {
        var jobs: ArraySlice<UnownedJob> = []
        var threads: Int
        var isStopping: Bool = false
        var whenStopped: CheckedContinuation<Void, Never>?
    }

    /// A stack takes memory only as far as it is used.
    private static let stackBytes: Int = 16 << 20

    private let queue: Mutex<Queue>
    /// Counts the jobs, and at the end one more for each thread.
    private let available: DispatchSemaphore = .init(value: 0)

    package init(threads: Int) {
        queue = Mutex(Queue(threads: threads))
        for _ in 0..<threads { startThread() }
    }

    /// Runs `body` on a new worker. Child tasks stay there too.
    package static func run<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value
    {
        let workers: Workers = .init(threads: 1)
        let result: Result<Value, any Error> = await Task(executorPreference: workers, operation: body).result
        await workers.stop()
        return try result.get()
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job: UnownedJob = .init(job)
        let isQueued: Bool = queue.withLock { queue in
            if !queue.isStopping { queue.jobs.append(job) }
            return !queue.isStopping
        }
        // A late job runs all the same, because its task holds what others wait for.
        if isQueued { available.signal() } else { unsafe job.runSynchronously(on: asUnownedTaskExecutor()) }
    }

    /// Returns when the queued jobs have run and the threads have ended.
    package func stop() async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let threads: Int = queue.withLock { queue in
                guard !queue.isStopping else { return 0 }
                (queue.isStopping, queue.whenStopped) = (true, continuation)
                return queue.threads
            }
            if threads == 0 { continuation.resume() }
            for _ in 0..<threads { available.signal() }
        }
    }

    private func work() {
        while true {
            available.wait()
            guard let job = queue.withLock({ $0.jobs.popFirst() }) else { break }
            unsafe job.runSynchronously(on: asUnownedTaskExecutor())
        }
        queue.withLock { queue in
            queue.threads -= 1
            return queue.threads == 0 ? queue.whenStopped : nil
        }?.resume()
    }

    private func startThread() {
        var attributes: pthread_attr_t = .init()
        unsafe pthread_attr_init(&attributes)
        defer { unsafe pthread_attr_destroy(&attributes) }
        unsafe pthread_attr_setstacksize(&attributes, Self.stackBytes)
        unsafe pthread_attr_setdetachstate(&attributes, Int32(PTHREAD_CREATE_DETACHED))
        #if canImport(Darwin)
            var thread: pthread_t?
        #else
            var thread: pthread_t = .init()
        #endif
        let code: Int32 = unsafe pthread_create(
            &thread, &attributes,
            { (owner: UnsafeMutableRawPointer?) in
                if let owner = unsafe owner { unsafe Unmanaged<Workers>.fromOpaque(owner).takeRetainedValue().work() }
                return nil
            }, Unmanaged.passRetained(self).toOpaque())
        precondition(code == 0, "cannot start a thread: error \(code)")
    }
}
