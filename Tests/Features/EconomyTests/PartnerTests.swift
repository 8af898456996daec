import ABI
import Chain
import Crypto
import EVM
import FaultProofs
import Governance
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

@testable import EconomyContracts

/// A chain with an economy and some contracts that can register as services. The first accounts are the voters.
private struct PartnerChain {
    var chain: SampleChain

    static func service(_ index: Int) -> Address { Address(truncating: UInt256(UInt64(0x10_0000 + index))) }
    static func payee(_ index: Int) -> Address { Address(truncating: UInt256(UInt64(0x20_0000 + index))) }

    init(services: Int = 4, members: Int = 1, isAmended: Bool = true) throws {
        // Passes its input on to the Contributions contract.
        let code: Bytes =
            [0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x5f, 0x36, 0x5f, 0x5f, 0x73] + SystemAddress.contributions.bytes + [
                0x5a, 0xf1,
            ]
        var economy = EconomyRules()
        economy.epochLength = 10
        chain = try SampleChain(
            members: members,
            extraAccounts: (0..<services).map { GenesisAccount(address: Self.service($0), nonce: 1, code: code) },
            gasLimit: 1 << 28, paysSenders: true,
            changingRules: {
                ($0.hasCouncilVotes, $0.hasParameterVotes, $0.economy) = (true, true, economy)
                $0.pocFund = SystemAddress.contributions
                $0.features = isAmended ? [.servicePartners, .stagedProofs] : [.stagedProofs]
            })
    }

    struct Call {
        let sender: Int
        let target: Address
        var data: Bytes = []

        static func use(_ index: Int, by sender: Int = 9) -> Call { Call(sender: sender, target: service(index)) }

        /// This also makes account 9 a user.
        static func register(_ index: Int) -> Call {
            Call(sender: 9, target: service(index), data: ContributionsABI.registerMyself.data(payee(index)))
        }

        static func vote(_ change: PartnerChange, by voter: Int = 0, agrees: Bool = true) -> Call {
            Call(
                sender: voter, target: SystemAddress.council, data: CouncilDecision.partner(change).vote(agrees: agrees)
            )
        }

        static func approve(_ index: Int, by voter: Int = 0, agrees: Bool = true) -> Call {
            vote(.add(service(index), payee: payee(index)), by: voter, agrees: agrees)
        }
    }

    /// Appends a block, and returns which calls have succeeded.
    @discardableResult
    mutating func send(_ calls: [Call]) throws -> [Bool] {
        let transactions: [SentTransaction] = try calls.enumerated().map { index, call in
            var content = try chain.content(from: call.sender, to: call.target, value: 0)
            content.nonce += UInt64(calls[..<index].count { $0.sender == call.sender })
            (content.data, content.gasLimit) = (call.data, 2_000_000)
            return chain.candidate(content, from: call.sender)
        }
        let built = try chain.build(transactions)
        try #require(built.receipts.count == calls.count)
        try chain.append(built)
        return built.receipts.map(\.succeeded)
    }

    /// Returns the budget of the services.
    @discardableResult
    mutating func endEpoch() throws -> UInt256 {
        repeat { try chain.grow() } while chain.head.number % 10 != 0
        let books: [UInt256] = try [SupplySlots.genesis, SupplySlots.minted, SupplySlots.burnt].map {
            try chain.ledger.storage(SystemAddress.rewards, $0)
        }
        let supply: UInt256 = chain.ledger.allAccounts.reduce(0) { $0 + $1.account.balance }
        #expect(supply + books[2] == books[0] + books[1])
        return try word(Contributions.Group.services.potSlot)
    }

    func word(_ slot: UInt256) throws -> UInt256 { try chain.ledger.storage(SystemAddress.contributions, slot) }
    func paid(_ index: Int) throws -> UInt256 { try chain.balance(Self.payee(index)) }
    func cap(_ index: Int) throws -> UInt256 { try word(ServiceSlots.fees(of: Self.service(index))) / 2 }
}

