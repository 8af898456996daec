package import ArgumentParser
import ChainClient
import ServiceHost

/// The option of every command whose request a service must not perform twice.
package struct RequestOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A request with this id is never performed twice (default: a random one).", valueName: "number"))
    package var id: UInt64?

    package init() {}

    package func validate() throws { try checkOption(id, RequestID.range, "id") }

    /// The id to send. An earlier command may have sent one that the user names, so only the service can say that it failed.
    package func begin() -> UInt64 {
        guard let id else { return RequestID.random }
        Submissions.record("\(id)", advice: RequestID.advice(for: "\(id)"))
        return id
    }
}
