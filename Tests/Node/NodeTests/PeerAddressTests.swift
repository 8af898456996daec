import Chain
import Crypto
import Primitives
import Testing

@testable import Node

/// A node may be known here by one name and call itself by another, or may have moved.
@Suite struct PeerAddressTests {
    private static func dialled(_ table: inout PeerTable, at now: Duration) throws -> [String] {
        let key = try NodeKey(keccak256([9])).publicKey
        let council = try Council([CouncilMember(publicKey: key, rewardAddress: .zero)])
        return table.due(own: "a:1", ownKey: .zero, council: council, at: now)
    }

    private static func peer(_ seed: UInt8, listen: String) throws -> Peer {
        let key = try NodeKey(keccak256([seed])).publicKey
        var peer = Peer(
            number: PeerNumber(seed), key: key, address: key.address, isCouncil: false, isInbound: true, era: .zero)
        peer.hello = Hello(name: "cn1", isRanger: false, head: 0, headHash: .zero, listen: listen)
        return peer
    }

    @Test func `a peer that was found under another name is not called again as long as it is there`() throws {
        var table = PeerTable(bootstrap: ["cn1:10545"])
        #expect(try Self.dialled(&table, at: .zero) == ["cn1:10545"])
        let peer = try Self.peer(1, listen: "192.0.2.1:10545")
        table.add(peer)
        table.learn("cn1:10545", key: peer.address)
        #expect(try Self.dialled(&table, at: .seconds(5)) == [])
        _ = table.remove(peer.number)
        #expect(try Self.dialled(&table, at: .seconds(10)) == ["cn1:10545"])
    }

    @Test func `only an awaited endpoint without a connection is dialed again at once`() throws {
        var table = PeerTable(bootstrap: ["cn1:1", "cn2:1", "cn3:1"])
        #expect(try Self.dialled(&table, at: .zero) == ["cn1:1", "cn2:1", "cn3:1"])
        table.add(try Self.peer(1, listen: "cn1:1"))
        table.retryNow(["cn1:1", "cn2:1", "unknown:1"])
        #expect(try Self.dialled(&table, at: .milliseconds(10)) == ["cn2:1"])
        #expect(try Self.dialled(&table, at: .milliseconds(20)) == [])
    }

    @Test func `in a large network an awaited endpoint keeps its first turn`() throws {
        let endpoints = (0..<100).map { "b:\($0)" }
        var table = PeerTable(bootstrap: endpoints, own: "a:1")
        table.retryNow(endpoints)
        #expect(try Self.dialled(&table, at: .zero) == [])
    }
}
