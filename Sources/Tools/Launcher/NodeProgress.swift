internal import ChainClient
internal import Incidents
internal import JSON
internal import NodeAPI
internal import Primitives
internal import Waiting

extension NetworkView {
    /// `arguments` as a command for this network that people can paste, between the marks that set it apart in a text.
    package func command(_ arguments: String) -> String { "`\(location.command(arguments))`" }

    /// Asks again and again, until something is there.
    ///
    /// - Parameters:
    ///   - complaint: What is said after `deadline`: "block 7 did not come".
    ///   - reason: The rest of it.
    /// - Throws: `.waitGivenUp` on Ctrl-C.
    package func wait(
        within deadline: Duration, every interval: Duration = .milliseconds(50),
        orSay complaint: @autoclosure () -> String, _ reason: @autoclosure () -> String,
        until isThere: () async throws(TestnetError) -> Bool
    ) async throws(TestnetError) {
        if try await Poll(every: interval, atMost: deadline).until(isThere) { return }
        throw Task.isCancelled ? .waitGivenUp : .operation(complaint(), reason: reason())
    }

    /// How far a node is that has seen the sealed block at `height`: "cn3 has block 7", or what it has instead.
    ///
    /// Seeing is not having: whoever trusts the chain no further goes on following its seals.
    func progress(of node: NodeRecord, at height: Height) async throws(TestnetError) -> (hasBlock: Bool, text: String) {
        let client: RPCClient = client(node, timeout: Readiness.deadline)
        do throws(RPCClientError) {
            let head: Height = try await client.height()
            guard head < height else { return (true, "\(node.name) has block \(head)") }
            let reason: String? = try await client.call(CouncilAPI.status()).stopped?.reason
            let followed: Height = try await client.followedHeight()
            let text: String =
                "\(node.name) is still at block \(head)" + (reason.map { " (\(WatchFrame.cut($0, 100)))" } ?? "")
                + (followed > head ? " and has seen block \(followed)" : "")
            return (false, text)
        } catch { throw .unanswered(node: node.name, error) }
    }
}
