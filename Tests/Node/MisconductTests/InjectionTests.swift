import Chain
import Consensus
import Crypto
import FaultCatalog
import Incidents
import Primitives
import SystemContracts
import Testing

@testable import Misconduct
@testable import Node

/// Orders to misbehave: who plays what, and which orders are refused.
@Suite struct InjectionTests {
    struct AnySignature: SignatureScheme {
        func verify(_ signature: NodeSignature, of digest: Hash32, by key: NodePublicKey) -> Bool { true }
    }

    static func council(of count: Int) throws -> Council {
        try Council(
            (0..<count).map {
                CouncilMember(publicKey: try NodeKey(keccak256([UInt8($0)])).publicKey, rewardAddress: .zero)
            })
    }

    private func node(council count: Int = 4, isRanger: Bool = false) throws -> ByzantineNode<AnySignature> {
        let council = try Self.council(of: count)
        let genesis = try Genesis(
            rules: ChainRules(chainID: 7, pocFund: .zero, kirFund: .zero, hasKlaytnTransactions: true),
            council: council,
            timestampMilliseconds: 1_000, accounts: [])
        let key = isRanger ? try NodeKey(keccak256([99])).publicKey : council.members[0].publicKey
        let settings = NodeSettings(
            name: "n", chain: genesis.spec, publicKey: key, listen: "a:1", bootstrap: [], blockTime: .seconds(1),
            wallClockStart: 2_000)
        let tail = ChainHead(genesis.block(), certificate: nil)
        let honest = Node(settings: settings, scheme: AnySignature(), memory: NodeMemory(tail: tail))
        return ByzantineNode(honest, sponsor: try AccountKey(keccak256([98]))) { vote in
            SignedVote(vote: vote, validator: key.address, signature: NodeSignature(r: .zero, s: .zero))
        }
    }

    @Test func `without an order it does what an honest node does`() throws {
        var node = try node()
        var honest = node.node
        for event: Event in [.started, .timer(.maintenance), .timer(.blockDue), .timer(.round), .timer(.gossip)] {
            let (own, expected) = (node.handle(event, at: .seconds(1)), honest.handle(event, at: .seconds(1)))
            #expect(own.map { "\($0)" } == expected.map { "\($0)" })
        }
    }

    // MARK: Who plays what

    @Test(arguments: 1...22)
    func `at level S exactly a quorum looks away, its proposer first, in any round`(count: Int) throws {
        let committee = try Self.council(of: count).committee(at: 9, parent: .zero, sizeMax: Council.memberMax)
        for round in FaultKind.wrongReward.rounds {
            let injection = Injection(fault: .wrongReward, level: .sealed, height: 9, round: round)
            let cast = try #require(InjectionCast(injection, in: committee))
            #expect(cast.liars.count == committee.quorum && Set(cast.liars).count == committee.quorum)
            #expect(cast.liars[0] == committee.proposer(height: 9, round: round).address)
            #expect(Set(cast.liars + cast.firstHalf) == Set(committee.members.map(\.address)))
            #expect(cast.secondHalf.isEmpty)
            #expect(cast.silent == (0..<round).map { committee.proposer(height: 9, round: $0).address })
        }
    }

    @Test(arguments: 1...22)
    func `a fork takes more liars than are withstood, fewer than a quorum, and either half makes one with them`(
        count: Int
    ) throws {
        let committee = try Self.council(of: count).committee(at: 9, parent: .zero, sizeMax: Council.memberMax)
        for fault in [FaultKind.fork, .crossRoundFork] {
            let injection = Injection(fault: fault, level: .fork, height: 9)
            guard let cast = InjectionCast(injection, in: committee) else {
                #expect(count < 4)
                continue
            }
            #expect(count >= 4)
            #expect(cast.liars.count > committee.faultTolerance && cast.liars.count < committee.quorum)
            #expect(cast.liars.prefix(2) == [0, 1].map { committee.proposer(height: 9, round: $0).address }[...])
            for half in [cast.firstHalf, cast.secondHalf] {
                #expect(!half.isEmpty && cast.liars.count + half.count >= committee.quorum)
            }
            let all = cast.liars + cast.firstHalf + cast.secondHalf
            #expect(all.count == count && Set(all).count == count)
        }
    }