struct `Service partners` {
    @Test func `share by users what the capped refunds leave`() throws {
        var market = try PartnerChain()
        try market.send([.approve(0), .approve(1), .approve(2), .register(3)])
        try market.send([.use(0, by: 1), .use(0, by: 2), .use(0, by: 3), .use(1), .use(1)])
        try market.send((1...9).map { .use(3, by: $0) })
        let rest: UInt256 = try market.endEpoch() - market.cap(3)
        let expected: [UInt256] = [rest * 3 / 4, rest / 4, 0, try market.cap(3)]
        #expect(try (0...3).map(market.paid) == expected && rest > SampleChain.klay)
        try market.endEpoch()
        #expect(try (0...3).map(market.paid) == expected)
    }

    @Test func `need more than half of the council`() throws {
        var market = try PartnerChain(members: 4)
        let results: [Bool] = try market.send([
            .approve(0, by: 0), .approve(0, by: 1), .approve(0, by: 1, agrees: false), .approve(0, by: 2),
            .approve(0, by: 5), .use(0),
        ])
        #expect(results == [true, true, true, true, false, true])
        try market.endEpoch()
        #expect(try market.paid(0) == 0)
        #expect(try market.send([.approve(0, by: 3), .approve(0, by: 1), .use(0)]) == [true, false, true])
        let budget: UInt256 = try market.endEpoch()
        #expect(try market.paid(0) == budget)
    }

    @Test func `are paid by their status at the end of the epoch`() throws {
        var market = try PartnerChain()
        try market.send([.approve(0), .register(0), .register(1), .approve(2), .use(2), .use(3)])
        try market.send([
            .vote(.add(PartnerChain.service(1), payee: .zero)), .approve(3),
            .vote(.remove(PartnerChain.service(0))), .vote(.remove(PartnerChain.service(2))),
        ])
        let (budget, refund): (UInt256, UInt256) = (try market.endEpoch(), try market.cap(0))
        #expect(try (0...3).map(market.paid) == [refund, budget - refund, 0, 0])
    }

    @Test func `do not exist without the amendment`() throws {
        var market = try PartnerChain(isAmended: false)
        #expect(try market.send([.register(0), .approve(0)]) == [true, false])
        try market.endEpoch()
        #expect(try market.paid(0) == market.cap(0))
    }

    @Test func `keep their registration while they are idle`() throws {
        let count = Int(Contributions.servicesMax)
        var market = try PartnerChain(services: count + 1)
        try market.send((0..<count).map { .register($0) } + [.approve(0)])
        for _ in 0..<2 { try market.endEpoch() }
        let refund: UInt256 = try market.paid(0)
        try market.send([.register(count), .use(0)])
        let rest: UInt256 = try market.endEpoch() - market.cap(count)
        #expect(try market.paid(0) == refund + rest && market.paid(count) > 0)
    }

    @Test func `join a full registry up to their limit, and the largest payout is provable`() throws {
        let first = Int(Contributions.servicesMax)
        let partners: Range<Int> = first..<first + PartnerList.countMax
        var market = try PartnerChain(services: partners.upperBound + 1)
        try market.send((0..<first).map { .register($0) })
        try market.send(partners.flatMap { [.approve($0), .use($0)] })
        #expect(try market.send([.approve(partners.upperBound)]) == [false])
        while market.chain.head.number < 9 { try market.chain.grow() }

        let chain: SampleChain = market.chain
        let wrong = try Sabotage.hiddenMint(Conduct.Mint(address: PartnerChain.payee(first), amount: 1))
            .build(chain.request(), reading: chain.ledger, on: chain.spec)
        let proof: FaultProof = try #require(
            proveInvalid(
                wrong.block, by: .sealed(chain.certificate(of: wrong.block)), after: chain.ancestry,
                reading: chain.ledger, on: chain.spec))
        #expect(try verify(proof, on: chain.spec, scheme: P256()).height == 10)
        #expect(proof.rlp.count < BlockBounds.stagedWeightMax)

        let rest: UInt256 = try market.endEpoch() - (0..<first).map(market.cap).reduce(0, +)
        #expect(try Set(partners.map(market.paid)) == [rest / UInt256(UInt64(partners.count))])
    }
}
