/// State that a server fetches on demand, such as that of a fork's origin.
package protocol RemoteState: Sendable {
    /// Grows whenever a read has to wait for a value.
    var missCount: Int { get }
    /// Whether the present task runs a read for `prefetch`, so that the read must have no side effect.
    var isPrefetching: Bool { get }
    /// Fetches the values that these reads need, together. A failure is left to the read that needs the value.
    func prefetch(for reads: [@Sendable () async -> Void]) async
}
