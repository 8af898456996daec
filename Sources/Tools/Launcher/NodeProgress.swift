internal import ChainClient
internal import Configuration
internal import JSON
internal import Primitives

extension LocalNetwork {
    /// `arguments` as a command for this network that people can paste, between the marks that set it apart in a text.
    public func command(_ arguments: String) -> String { "`\(Invocation.testnet(arguments, in: folder.path))`" }

    /// What to say to whoever asks something of a network without a single process.
    public var isDown: TestnetError {
        .operation("the network is not running", reason: "start it with \(command("up"))")
    }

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
        let end = ContinuousClock.now + deadline
        while try await !isThere() {
            guard !Task.isCancelled else { throw .waitGivenUp }
            guard ContinuousClock.now < end else { throw .operation(complaint(), reason: reason()) }
            await pause(interval)
        }
    }

    /// How far a node is that has seen the sealed block at `height`: "cn3 has block 7", or what it has instead.
    ///
    /// Seeing is not having: whoever trusts the chain no further goes on following its seals.
    func progress(of node: NodeRecord, at height: Height) async -> String {
        let client = client(node, timeout: .seconds(2))
        defer { client.close() }
        let end = ContinuousClock.now + .seconds(2)
        while true {
            guard let head = try? await client.height() else { return "\(node.name) has seen block \(height)" }
            if head >= height { return "\(node.name) has block \(head)" }
            let stopped = try? await client.call("council_status")["stopped"]
            // It may still be writing what it has seen.
            if stopped?.isNull == false || ContinuousClock.now > end {
                let followed = (try? await client.followedHeight()) ?? head
                let seen = followed > head ? " and has seen block \(followed)" : ""
                let reason = stopped?["reason"]?.text.map { " (\(WatchFrame.cut($0, 100)))" } ?? ""
                return "\(node.name) is still at block \(head)\(reason)\(seen)"
            }
            await pause(.milliseconds(20))
        }
    }
}
