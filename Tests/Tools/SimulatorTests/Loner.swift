import Chain
import Consensus
import Crypto
import FaultProofs
import Node
import Primitives
import SystemContracts
import Testing
import Validation

@testable import Simulator

/// One node of a council, driven by hand: its host answers at once, and its messages stay here.
struct Loner {
    static let council = 4
    static let spec = SimulatedNetwork.genesis(council: council, wallets: []).spec
    static var genesis: Genesis { spec.genesis }

    let index: Int
    var node: Node<SimulatedScheme>
    let spec: ChainSpec
    var ledger: MemoryLedger
    var now = Duration.zero
    var votes: [VoteRecord] = []
    /// What its log was begun anew with, each time.
    var restored: [[VoteRecord]] = []
    var chain: [SealedBlock] = []
    var followed: [CertifiedBlock] = []
    var replies: [Result<Hash32, PoolRefusal>] = []
    var sent: [(message: Message, to: [PeerNumber])] = []
    var notes: [Note] = []
    var recorded: [(proof: FaultProof, fault: ProvenFault)] = []
    var archived: [SignedVote] = []

    init(_ index: Int, clockBehind: Duration = .zero, memory: NodeMemory? = nil, spec: ChainSpec = Self.spec) {
        self.index = index
        self.spec = spec
        ledger = MemoryLedger(spec.genesis)
        let settings = NodeSettings(
            name: "cn\(index + 1)", chain: spec, publicKey: SimulatedNetwork.nodeKey(index), listen: "",
            bootstrap: [], blockTime: .milliseconds(200),
            wallClockStart: World.epoch - UInt64(clockBehind / .milliseconds(1)))
        let tail = ChainHead(spec.genesis.block(), certificate: nil)
        node = Node(settings: settings, scheme: SimulatedScheme(), memory: memory ?? NodeMemory(tail: tail))
        handle(.started)
    }

    static func address(_ index: Int) -> Address { SimulatedNetwork.nodeKey(index).address }

    /// The index of the proposer of `round` at height 1.
    static func proposer(_ round: UInt64, height: Height = 1) -> Int {
        let proposer = genesis.council.committee(at: height, parent: .zero, sizeMax: 22)
            .proposer(height: height, round: round).address
        return (0..<council).first { address($0) == proposer } ?? 0
    }

    static func sign(_ vote: Vote, by index: Int, on genesis: Genesis = genesis) -> SignedVote {
        SignedVote(
            vote: vote, validator: address(index),
            signature: SimulatedScheme().sign(
                vote.digest(chain: genesis.identity), by: SimulatedNetwork.nodeKey(index)))
    }

    static func certificate(_ block: Block, by members: [Int], round: UInt64 = 0) -> CommitCertificate {
        let commit = Vote.commit(height: block.number, round: round, block: block.hash)
        return CommitCertificate(
            height: block.number, round: round, block: block.hash, commits: members.map { sign(commit, by: $0) })
    }

    /// Meets another node, under its index as the number of the connection.
    mutating func meet(_ other: Int, head: Height = 0, isRanger: Bool = false) {
        let number = PeerNumber(other)
        handle(.peerUp(number, key: SimulatedNetwork.nodeKey(other), isInbound: true))
        let hello = Hello(
            name: "node\(other)", isRanger: isRanger, head: head, headHash: .zero, listen: "")
        hear(.hello(hello), from: other)
    }

    mutating func hear(_ message: Message, from other: Int) {
        handle(.received(message.encoded, from: PeerNumber(other)))
    }

    mutating func handle(_ event: Event) {
        for action in node.handle(event, at: now) { perform(action) }
    }

    mutating func wait(_ duration: Duration, for timer: NodeTimer) {
        now += duration
        handle(.timer(timer))
    }

    private mutating func perform(_ action: Action) {
        switch action {
        case .send(let message, let numbers):
            if (try? Message(decoding: message.encoded)) != message { Issue.record("an undecodable frame is sent") }
            sent.append((message, numbers))
        case .validate(let request):
            handle(.validated(request.purpose, block: request.block.hash, hosted.outcome(of: request)))
        case .build(let request, let round, let executor):
            let block = try? hosted.block(for: request, by: executor) { _ in .zero }.get()
            handle(.built(block, height: request.ancestry.height, round: round))
        case .persist(let records):
            votes += records
            handle(.durable(records))
        case .restoreVotes(let records): restored.append(records)
        case .sign(let vote): handle(.signed(Self.sign(vote, by: index, on: spec.genesis)))
        case .append(let block):
            ledger.apply(block.validated)
            chain.append(block)
        case .examine(let request):
            let parent = chain.last.map { ChainHead($0.block, certificate: nil) } ?? node.tail
            if parent.height == request.parentHeight {
                handle(.examined(request.proposal, hosted.result(of: request, after: parent)))
            }
        case .verify(let proof, let number, _): handle(.verified(proof, from: number, verdict(on: proof)))
        case .prove(let request):
            handle(.proved(block: request.block.hash, hosted.proof(for: request)))
        case .record(let proof, let fault, _): recorded.append((proof, fault))
        case .archive(let votes): archived += votes
        case .heard: break
        case .readHeaders(let query):
            let stored = query.heights.map { height in chain.first { $0.block.number == height } }
            handle(
                .headersRead(
                    query,
                    stored.map { $0.map { CertifiedHeader(header: $0.block.header, certificate: $0.certificate) } }))
        case .follow(let block): followed.append(block)
        case .reply(_, let outcome): replies.append(outcome)
        case .note(let note): notes.append(note)
        default: break
        }
    }

    private func verdict(on proof: FaultProof) -> ProofOutcome {
        do {
            return .proven(try verify(proof, on: spec, scheme: SimulatedScheme()))
        } catch {
            return .refused("\(error)")
        }
    }

    /// What its host answers from.
    private var hosted: HostedChain<MemoryLedger> {
        HostedChain(spec, head: chain.last?.hash ?? spec.genesis.hash, ledger: ledger)
    }

    /// The consensus messages of one kind that it has said.
    func said(_ kind: VoteKind) -> [ConsensusMessage] {
        sent.compactMap { entry -> ConsensusMessage? in
            switch entry.message {
            case .proposal(let proposal): .proposal(proposal)
            case .vote(let vote) where vote.validator == Self.address(index) && vote.vote.kind != .proposal: .vote(vote)
            case .roundChange(let change): .roundChange(change)
            default: nil
            }
        }
        .filter { $0.signedVote.vote.kind == kind }
    }

    /// What a proposer proposes at height 1 in round 0.
    static func proposal() throws -> Proposal {
        var proposer = Loner(proposer(0))
        for other in 0..<council where other != proposer.index { proposer.meet(other) }
        proposer.wait(.milliseconds(200), for: .blockDue)
        guard case .proposal(let proposal) = try #require(proposer.said(.proposal).first) else {
            throw Missing()
        }
        return proposal
    }

    struct Missing: Error {}
}
