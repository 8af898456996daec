import Crypto
import LinkModel
import NIOCore
import Primitives
import Testing

@testable import Network

/// The tests run the periodic checks themselves. Tests/Clients/network/dead_links.py drops real packets.
@Suite struct DeadLinkTests {
    /// The verdict, and the frame with the ports.
    private static let openingBytes: Int = 9

    private func check(_ node: TestNode, times: Int) async throws {
        try await node.act { for _ in 0..<times { $0.switchboard.value.sweep(at: .now()) } }
    }

    /// A peer that sends a heartbeat and a frame, and then stays silent.
    private func silentPeer(of node: TestNode, isDirect: Bool) async throws -> RawClient {
        let client: RawClient = try await .init(to: node.endpoint, key: nodeKey(2))
        try await wait("the ports came") { client.now.received.count == Self.openingBytes }
        let ports: Bytes = isDirect ? Bytes(client.now.received.dropFirst()) : [0, 0, 0, 4, 0, 1, 0, 1]
        try await client.write(ports + [0, 0, 0, 0, 0, 0, 0, 1, 7])
        try await wait("only the frame was delivered") { Array(node.log.now.frames.values) == [[[7]]] }
        return client
    }

    @Test(arguments: [LinkLiveness.Mode.negotiating, .direct, .proxied])
    func `only consecutive failed checks make a link dead`(mode: LinkLiveness.Mode) {
        var monitor: LinkLiveness = .init()
        monitor.mode = mode
        for _ in 0..<2 {
            monitor.hasRead = true
            for _ in 0..<4 { monitor.check(isUnacknowledged: true) }
            #expect(monitor.isSuspect && !monitor.isDead)
        }
        monitor.check(isUnacknowledged: true)
        #expect(monitor.isDead)
    }

    @Test func `a duplicate just after a broken link accuses no key`() async throws {
        let node: TestNode = try await .init(1)
        try await with(node) {
            _ = try await silentPeer(of: node, isDirect: false)
            try await check(node, times: LinkLiveness.missesMax + 1)
            for _ in 0..<2 { _ = try await RawClient(to: node.endpoint, key: nodeKey(2)) }
            try await wait("one was refused") { !node.log.now.refused.isEmpty }
            #expect(node.log.now.refused.map(\.key) == [nil])
        }
    }

    @Test func `a paused peer keeps a direct connection`() async throws {
        let node: TestNode = try await .init(1)
        try await with(node) {
            _ = try await silentPeer(of: node, isDirect: true)
            try await check(node, times: 20)
            #expect(try await node.act { $0.statistics.inbound } == 1)
        }
    }

    @Test func `injected faults do not affect heartbeats`() async throws {
        let node: TestNode = try await .init(1)
        try await with(node) {
            let client: RawClient = try await silentPeer(of: node, isDirect: false)
            let peer: Address = try nodeKey(2).publicKey.address
            _ = try await node.act { $0.setLinks([peer: LinkRule(delay: .seconds(60), lossPercent: 100)], seed: 1) }
            try await check(node, times: 1)
            try await wait("a heartbeat came") { client.now.received.dropFirst(Self.openingBytes) == [0, 0, 0, 0] }
            #expect(try await node.act { $0.statistics.framesSent + $0.statistics.framesLostOnPurpose } == 0)
        }
    }

    @Test func `a peer that reconnects replaces its half-open connection`() async throws {
        let (node, again): (TestNode, TestNode) = (try await .init(1), try await .init(2))
        try await with(node, again) {
            let client: RawClient = try await silentPeer(of: node, isDirect: false)
            try await check(node, times: 2 + LinkLiveness.lateHeartbeatsMax)
            _ = try await link(again, node)
            try await wait("the old connection ended") { client.now.isClosed }
            #expect(node.log.now.refused.isEmpty)
        }
    }

    @Test func `a peer behind a proxy is disconnected when its heartbeats stop`() async throws {
        let node: TestNode = try await .init(1)
        try await with(node) {
            _ = try await silentPeer(of: node, isDirect: false)
            try await check(node, times: 1 + LinkLiveness.missesMax)
            try await wait("it ended") { node.log.now.disconnected.map(\.reason) == [.deadLink] }
        }
    }

    @Test func `the peer sees the key of only one of several concurrent attempts`() async throws {
        var limits: NetworkLimits = patientLimits
        (limits.redialAfter, limits.attemptsMax) = (.zero, 3)
        let (node, peer): (TestNode, TestNode) = (try await .init(1, limits: limits), try await .init(2))
        try await with(node, peer) {
            let attempts: Int = try await node.act { network in
                for _ in 0..<5 { network.connect(to: Endpoint(host: "localhost", port: peer.endpoint.port)) }
                return network.statistics.handshaking
            }
            #expect(attempts == 3)
            try await wait("every call has a result") { node.connectsAnswered == 5 }
            #expect(node.log.now.connected.count == 1)
            #expect(peer.log.now.refused.allSatisfy { $0.key == nil })
        }
    }
}
