import ABI
import Chain
import ContractCases
import Crypto
import EVM
import Primitives
import Testing

/// The contract of the council, called again and again on one state.
struct `The votes of the council` {
    private static let keys = Chamber.keys

    @Test(arguments: 1...6)
    func `are enough once more than half of the members agree`(members: Int) throws {
        let chamber = try Chamber(members: members)
        let newcomer = Self.keys[6]
        for (index, voter) in chamber.voters.prefix(members / 2 + 1).enumerated() {
            #expect(try chamber.next() == nil, "after \(index) votes")
            #expect(try chamber.add(newcomer, from: voter).status == .success)
        }
        let next = try #require(try chamber.next())
        #expect(next.members.count == members + 1 && next.member(newcomer.address) != nil)
        #expect(try chamber.next() == nil)
    }

    @Test func `let members go until one is left, who can take others in again`() throws {
        let chamber = try Chamber(members: 3)
        let voters = chamber.voters
        let nodes = Self.keys.prefix(3).map(\.address).sorted()
        for voter in voters.prefix(2) { #expect(try chamber.remove(nodes[0], from: voter).status == .success) }
        #expect(try chamber.next()?.members.map(\.address) == Array(nodes[1...]))
        // Whoever has left votes no more.
        #expect(try chamber.remove(nodes[1], from: voters[0]).status == .reverted)
        for voter in voters[1...] { #expect(try chamber.remove(nodes[1], from: voter).status == .success) }
        #expect(try chamber.next()?.members.map(\.address) == [nodes[2]])
        #expect(try chamber.remove(nodes[2], from: voters[2]).status == .reverted)
        #expect(try chamber.add(Self.keys[5], from: voters[2]).status == .success)
        #expect(try chamber.next()?.members.count == 2)
    }

    @Test func `can be taken back, count once, and are forgotten once it is decided`() throws {
        let chamber = try Chamber(members: 4)
        let (voters, newcomer) = (chamber.voters, Self.keys[6])
        for _ in 0..<3 { _ = try chamber.add(newcomer, from: voters[0]) }
        _ = try chamber.add(newcomer, from: voters[1])
        _ = try chamber.add(newcomer, agrees: false, from: voters[1])
        _ = try chamber.add(newcomer, from: voters[2])
        #expect(try chamber.next() == nil)
        _ = try chamber.add(newcomer, from: voters[3])
        #expect(try chamber.next()?.members.count == 5)
        for voter in voters.prefix(3) { _ = try chamber.remove(newcomer.address, from: voter) }
        #expect(try chamber.next()?.members.count == 4)
        _ = try chamber.add(newcomer, from: voters[0])
        #expect(try chamber.next() == nil)
    }

    @Test func `are those of members, about keys on the curve, and given by whom they name`() throws {
        let chamber = try Chamber(members: 2)
        let voters = chamber.voters
        let stranger = Address(Bytes(repeating: 0x99, count: 20))
        #expect(try chamber.add(Self.keys[6], from: stranger).status == .reverted)
        #expect(try chamber.add(Self.keys[0], from: voters[0]).status == .reverted)
        #expect(try chamber.call("succession()", [], from: voters[0]).status == .reverted)
        let bad = try chamber.call(
            "voteToAdd(bytes32,bytes32,address,bool)",
            [Hash32(1, 2, 3, 4).abiValue, Hash32(5, 6, 7, 8).abiValue, .address(stranger), .bool(true)],
            from: voters[0])
        #expect(bad.status == .reverted)
        let node = try #require(Self.keys.prefix(2).map(\.address).min())
        let named = try chamber.call(
            "setVoter(address,address)", [.address(node), .address(stranger)], from: voters[0])
        #expect(named.status == .success)
        #expect(try chamber.add(Self.keys[6], from: voters[0]).status == .reverted)
        #expect(try chamber.add(Self.keys[6], from: stranger).status == .success)
        #expect(try chamber.add(Self.keys[6], from: voters[1]).status == .success)
        #expect(try chamber.next()?.members.count == 3)
    }
}
