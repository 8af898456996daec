package import NIOCore
import NIOPosix
import Primitives
import Providers
import Synchronization

/// The client through which forks, `follow` and the gateway reach other nodes (docs/reference/providers.md).
///
/// `ask` reads, with batches and retries. `relay` passes a request on as it is. Both fail over between the upstreams.
package final class UpstreamClient: Sendable {
    package struct Options: Sendable {
        package var connection: RPCClientOptions = .init()
        package var clock: any UpstreamClock = RealUpstreamClock()
        /// For an upstream without TLS. Others are further away, and get `hostedProbeTimeout`.
        package var probeTimeout: Duration = UpstreamClient.hostedProbeTimeout
        /// Whether an upstream must have every block that was seen before it takes over. Otherwise it only needs the
        /// pinned block.
        package var followsHead: Bool = false
        /// Between the probes of a failover that follows the head.
        package var probeInterval: Duration = .milliseconds(25)
        /// Why a chain id could not be used even by itself, for the error about URLs of different chains.
        package var chainProblem: @Sendable (UInt64) -> String? = { _ in nil }
        package var log: @Sendable (String) -> Void = { _ in }

        package init() {}
    }

    /// Why an attempt at one upstream has not settled a request.
    struct AttemptFailure {
        let reason: String
        /// False if it responds, so that it stays in use unless another is as far.
        var isDown: Bool = false
        var retryAfter: Duration?
        var mayRepeat: Bool = true
    }

    struct State {
        /// The upstream that has last settled a request. `NodeChoice` decides instead if the client follows the head.
        var latest: Int = 0
        var pin: (height: Height, hash: Hash32)?
        var chainID: UInt64?
        /// The upstreams that have shown the pinned block, or the chain id while there is none.
        var admitted: Set<Int> = []
        var refusesBareSlots: Bool = false
        var isChoosing: Bool = false
        /// The upstreams that a probe has last seen on another chain.
        var strangers: Set<Int> = []
    }

    package let upstreams: [Upstream]
    package let nodes: NodeSelector
    /// By upstream, for calls that must not be repeated. Only their timeout ends them, and no failover does.
    let senders: [RPCClient]
    package let options: Options
    let state: Mutex<State> = Mutex(State())

    private static let hostedProbeTimeout: Duration = .seconds(5)
    /// For a request at the head. A single upstream gets a second attempt, because its connection may have been stale.
    private static let attemptsMax: (several: Int, single: Int) = (4, 2)

    package init(_ upstreams: [Upstream], _ options: Options, on loop: (any EventLoop)? = nil) {
        let loop: any EventLoop = loop ?? MultiThreadedEventLoopGroup.singleton.next()
        let clients: [NodeSelector.Clients] = upstreams.map { upstream in
            var own: RPCClientOptions = options.connection
            // Compression is not worth its time between nearby nodes.
            own.takesPacked = upstream.address.isProvider && !upstream.address.isLoopback
            own.transport = upstream.transport
            var probing: RPCClientOptions = own
            probing.timeout = min(
                own.timeout, upstream.address.isSecure ? Self.hostedProbeTimeout : options.probeTimeout)
            return (RPCClient(upstream.address, own, on: loop), RPCClient(upstream.address, probing, on: loop))
        }
        senders = clients.map { RPCClient($0.client.address, $0.client.options, on: loop) }
        let members: [NodeChoice.Member] = upstreams.map {
            .init(isPreferred: $0.isPreferred, isHosted: $0.address.isSecure)
        }
        nodes = NodeSelector(
            clients, NodeChoice(members, keepsChain: true), chainID: nil, timeout: options.connection.timeout,
            clock: options.clock)
        (self.upstreams, self.options) = (upstreams, options)
    }

    package var hasSeveral: Bool { upstreams.count > 1 }

    /// The upstream that got the latest requests.
    package var latest: Int { options.followsHead ? choice.current : state.withLock { $0.latest } }

    /// Fails the requests that are under way.
    package func close() {
        for index in upstreams.indices {
            nodes[index].client.close()
            senders[index].close()
        }
    }

    /// Makes an attempt at one upstream after another, until one settles the request or none is left to try.
    ///
    /// - Throws: If the client follows the head, and no upstream is far enough.
    func failingOver(from first: Int? = nil, _ attempt: (Int) async -> AttemptFailure?) async throws(ProviderError) {
        let start: Int = latest
        let count: Int =
            !options.followsHead ? upstreams.count : hasSeveral ? Self.attemptsMax.several : Self.attemptsMax.single
        for number in 0..<count {
            let index: Int =
                if number == 0, let first { first } else if options.followsHead { try await chosen() } else {
                    (start + number) % upstreams.count
                }
            guard let failure = await attempt(index) else { return state.withLock { $0.latest = index } }
            if options.followsHead, failure.isDown {
                abandon(index, because: failure.reason)
            } else if options.followsHead {
                guard await leave(index, because: failure.reason, for: failure.retryAfter) else { return }
            }
            guard failure.mayRepeat else { return }
        }
    }
}
