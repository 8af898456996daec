package import ServiceHost

extension ServiceFleet {
    /// Repeats a GET request until its result satisfies the condition, and returns that result.
    @discardableResult
    package func wait<Value>(
        for what: String, at node: ServiceFolder, _ call: RouteCall<Value>, through period: Duration? = nil,
        until condition: (Value) -> Bool
    ) async throws -> Value {
        precondition(call.body == nil, "\(call.path) must not be repeated")
        return try call.value(
            of: await wait(for: what, at: node, path: call.path, through: period) { condition(try call.value(of: $0)) })
    }
}
