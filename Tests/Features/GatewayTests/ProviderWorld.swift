import ChainClient
import EthRPC
import JSON
import NIOCore
import NIOPosix
import Primitives
import Providers
import RPCServer

@testable import GatewayService

/// The gateway's pool and feed in front of providers that lag, throttle, omit logs, reorganize and die.
final class ProviderWorld {
    private var random: SeededGenerator
    /// Every state that the chain has had, with the number of reorganizations before it.
    private var history: [(blocks: [ProvidedBlock], reorgs: Int)]
    /// By provider: the state in `history` that it has reached.
    private var versions: [Int]
    private let providers: [SimulatedProvider]
    /// The provider that serves a longer chain with another genesis.
    private let stranger: Int?
    private let clock = ProviderClock()
    private let pool: UpstreamPool
    private let feed: GatewayFeed
    private var filter: UInt256 = 0
    private var serial: UInt64 = 1_000
    /// The last height that a client was given, and the branch that it came from.
    private var shown: (height: Height, reorgs: Int) = (0, 0)
    private var removals = 0
    private let isHosted: Bool

    private static let start = ProvidedBlock.chain(of: 13)
    private static let otherChain = ProvidedBlock.chain(of: 200, from: 100, logCount: 1)

    /// The topics of the logs that the filter's owner holds, after it has applied all removals.
    private(set) var held: [JSONValue?] = []
    private(set) var problems: [String] = []

    init(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let (count, isHosted) = (Int(random.pick(1...4)), random.pick(0...1) == 0)
        let stranger = count > 2 && random.pick(0...2) == 0 ? 2 : nil
        providers = (0..<count).map { index in
            let provider = SimulatedProvider(index == stranger ? Self.otherChain : Self.start, seed: random.next())
            provider.change { behavior in
                // The gateway would refuse to start if it saw the stranger.
                (behavior.isDown, behavior.batchMax) = (index == stranger, random.oneOf([1, 3, 100, 100]))
                behavior.batchRefusal = random.oneOf([.errorForEachCall, .unnamedLimit, .errorForFirstCall])
            }
            return provider
        }
        var settings = Gateway.Settings(
            upstreams: try providers.map { try $0.upstream(isHosted: isHosted, isPreferred: random.pick(0...2) == 0) },
            listen: Endpoint(host: "127.0.0.1", port: 0))
        settings.pollInterval = .seconds(1)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        pool = UpstreamPool(settings, on: loop, clock: clock) { _ in }
        feed = GatewayFeed(pool, on: loop)
        (self.random, self.isHosted, self.stranger) = (random, isHosted, stranger)
        (history, versions) = ([(Self.start, 0)], providers.map { _ in 0 })
        let topic = Topic.logs(try LogFilter([:]))
        try await pool.start()
        try await feed.update(joining: topic)
        filter = try wideQuantityArgument(feed.filters.install(topic, of: nil))
        try await feed.update()
    }

    /// What the filter's owner must hold in the end.
    var expected: [JSONValue?] { history[history.count - 1].blocks.flatMap(\.logs).map { $0["topics"] } }

    var counts: [String: Int] {
        providers.reduce(["removals": removals]) { $0.merging($1.counts, uniquingKeysWith: +) }
    }

    private func chance(_ percent: UInt64) -> Bool { random.pick(1...100) <= percent }

    private func extended(_ chain: [ProvidedBlock], by count: Int, hasLogs: Bool = true) -> [ProvidedBlock] {
        (0..<count).reduce(into: chain) { chain, _ in
            serial += 1
            chain.append(ProvidedBlock(after: chain, serial: serial, logCount: hasLogs ? random.pick(0...3) : 0))
        }
    }

    /// One poll interval. Without trouble, the providers recover and catch up.
    func step(hasTrouble: Bool) async throws {
        await clock.wait(.milliseconds(250))
        // After a failover to a provider on an older branch, its rollback is still part of the reorganization.
        shown.reorgs = min(shown.reorgs, history[versions[pool.client.latest]].reorgs)
        changeProviders(hasTrouble: hasTrouble)
        if chance(50) { await pool.check() }
        do {
            if chance(70) { check(try await pool.height()) }
            if !hasTrouble || chance(70) { try await feed.update() }
        } catch {
            if !hasTrouble { problems.append("it fails with sound providers: \(error)") }
        }
        if pool.client.latest == stranger { problems.append("it has used a provider of another chain") }
        for log in try feed.filters.takeQueue(of: filter).array ?? [] {
            let (topics, isRemoved) = (log["topics"], log["removed"] == true)
            if held.contains(topics) != isRemoved { problems.append("a log came or went twice: \(log)") }
            if isRemoved { held.removeAll { $0 == topics } } else { held.append(topics) }
            removals += isRemoved ? 1 : 0
        }
    }

    private func changeProviders(hasTrouble: Bool) {
        let (chain, reorgs) = history[history.count - 1]
        if hasTrouble, chance(8), case let depth = Int(random.pick(1...4)), chain.count - depth > Self.start.count - 5 {
            // Only a development chain gets shorter.
            let count = isHosted ? depth + 1 : Int(random.pick(0...5))
            history.append((extended(Array(chain.dropLast(depth)), by: count), reorgs + 1))
        } else if !hasTrouble || chance(50) {
            history.append((extended(chain, by: hasTrouble ? Int(random.pick(1...3)) : 1, hasLogs: hasTrouble), reorgs))
        }
        for (index, provider) in providers.enumerated() {
            let latest = UInt64(history.count - 1)
            versions[index] = Int(hasTrouble ? random.pick(UInt64(versions[index])...latest) : latest)
            provider.change { behavior in
                if index != stranger { behavior.chain = history[versions[index]].blocks }
                behavior.isDown = hasTrouble && chance(behavior.isDown ? 80 : 5)
                behavior.throttling = hasTrouble && chance(behavior.throttling > 0 ? 60 : 10) ? 70 : 0
                behavior.omitsLogs = hasTrouble && chance(behavior.omitsLogs ? 70 : 10)
            }
        }
    }

    private func check(_ height: Height) {
        let reorgs = history[versions[pool.client.latest]].reorgs
        // A node that has rolled back and returned in between has the same effect as a reorganization.
        let mayBeLower = !isHosted && history[history.count - 1].reorgs > min(reorgs, shown.reorgs)
        if height < shown.height, !mayBeLower { problems.append("height \(height) after \(shown.height)") }
        shown = (height, reorgs)
    }
}
