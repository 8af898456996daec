/// A command in the words of the user's shell.
public struct UserCommand: Sendable {
    private let text: String
    /// Where its words go.
    private let log: String

    /// How long it is waited for; it goes on after that.
    private static let deadline = Duration.seconds(60)

    public init(_ text: String, log: String) {
        (self.text, self.log) = (text, log)
    }

    /// Runs it with `argument` as its `$1`.
    ///
    /// - Throws: Where it cannot start, or ends with an error.
    public func run(_ argument: String) async throws(TestnetError) {
        let id = try Spawn.detached(executable: "/bin/sh", arguments: ["-c", text, "sh", argument], log: log)
        guard let code = await Spawn.exitCode(of: id, within: Self.deadline), code != 0 else { return }
        throw .operation("the command exited with code \(code)", reason: "see \(log)")
    }
}