    @Test func `the one who is named comes first, and the others follow in rotation`() throws {
        let committee = try Self.council(of: 4).committee(at: 9, parent: .zero, sizeMax: Council.memberMax)
        let named = committee.proposer(height: 9, round: 2).address
        let injection = Injection(fault: .doubleCommit, level: .conduct, height: 9, actor: named)
        #expect(InjectionCast(injection, in: committee)?.liars == [named])
        let stranger = Injection(fault: .doubleCommit, level: .conduct, height: 9, actor: .zero)
        #expect(InjectionCast(stranger, in: committee) == nil)
    }

    // MARK: What is refused

    struct Refusal: Sendable, CustomTestStringConvertible {
        let injection: Injection
        let reason: String
        var council = 4

        init(
            _ fault: FaultKind, _ level: FaultLevel, height: Height = 5, round: UInt64? = nil,
            actor: Address? = nil, council: Int = 4, _ reason: String
        ) {
            injection = Injection(fault: fault, level: level, height: height, round: round, actor: actor)
            (self.reason, self.council) = (reason, council)
        }

        var testDescription: String { "\(injection.fault.rawValue) \(injection.level.rawValue): \(reason)" }
    }

    static let refusals: [Refusal] = [
        Refusal(.wrongTransactionsRoot, .sealed, "supports level proposal (P), not sealed (S)"),
        Refusal(.fork, .conduct, "supports level fork (F), not conduct (C)"),
        Refusal(.unjustifiedProposal, .conduct, round: 0, "in round 1 to 4, not 0"),
        Refusal(.silentValidator, .conduct, round: 1, "in round 0, not 1"),
        Refusal(.wrongReward, .sealed, round: 5, "in round 0 to 4, not 5"),
        Refusal(.wrongReward, .sealed, height: 0, "height 0 is already sealed"),
        Refusal(.wrongReward, .sealed, height: 1_000_001, "too far ahead"),
        Refusal(.wrongReward, .sealed, height: .max, "too far ahead"),
        Refusal(.nonceReplay, .proposal, "there is nothing to replay"),
        Refusal(.amnesia, .conduct, actor: .zero, "amnesia can only be injected into a validator"),
        Refusal(.fork, .fork, council: 3, "cannot be forked by fewer validators than its quorum of 3"),
        Refusal(.wrongReward, .proposal, council: 1, "no other validator to detect"),
        Refusal(.silentValidator, .conduct, council: 3, "would halt the chain permanently"),
    ]

    @Test(arguments: refusals)
    func `an order that would come to nothing is refused with the reason`(refusal: Refusal) throws {
        let node = try node(council: refusal.council)
        let effective = refusal.injection.moved(to: node.effectiveHeight(of: refusal.injection))
        let reason = try #require(node.refusal(of: effective))
        #expect(reason.contains(refusal.reason), "\(reason)")
    }

    @Test func `every fault can be ordered at each of its levels and rounds, where there is something to make it of`()
        throws
    {
        let (validator, ranger) = (try node(), try node(isRanger: true))
        for fault in FaultKind.withoutBlobs where fault != .nonceReplay {
            for level in fault.levels {
                for round in fault.rounds {
                    let injection = Injection(fault: fault, level: level, height: 5, round: round)
                    #expect(validator.refusal(of: injection) == nil, "\(fault.rawValue) \(level.rawValue) \(round)")
                }
            }
        }
        let lie = Injection(fault: .lyingRanger, level: .conduct, height: 5)
        #expect(ranger.refusal(of: lie) == "this ranger has not yet received a vote that it could forge")
        let member = try Self.council(of: 4).members[1].address
        let misplaced = Injection(fault: .lyingRanger, level: .conduct, height: 5, actor: member)
        #expect(ranger.refusal(of: misplaced)?.contains("can only be injected into a ranger") == true)
    }

