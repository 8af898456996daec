import Chain
import Consensus
import Crypto
import FaultProofs
import Primitives
import Testing
import Validation

@testable import Node
@testable import Simulator

/// A council of four that becomes another at heights 4, 6 and 9, among six machines.
struct ChangingCouncilTests {
    private static let handovers = [
        Handover(first: 4, seats: [0, 1, 2, 3, 4]), Handover(first: 6, seats: [3, 4, 5]),
        Handover(first: 9, seats: [0, 3, 4, 5]),
    ]
    private let world: World

    init() throws {
        var scenario = SimulatedScenario(seed: Seed(7))
        (scenario.rangers, scenario.handovers) = (2, Self.handovers)
        let report = Simulation.run(scenario)
        #expect(report.violation == nil)
        world = report.world
        try #require(report.height > 12)
    }

    private var spec: ChainSpec { world.origin.spec }

    private func councils(of machine: Int) throws -> ProvenCouncils {
        try #require(world.machines[machine].node).councils
    }

    @Test func `everybody follows it, and who votes is whose turn it is`() throws {
        for machine in world.machines {
            let node = try #require(machine.node)
            let council = world.origin.rota.council(at: node.tail.height + 1)
            #expect(node.isRanger == (council.member(machine.address) == nil), "\(machine.name)")
            for height in 1...node.tail.height {
                #expect(node.councils.council(at: height) == world.origin.rota.council(at: height))
            }
        }
        let signers = Set(world.machines[0].chain.flatMap(\.certificate.signers))
        // The two that began as rangers have sealed blocks.
        #expect(signers.count == 6)
    }

    @Test func `a light client follows by the headers that changed it`() throws {
        let history = try CouncilHistory(rlp: try councils(of: 1).history.rlp)
        #expect(history.steps.map(\.sealed.header.number) == [3, 5, 8])
        let councils = try ProvenCouncils(spec.genesis, checking: history, scheme: SimulatedScheme())
        for block in world.machines[1].chain {
            let height = block.block.number
            try block.certificate.verify(
                committee: councils.council(at: height).whole, chain: spec.genesis.identity, scheme: SimulatedScheme())
        }
    }

    /// Two commits in one round.
    private func pair(by machine: Int, at height: Height) throws -> FaultProof {
        let votes = [UInt8(1), 2].map {
            world.signed(.commit(height: height, round: 0, block: keccak256([$0])), by: machine)
        }
        return try #require(proveContradiction(votes[0], votes[1]))
    }

    @Test func `a bundle convicts on an empty machine whoever had a seat, and nobody else`() throws {
        for height: Height in [2, 4, 7, 10] {
            let history = try councils(of: 0).history.leading(to: height)
            for machine in 0..<6 {
                let proof = try pair(by: machine, at: height)
                let bytes = FaultBundle(proof: proof, genesis: spec.genesis, history: history).rlp
                let bundle = try FaultBundle(checking: bytes)
                let address = world.machines[machine].address
                let judge = { () throws(ProofRejection) in
                    try verify(bundle, genesis: nil, spec: { _ in spec }, scheme: SimulatedScheme())
                }
                if world.origin.rota.council(at: height).member(address) != nil {
                    #expect(try judge().guilty == [address])
                } else {
                    #expect(throws: ProofRejection.foreignValidator(address)) { try judge() }
                }
            }
        }
    }

    @Test
    func `a proof about a council that is still to come is neither judged by the old one nor held against anybody`()
        throws
    {
        let machine = world.machines[1]
        let tail = ChainHead(world.origin.block, certificate: nil)
        var node = Node(settings: machine.settings, scheme: SimulatedScheme(), memory: NodeMemory(tail: tail))
        _ = node.handle(.started, at: .zero)
        _ = node.handle(.peerUp(1, key: world.machines[5].publicKey, isInbound: true), at: .zero)
        let hello = Hello(name: "rn2", isRanger: true, head: 12, headHash: .zero, listen: "")
        _ = node.handle(.heard(.hello(hello), from: 1), at: .zero)
        // Machine 5 has a seat from height 6 on, which this node cannot know yet.
        let proof = try pair(by: 5, at: 7)
        for action in node.handle(.heard(.fault(proof), from: 1), at: .zero) {
            switch action {
            case .verify, .disconnect: Issue.record("\(action)")
            default: break
            }
        }
        #expect(node.proofQueue.early.map(\.proof) == [proof])
    }

    @Test func `a block sealed by those who have left is refused, and costs its sender the connection`() throws {
        var node = try #require(world.machines[5].node)
        let head = node.tail
        let blockExtension = BlockExtension(
            nextCouncilHash: node.council(at: head.height + 1).hash, accessListRoot: .zero,
            timestampMilliseconds: head.extension.timestampMilliseconds + 1)
        let block = Block(
            header: Header(parentHash: head.hash, number: head.height + 1, extraData: blockExtension.hash.bytes),
            transactions: [], extension: blockExtension)
        let commit = Vote.commit(height: block.number, round: 0, block: block.hash)
        let seals = CommitCertificate(
            height: block.number, round: 0, block: block.hash,
            commits: [0, 1, 2].map { world.signed(commit, by: $0) })
        let peer = try #require(node.peers.first)
        let actions = node.handle(
            .heard(.blocks([CertifiedBlock(block: block, certificate: seals)]), from: peer.number), at: world.now)
        let reasons = actions.compactMap { action -> String? in
            if case .disconnect(peer.number, let reason) = action { reason } else { nil }
        }
        let council = node.council(at: block.number)
        let stranger = try #require(seals.signers.first { council.member($0) == nil })
        let cause = "\(stranger) sealed but is not in the committee"
        #expect(reasons == ["sent block \(block.number) without valid seals: \(cause)"])
        #expect(node.tail == head)
    }
}
