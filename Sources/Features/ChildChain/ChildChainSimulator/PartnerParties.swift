import ABI
import Chain
import ChainAccess
import Crypto
import EVM
import EconomyContracts
import Governance
import Primitives
import Simulator

/// Services on the root, their users, and the council's votes that approve and remove them as partners.
struct PartnerParties: Sendable {
    private var generator: SeededGenerator
    /// By transaction hash.
    private var senders: [Hash32: Address] = [:]
    /// After each valid block, in whatever era.
    private var audits: [Hash32: PartnerAudit] = [:]
    private var latest: PartnerAudit = .init(services: services)
    private var hasDiscardedPayout: Bool = false
    private(set) var situations: Set<String> = []

    /// The first is never approved, and the last never registers.
    private static let services: [Address] = (0..<4).map { address("service \($0)") }
    private static let users: [AccountKey] = (500..<505).map(SimulatedNetwork.rangerAccount)
    /// Passes its input on to the Contributions contract, and ignores the result.
    // CALLDATACOPY(0, 0, CALLDATASIZE); CALL(GAS, Contributions, 0, 0, CALLDATASIZE, 0, 0)
    private static let code: Bytes =
        [0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x5f, 0x36, 0x5f, 0x5f, 0x73] + SystemAddress.contributions.bytes + [0x5a, 0xf1]

    static let genesisAccounts: [GenesisAccount] =
        services.map { GenesisAccount(address: $0, nonce: 1, code: code) }
        + users.map { GenesisAccount(address: $0.address, balance: TreeAccounts.fortune) }

    private static func address(_ name: String) -> Address { Address(lastBytesOf: keccak256(Bytes(name.utf8))) }
    private static func registeredPayee(of index: Int) -> Address { address("registered payee \(index)") }
    private static func votedPayee(of index: Int) -> Address { address("voted payee \(index)") }

    init(seed: Seed) { generator = SeededGenerator(seed: seed.value ^ 0x9a_27e2) }

    /// - Parameter council: Nil while the voters must be left to other operations.
    mutating func step(in world: inout World, council: Council?) {
        for user in Self.users where generator.chance(10) { callService(by: user, in: &world) }
        let count: Int = latest.services.count { $0.partnerPayee != nil }
        guard let council, generator.chance(count == 0 ? 60 : 6) else { return }
        let chosen = generator.shuffled(Array(Self.services.indices.dropFirst())).prefix(count == 0 ? 2 : 1)
        for (position, index) in chosen.enumerated() {
            let service: PartnerAudit.Service = latest.services[index]
            let namesPayee: Bool = service.registeredPayee == nil || generator.chance(30)
            let change: PartnerChange =
                service.partnerPayee == nil
                ? .add(service.address, payee: namesPayee ? Self.votedPayee(of: index) : .zero)
                : .remove(service.address)
            world.record("the council votes on \(change.kind.rawValue) for service \(index)")
            let call = ContractCall(to: SystemAddress.council, data: CouncilDecision.partner(change).vote(agrees: true))
            for key in TreeAccounts.voters where council.members.contains(where: { $0.rewardAddress == key.address }) {
                world.send(call, gas: 500_000, from: key, skipping: UInt64(position))
            }
        }
    }

    private mutating func callService(by user: AccountKey, in world: inout World) {
        let (index, sight): (Int, Sight) = (generator.oneOf(Array(Self.services.indices)), world.sight())
        let registers: Bool = index < Self.services.count - 1 && generator.chance(50)
        let data: Bytes = registers ? ContributionsABI.registerMyself.data(Self.registeredPayee(of: index)) : []
        // Some calls run out of gas, and must not count.
        let content: Transaction.Content = SimulatedNetwork.content(
            of: ContractCall(to: Self.services[index], data: data), nonce: sight.account(user.address).nonce,
            gas: !registers && generator.chance(20) ? 21_010 : 200_000, under: sight.rules)
        let transaction: Transaction = .signed(content, by: user)
        senders[transaction.hash] = user.address
        world.offerToSome(transaction)
    }

    /// Follows the root to its last valid block.
    ///
    /// - Returns: How a payee's balance differs from what the blocks entitle it to, or nil.
    mutating func audit(_ world: World) -> String? {
        let sight: Sight = world.sight()
        let blocks: [Block] = world.oracle.sealedBlocks.prefix(Int(sight.height)).map(\.block)
        let known: Int? = blocks.lastIndex { audits[$0.hash] != nil }
        var audit: PartnerAudit = known.flatMap { audits[blocks[$0].hash] } ?? PartnerAudit(services: Self.services)
        for block in blocks.dropFirst(known.map { $0 + 1 } ?? 0) {
            audit.add(block, world.receipts[block.hash] ?? [], senders: senders)
            if sight.rules.economy?.ends(with: block.number) == true {
                guard
                    let pots = world.sight(after: block)?.read(
                        ContributionsABI.pots, (), of: SystemAddress.contributions)
                else { return "block \(block.number) ends an epoch without a budget" }
                audit.endEpoch(with: block.hash, budget: pots[Int(EpochPayments.Group.services.rawValue)])
            }
            audits[block.hash] = audit
        }
        if !audit.payouts.starts(with: latest.payouts) {
            hasDiscardedPayout = true
            situations.insert("a payout to partners discarded by a rollback")
        }
        if hasDiscardedPayout, !latest.payouts.starts(with: audit.payouts) {
            situations.insert("partners paid again after a discarded payout")
        }
        latest = audit
        situations.formUnion(audit.situations)
        for index in Self.services.indices {
            for payee in [Self.registeredPayee(of: index), Self.votedPayee(of: index)] {
                let (expected, found): (UInt256, UInt256) = (audit.balances[payee] ?? 0, sight.account(payee).balance)
                guard found == expected else {
                    return "a payee of service \(index) has \(found) peb at block \(sight.height), expected \(expected)"
                }
            }
        }
        return nil
    }

    /// Whether partners have users but no payout yet, or a discarded payout has yet to be made again.
    var awaitsPayout: Bool {
        (latest.payouts.isEmpty || hasDiscardedPayout)
            && latest.services.contains { $0.partnerPayee != nil && !$0.users.isEmpty }
    }
}