    @Test(arguments: [
        Vote(kind: .proposal, height: 1, round: 0, block: keccak256([1])),
        Vote(kind: .prepare, height: 1, round: 0, block: keccak256([1])),
        Vote(kind: .commit, height: 1, round: 0, block: keccak256([1])),
        Vote(kind: .roundChange, height: 1, round: 1, block: .zero),
        Vote(kind: .roundChange, height: 1, round: 2, block: keccak256([1]), preparedRound: 1),
    ])
    func `a lying ranger can forge a contradiction of any vote`(vote: Vote) {
        let genuine = SignedVote(vote: vote, validator: .zero, signature: NodeSignature(r: .zero, s: .zero))
        #expect(genuine.contradiction(to: Slander.forgery(of: genuine, seed: 1)) != nil)
    }

    @Test func `a block has room for one fault, and a fork takes up its height`() throws {
        var node = try node()
        func order(_ fault: FaultKind, _ level: FaultLevel, _ height: Height, round: UInt64 = 0) -> Injection {
            Injection(fault: fault, level: level, height: height, round: round)
        }
        _ = node.inject(order(.wrongReward, .sealed, 5), at: .zero)
        _ = node.inject(order(.fork, .fork, 6), at: .zero)
        for clash in [
            order(.overspend, .proposal, 5), order(.wrongStateRoot, .sealed, 5, round: 1), order(.fork, .fork, 5),
            order(.doubleCommit, .conduct, 6), order(.wrongReward, .sealed, 5),
        ] {
            #expect(node.refusal(of: clash)?.contains("already scheduled for height") == true, "\(clash)")
        }
        for other in [
            order(.overspend, .proposal, 5, round: 1), order(.doubleCommit, .conduct, 5), order(.overspend, .sealed, 7),
        ] {
            #expect(node.refusal(of: other) == nil, "\(other)")
        }
    }

    @Test func `orders beyond a limit are refused`() throws {
        var node = try node()
        for height in 0..<Height(200) {
            _ = node.inject(Injection(fault: .doubleCommit, level: .conduct, height: 5 + height), at: .zero)
        }
        #expect(node.injections.count == OrderBook.aheadMax)
    }

    @Test func `a proposer's fault waits for the turn of who is named`() throws {
        let node = try node()
        let committee = try Self.council(of: 4).committee(at: 5, parent: .zero, sizeMax: Council.memberMax)
        for round: UInt64 in 0...2 {
            for member in committee.members {
                let order = Injection(
                    fault: .overspend, level: .proposal, height: 5, round: round, actor: member.address)
                let height = node.effectiveHeight(of: order)
                #expect((5..<9).contains(height))
                #expect(committee.proposer(height: height, round: round) == member)
            }
        }
    }

    // MARK: What became of it

