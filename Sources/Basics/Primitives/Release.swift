/// The release of this program. All nodes of a network, and the commands that control it, must have the same one.
package enum Release {
    package static let version: String = "0.6.0"

    private static let acceptance: TaskLocal<Bool> = .init(wrappedValue: false)

    /// Whether the current task reads the files of a network as they are, whichever release runs it.
    package static var acceptsAny: Bool { acceptance.get() }

    package static func acceptingAny<Value, Failure>(_ body: () throws(Failure) -> Value) throws(Failure) -> Value {
        try acceptance.withValue(true) { Result { () throws(Failure) in try body() } }.get()
    }

    package static func acceptingAny(_ body: nonisolated(nonsending) () async throws -> Void) async throws {
        try await acceptance.withValue(true) { try await body() }
    }
}
