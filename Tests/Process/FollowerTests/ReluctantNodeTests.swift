import Chain
import Fixtures
import JSON
import NodeAPI
import Primitives
import Synchronization
import Testing

@testable import Follower

/// Nodes that answer late, little or not at all for a while, as those of other people do. None of it is a fault.
struct ReluctantNodeTests {
    private static let height: Height = 12
    private static let timeout = FollowOptions().patience

    /// None of these nodes may make the follower wait for its timeout.
    private func follow(_ chain: MadeChain, from nodes: [NearbyNode]) async throws -> FollowEnd {
        let (folder, clock) = (try TemporaryFolder(), VirtualClock())
        defer { withExtendedLifetime(folder) {} }
        let end = try await FollowerTests.follow(
            chain.network, nodes, in: folder, until: Self.height, patience: Self.timeout, clock: clock)
        #expect(clock.elapsed < Self.timeout)
        return end
    }

    /// Follows a chain whose node answers by `change`, which also gets how many answers there were before.
    private func follow(
        by change: @escaping @Sendable (_ count: Int, _ method: String, _ parameters: [JSONValue]) -> String?
    ) async throws -> FollowEnd {
        let chain = try Landscape.chain(blocks: Self.height)
        let node = try NearbyNode(chain)
        let count = Mutex(0)
        node.change { method, parameters, _ in
            let before = count.withLock { count in
                defer { count += 1 }
                return count
            }
            return change(before, method, parameters)
        }
        return try await follow(chain, from: [node])
    }

    private static func number(_ parameters: [JSONValue]) -> Height {
        parameters.first?.string.flatMap { try? UInt256(hex: $0) }?.asUInt64 ?? 0
    }

    @Test(arguments: [-32_003, -32_005, -32_007, 429])
    func `one that gives only the first blocks of a batch is asked for fewer`(code: Int) async throws {
        let answered = Mutex(0)
        let end = try await follow { _, method, parameters in
            guard method == "debug_getRawBlock" else {
                answered.withLock { $0 = 0 }
                return nil
            }
            return answered.withLock { answered in
                answered += 1
                return answered % 4 == 0 ? "!\(code)" : nil
            }
        }
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `one that is overloaded for a while is followed when it recovers`() async throws {
        let end = try await follow { count, _, _ in (5..<60).contains(count) ? "!-32005" : nil }
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `several behind one address, of which one lags, tell one chain`() async throws {
        let end = try await follow { count, method, parameters in
            // In no step with the questions.
            guard ((UInt32(count) &* 2_654_435_761) >> 20) % 3 == 0 else { return nil }
            if method == "eth_blockNumber" { return "\"0x5\"" }
            return Self.number(parameters) > 5 ? "null" : nil
        }
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `where one node has stopped, blocks come from another at once`() async throws {
        let chain = try Landscape.chain(blocks: Self.height)
        let nodes = [try NearbyNode(try Landscape.chain(blocks: 4)), try NearbyNode(chain, name: "node two")]
        let end = try await follow(chain, from: nodes)
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `one that promises blocks and gives none holds nobody up`() async throws {
        let chain = try Landscape.chain(blocks: Self.height)
        let nodes = [try NearbyNode(chain), try NearbyNode(chain, name: "node two")]
        let asked = Mutex(0)
        nodes[0].change { method, _, _ in
            guard method == "eth_blockNumber" else { return nil }
            // A block more with each question.
            return asked.withLock { asked in
                asked += 1
                return "\"0x\(String(min(asked / 2, 12), radix: 16))\""
            }
        }
        nodes[1].change { method, _, _ in
            method == "eth_blockNumber" ? "\"0xff\"" : method == "debug_getRawBlock" ? "null" : nil
        }
        let end = try await follow(chain, from: nodes)
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test(arguments: ["null", "[]"])
    func `one that has a block before its receipts is not accused`(answer: String) async throws {
        let end = try await follow { _, method, _ in
            switch method {
            case "eth_getBlockReceipts": answer
            case "eth_getTransactionReceipt": "null"
            default: nil
            }
        }
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }

    @Test func `what one keeps back at first is asked for again`() async throws {
        let refused = Mutex(false)
        let end = try await follow { _, method, parameters in
            guard method == "eth_getBlockReceipts", Self.number(parameters) == 7 else { return nil }
            let isFirst = refused.withLock { refused in
                defer { refused = true }
                return !refused
            }
            return isFirst ? "!-32005" : #"[{"status":"0x0"}]"#
        }
        #expect(end.findings.map(\.height) == [7], "\(end)")
    }

    @Test func `what one never tells is named`() async throws {
        let end = try await follow { _, method, _ in method.contains("Receipt") ? "null" : nil }
        #expect(end.isComplete && end.findings.isEmpty && end.untold.count == 1, "\(end)")
        #expect(end.untold.first?.hasPrefix("the answers of node one about 12 blocks: ") == true, "\(end.untold)")
    }

    @Test func `a second node is compared as far as it goes, and its answers too`() async throws {
        let chain = try Landscape.chain(blocks: Self.height)
        let node = try NearbyNode(chain)
        for (other, kind) in [
            (try NearbyNode(try Landscape.chain(blocks: 5, value: 9), name: "two"), Discrepancy.Kind.history),
            (try NearbyNode(chain, name: "two"), .answer),
        ] {
            if kind == .answer { other.change { method, _, _ in method == "eth_getBalance" ? "\"0x1\"" : nil } }
            let folder = try TemporaryFolder()
            defer { withExtendedLifetime(folder) {} }
            let end = try await FollowerTests.follow(chain.network, [node, other], in: folder, until: Self.height)
            #expect(end.findings.first?.kind == kind && end.findings.allSatisfy { $0.node == "two" }, "\(end)")
        }
    }

    @Test func `one that changes its block during a retry is not accused of wrong answers`() async throws {
        let chain = try Landscape.chain(blocks: Self.height)
        let other = try Landscape.chain(blocks: Self.height, value: 9).served()
        let second = try NearbyNode(chain, name: "two")
        second.change { method, _, _ in
            guard method == "eth_getBalance" else { return nil }
            second.replace(with: other)
            return "!429"
        }
        let end = try await follow(chain, from: [try NearbyNode(chain), second])
        #expect(end.findings.map(\.kind) == [.history], "\(end)")
    }

    @Test func `one that tells nothing at all is named at the end`() async throws {
        let chain = try Landscape.chain(blocks: 3)
        let dead = try NearbyNode(chain, name: "two")
        dead.change { _, _, _ in "!-32005" }
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let end = try await FollowerTests.follow(chain.network, [try NearbyNode(chain), dead], in: folder, until: 3)
        #expect(end.isComplete && end.findings.isEmpty && end.silent.count == 1, "\(end)")
    }

    @Test func `one that has pruned the state is followed without it`() async throws {
        let end = try await follow { _, method, _ in
            ["eth_getBalance", "eth_getTransactionCount", "eth_getStorageAt"].contains(method) ? "!-32000" : nil
        }
        #expect(end.isComplete && end.findings.isEmpty, "\(end)")
    }
}