    @Test func `an order for a sealed height, or of somebody else, is reported as such`() throws {
        var node = try node()
        _ = node.handle(.started, at: .zero)
        let late = Injection(fault: .amnesia, level: .conduct, height: 0)
        let own = Injection(fault: .silentValidator, level: .conduct, height: 1, actor: node.node.address)
        let other = try #require(Self.council(of: 4).members.last?.address)
        let foreign = Injection(fault: .silentValidator, level: .conduct, height: 1, actor: other)
        let lie = Injection(fault: .lyingRanger, level: .conduct, height: 1)
        for injection in [late, own, foreign, lie] { _ = node.inject(injection, at: .zero) }
        #expect(node.injections.map(\.injection) == [late, own, foreign, lie])
        #expect(
            node.injections.map(\.record.status) == [
                .missed("height 0 was sealed before the injection request arrived", .timing), .waiting, .bystander,
                .bystander,
            ])
    }

    @Test(arguments: 4...10)
    func `with one validator absent, every fault moves to a height at which the others can cause it`(count: Int) throws
    {
        let (node, committee) = (try node(council: count), try Self.council(of: count).whole)
        for fault in FaultKind.withoutBlobs where ![.nonceReplay, .lyingRanger].contains(fault) {
            for absent in committee.members.map(\.address) {
                var order = Injection(fault: fault, level: fault.levels[0], height: 5)
                (order.id, order.absent) = (1, [absent])
                order.setTiming(isFlexible: true, repeats: false)
                order = order.moved(to: node.effectiveHeight(of: order))
                // These need more running validators than a quorum.
                if count - 1 == committee.quorum, order.level == .fork || fault == .silentValidator {
                    #expect(node.refusal(of: order)?.contains(absent.short) == true, "\(fault)")
                    continue
                }
                let liars = try #require(InjectionCast(order, in: committee)).liars
                let isProposer = liars[0] == committee.proposer(height: order.height, round: order.round).address
                #expect(node.refusal(of: order) == nil && !liars.contains(absent), "\(fault)")
                #expect(isProposer == (fault.isByProposer || fault == .tooFewSeals), "\(fault)")
            }
        }
    }

    @Test func `a stored injection keeps its schedule, and one of an earlier release has none`() throws {
        var order = Injection(fault: .hiddenMint, level: .sealed, height: 9, seed: 3)
        #expect(try Injection(rlp: Bytes(hex: "0xd18b68696464656e2d6d696e745309800380")) == order)
        (order.id, order.absent, order.custom) = (7, [.zero], try FaultDefinition(["header.gasUsed": "+1"]))
        order.setTiming(isFlexible: true, repeats: true)
        #expect(try Injection(rlp: order.rlp) == order)
    }

    @Test func `a fault file takes amounts with units, and a bare number stays in peb`() {
        #expect(ValueEdit("+1.5 KLAY", bits: 256) == .add(1_500_000_000_000_000_000))
        #expect(ValueEdit("25gwei", bits: 256) == .set(25_000_000_000) && ValueEdit("5", bits: 256) == .set(5))
        #expect(
            [ValueEdit("1.5", bits: 256), ValueEdit("5 DOGE", bits: 256), ValueEdit("1 KLAY", bits: 64)] == [
                nil, nil, nil,
            ])
    }

    @Test func `the initiator reports at once that its block is already being built`() throws {
        var node = try node(council: 1)
        let order = Injection(fault: .wrongStateRoot, level: .sealed, height: 1)
        #expect(node.initiator(of: order) == node.node.address && !node.isTooLateToInitiate(order))
        for event: Event in [.started, .timer(.blockDue)] { _ = node.handle(event, at: .seconds(1)) }
        #expect(node.isTooLateToInitiate(order) && !node.isTooLateToInitiate(order.moved(to: 2)))
        #expect(!node.isTooLateToInitiate(Injection(fault: .doubleCommit, level: .conduct, height: 1)))
        var restarted = node
        _ = restarted.inject(order, at: .seconds(1))
        #expect(restarted.orders.isWaiting(order))
        node.declineAsLate(order)
        #expect(node.injections.count == 1 && !node.orders.isWaiting(order) && node.orders.ahead.isEmpty)
    }

    @Test func `settled orders are forgotten beyond a limit, oldest first, and waiting ones never`() throws {
        var node = try node()
        let waiting = Injection(fault: .amnesia, level: .conduct, height: 9)
        _ = node.inject(waiting, at: .zero)
        for seed in 0..<UInt64(OrderBook.settledMax) + 10 {
            // A validator has no part in a ranger's fault, so each of these is settled at once.
            _ = node.inject(Injection(fault: .lyingRanger, level: .conduct, height: 1, seed: seed), at: .zero)
        }
        #expect(node.injections.count == OrderBook.settledMax + 1)
        try #require(node.injections.count > 1)
        #expect(node.injections[0].injection == waiting && node.orders.isWaiting(waiting))
        #expect(node.injections[1].injection.seed == 10)
    }
}
