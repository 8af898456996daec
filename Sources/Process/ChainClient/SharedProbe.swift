/// Runs an expensive probe once for many callers. Callers that arrive during a run share the next one, so that no result
/// is older than its request.
package actor SharedProbe<Value: Sendable> {
    private var latest: Task<Value, Never>?
    /// The run that has not begun yet.
    private var next: Task<Value, Never>?

    package init() {}

    package func result(of probe: @escaping @Sendable () async -> Value) async -> Value {
        if let next { return await next.value }
        let run = Task<Value, Never> { [previous = latest] in
            _ = await previous?.value
            next = nil
            return await probe()
        }
        (latest, next) = (run, run)
        return await run.value
    }
}
