import Primitives
package import Providers
import Synchronization

// Keeps the gateway's requests on one chain: an upstream takes over only if it has every block that clients have seen.
extension UpstreamClient {
    package static let failoverTimeout: Duration = .seconds(10)
    /// How long a failover waits for a preferred node to catch up.
    private static let preferenceTime: Duration = .milliseconds(200)

    package var choice: NodeChoice { nodes.withChoice { $0 } }
    /// Nil during a failover.
    package var current: Int? { nodes.withChoice { $0.hasFailed ? nil : $0.current } }
    package var strangers: Set<Int> { state.withLock { $0.strangers } }
    private var isChoosing: Bool { state.withLock { $0.isChoosing } }

    package var noUpstream: String {
        guard !choice.awaitsRecovery else { return NodeChoice.distrustReason }
        return "no upstream node responds"
            + (choice.seen.map { " and has block \($0.height), which clients have seen" } ?? "")
    }

    /// Probes the nodes, and leaves the current one if it has failed, stalled or built on a proven bad block.
    ///
    /// Only this moves requests that are under way, so the failure of one request never interrupts another.
    package func check() async {
        guard hasSeveral else { return }
        let index: Int? = current
        for failed in await probe(Array(upstreams.indices)) { moveRepeatableRequests(from: failed) }
        if let index, choice.isDistrusted(index) {
            return options.log("leaving \(upstreams[index].name): another node has stopped at a proven fault")
        }
        guard let index, index == current, let reason = nodes.withChoice({ $0.review(at: nodes.now) }) else { return }
        abandon(index, because: reason)
        moveRepeatableRequests(from: index)
    }

    /// They fail, and are repeated at the next node. Calls that may have an effect use `senders`, and can finish.
    private func moveRepeatableRequests(from index: Int) { nodes[index].client.close() }

    /// Sends new requests to another upstream.
    package func abandon(_ index: Int, because reason: String) {
        guard hasSeveral, index == current else { return }
        options.log("leaving \(upstreams[index].name): \(reason)")
        nodes.withChoice { $0.fail(index) }
    }

    /// Prefers other nodes for a while, if one is far enough. Returns whether requests go elsewhere now.
    package func leave(_ index: Int, because reason: String, for time: Duration? = nil) async -> Bool {
        nodes.withChoice { $0.rest(index, until: nodes.now + (time ?? NodeSelector.restTime)) }
        while isChoosing, !Task.isCancelled { await options.clock.wait(options.probeInterval) }
        guard hasSeveral, index == current else { return hasSeveral }
        let others: [Int] = upstreams.indices.filter {
            choice.members[$0].health != nil && choice.members[$0].restsUntil <= nodes.now
        }
        return await choose(among: others, probing: others, after: "\(upstreams[index].name): \(reason)")
    }

    /// The current upstream, once a failover has ended.
    package func chosen() async throws(ProviderError) -> Int {
        let (begin, all): (Duration, [Int]) = (nodes.now, Array(upstreams.indices))
        while true {
            if current == nil, !isChoosing {
                // A node that hangs must not delay the choice among the others.
                let (waited, responding): (Duration, [Int]) = (
                    nodes.now - begin, all.filter { choice.members[$0].health != nil }
                )
                let probed: [Int] = responding.isEmpty || waited > options.probeTimeout ? all : responding
                _ = await choose(among: all, probing: probed, waitsForPreferred: waited < Self.preferenceTime)
            }
            if let current { return current }
            guard nodes.now - begin < Self.failoverTimeout, !Task.isCancelled else {
                throw ProviderError(.temporary, noUpstream)
            }
            await options.clock.wait(options.probeInterval)
        }
    }

    /// One that throttles is left alone.
    ///
    /// - Returns: Those that have not responded.
    @discardableResult
    private func probe(_ indices: [Int]) async -> [Int] {
        let problems = await nodes.probe(indices.filter { choice.members[$0].restsUntil <= nodes.now })
        let sound: [Int] = indices.filter { choice.members[$0].health != nil && choice.hasSameChain($0) }
        state.withLock { $0.strangers.subtract(sound) }
        for (index, problem, isOtherChain) in problems
        where isOtherChain && state.withLock({ $0.strangers.insert(index).inserted }) {
            options.log("cannot use \(upstreams[index].name): \(problem)")
        }
        return problems.map(\.index).filter { choice.members[$0].health == nil }
    }

    private func choose(
        among indices: [Int], probing probed: [Int], waitsForPreferred: Bool = false, after problem: String? = nil
    ) async -> Bool {
        state.withLock { $0.isChoosing = true }
        defer { state.withLock { $0.isChoosing = false } }
        await probe(probed)
        guard nodes.withChoice({ $0.choose(among: indices, at: nodes.now, waitsForPreferred: waitsForPreferred) })
        else { return false }
        if let problem { options.log("leaving \(problem)") }
        options.log("serving from \(upstreams[choice.current].name), at block \(choice.seen?.height ?? 0)")
        return true
    }
}
