import Incidents
import Primitives
import Testing

struct ConflictsTests {
    private static let addresses = (1...6).map { Address(Bytes(repeating: $0, count: 20)) }
    private let nodes = zip(["cn1", "cn2", "cn3", "cn4"], addresses).map {
        Survey.Node(name: $0, address: $1, isRanger: false, process: .running)
    }

    private func payment(_ id: UInt8, nonce: UInt64) -> StoredBranch.Transaction {
        StoredBranch.Transaction(
            hash: Hash32(Bytes(repeating: id, count: 32)), from: Self.addresses[4], nonce: nonce,
            to: Self.addresses[5], value: 1)
    }

    private func branch(_ node: String, signers: [Int], round: UInt64 = 0, _ transactions: [StoredBranch.Transaction])
        -> Conflicts.Branch
    {
        var block = StoredBranch.Block(height: 7, last: 7, hash: .zero)
        (block.round, block.signers, block.transactions) = (round, signers.map { Self.addresses[$0] }, transactions)
        return Conflicts.Branch(nodes: [node], blocks: [block], head: 7)
    }

    @Test func `only a nonce with two different transactions is a double spend`() {
        let (shared, one, other) = (payment(1, nonce: 0), payment(2, nonce: 1), payment(3, nonce: 1))
        let alone = payment(4, nonce: 2)
        let branches = [
            branch("cn2", signers: [1, 2, 3], [shared, other, alone]),
            branch("cn1", signers: [0, 2, 3], [shared, one]),
        ]
        let conflicts = Conflicts(at: 7, between: branches, convicted: [], among: nodes)
        #expect(conflicts.signedBoth == ["cn3", "cn4"])
        #expect(conflicts.branches.map(\.transactions) == [[one], [other, alone]])
        #expect(conflicts.doubleSpends.map(\.transactions) == [[one, other]])
    }

    @Test func `seals of different rounds accuse nobody`() {
        let branches = [branch("cn1", signers: [0, 2, 3], []), branch("cn2", signers: [1, 2, 3], round: 1, [])]
        let conflicts = Conflicts(at: 7, between: branches, convicted: [], among: nodes)
        #expect(conflicts.isForked == true && conflicts.signedBoth.isEmpty)
    }

    @Test func `a node that was not compared may have another branch`() {
        var conflicts = Conflicts()
        #expect(conflicts.isForked == false)
        conflicts.unchecked = ["cn1"]
        #expect(conflicts.isForked == nil)
    }

    @Test func `a twin reaches only the second side, and an unlisted node keeps its other links`() {
        let links = Partition([["a"], ["b"]], colluders: ["c"]).cutLinks(among: ["a", "b", "c", "d"])
        #expect(Set(links.map { "\($0) \($1)" }) == ["a b", "a twin-c", "c b", "c twin-c", "twin-c d"])
    }
}
