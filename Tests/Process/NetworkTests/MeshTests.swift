import Chain
import Crypto
import NIOCore
import Primitives
import Testing

@testable import Network
@testable import Node

/// The peer tables of the largest network dial each other within the default limits.
@Suite struct MeshTests {
    private struct Member {
        let key: NodePublicKey
        let endpoint: String
        var table: PeerTable
        var inbound = 0
        var open = 0
        var outbound = 0
    }

    private static let count = NetworkSize.nodesMax
    private static let orders: [[Int]] = [
        Array(0..<count), Array((0..<count).reversed()), (0..<count).map { $0 * 77 % count },
    ]

    @Test(arguments: orders.indices)
    func `every node reaches every other one, in any order of starting`(order: Int) throws {
        let limits = NetworkLimits()
        let keys = try (0..<Self.count).map { try nodeKey(UInt64($0)).publicKey }
        let council = try Council(
            keys[..<NetworkSize.councilMax].map { CouncilMember(publicKey: $0, rewardAddress: .zero) })
        let endpoints = keys.indices.map { "127.0.0.1:\(10_545 + $0)" }
        let places = Dictionary(uniqueKeysWithValues: zip(endpoints, 0...))
        var members = keys.indices.map { index in
            // As the launcher configures them: a validator lists the council, and a ranger all nodes.
            let peers = endpoints[..<(index < NetworkSize.councilMax ? NetworkSize.councilMax : Self.count)]
            return Member(
                key: keys[index], endpoint: endpoints[index],
                table: PeerTable(bootstrap: peers.filter { $0 != endpoints[index] }, own: endpoints[index]))
        }
        var (running, refused): (Set<Int>, Int) = ([], 0)
        func dial(from index: Int, at time: Duration) {
            let (own, isCouncil) = (members[index].endpoint, index < NetworkSize.councilMax)
            for endpoint in members[index].table.due(own: own, ownKey: keys[index].address, council: council, at: time)
            {
                guard let other = places[endpoint], running.contains(other) else { continue }
                guard members[index].outbound < limits.outboundMax,
                    limits.admits(council: isCouncil, beside: members[other].inbound, open: members[other].open)
                else {
                    refused += 1
                    continue
                }
                members[index].outbound += 1
                members[other].inbound += 1
                members[other].open += isCouncil ? 0 : 1
                for (near, far) in [(index, other), (other, index)] {
                    members[near].table.add(
                        Peer(
                            number: PeerNumber(far), key: keys[far], address: keys[far].address,
                            isCouncil: far < NetworkSize.councilMax, isInbound: near == other, era: genesis))
                    members[near].table.learn(endpoints[far], key: keys[far].address)
                }
            }
        }
        for index in Self.orders[order] {
            running.insert(index)
            dial(from: index, at: .zero)
        }
        for index in Self.orders[order] { dial(from: index, at: .seconds(60)) }
        #expect(refused == 0)
        #expect(Set(members.map(\.table.peers.count)) == [Self.count - 1])
        #expect(
            members.allSatisfy {
                limits.admits(
                    council: false, beside: $0.inbound + NetworkSize.guestsMax - 1,
                    open: $0.open + NetworkSize.guestsMax - 1)
            })
        #expect(
            limits.perLoopbackMax >= limits.inboundMax + limits.handshakingMax
                && limits.handshakingMax >= Self.count - 1)
    }

    @Test func `strangers leave room for the whole council`() {
        let limits = NetworkLimits()
        let strangers = (0...).prefix { limits.admits(council: false, beside: $0, open: $0) }.count { _ in true }
        #expect(limits.admits(council: true, beside: strangers + NetworkSize.councilMax - 1, open: strangers))
    }
}
