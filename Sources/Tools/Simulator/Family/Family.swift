import Chain
import Crypto
import EVM
import Misconduct
import Node
import Primitives
import SystemContracts
import Validation

/// A chain and one below it, each with its own weather and liars, and couriers between them.
///
/// Nothing leaves a wallet but letters to its owner on the other chain, and there are no fees. So everybody must have what
/// they had, whatever happens.
struct Family: Sendable {
    private(set) var parent: World
    private(set) var child: World
    private var generator: SeededGenerator
    private let couriers: [Courier]
    private var clients: [Traveller]
    private var now: Duration = .zero
    private(set) var violation: Oracle.Violation?
    /// What people and couriers did, line by line.
    private(set) var trace: [String] = []
    private let keepsTrace: Bool

    static let childID = SimulatedNetwork.chainID + 1
    /// Peb that each wallet has in the beginning, all on the parent.
    static let fortune = SimulatedNetwork.klay(1_000)
    private static let founder = SimulatedNetwork.rangerAccount(100)
    private static let bond = SimulatedNetwork.klay(400)

    /// Between two looks at the chains.
    private static let interval = Duration.milliseconds(100)
    /// People write letters that long; then the weather is calm, and all that is on its way has to come.
    private static let busyPhase = Duration.seconds(12)
    private static let patience = Duration.seconds(120)

    init(seed: Seed, keepsTrace: Bool = false) {
        generator = SeededGenerator(seed: seed.value ^ 0xfa_311)
        self.keepsTrace = keepsTrace
        var (above, below) = (
            SimulatedScenario.drawnRelative(from: seed.value &* 2, isParent: true),
            SimulatedScenario.drawnRelative(from: seed.value &* 2 &+ 1, isParent: false)
        )
        (above.safetyPhase, below.safetyPhase) = (Self.busyPhase, Self.busyPhase)
        let genesis = SimulatedNetwork.parentGenesis(
            council: above.council, accounts: [Self.founder.address: Self.bond], fortune: Self.fortune)
        parent = World(above, on: SimulatedNetwork.Origin(genesis))
        child = World(
            below,
            on: SimulatedNetwork.Origin(SimulatedNetwork.childGenesis(council: below.council, below: genesis)))
        (parent.keepsTrace, child.keepsTrace) = (keepsTrace, keepsTrace)
        (parent.keepsNotes, child.keepsNotes) = (false, false)
        couriers = (0..<2).map { Courier(key: SimulatedNetwork.rangerAccount(101 + $0), isClumsy: $0 == 1) }
        clients = (0..<SimulatedNetwork.walletCount).map { Traveller(wallet: $0) }
    }

    /// Runs until all that was sent has come, and everybody's money was counted.
    static func run(seed: Seed, keepsTrace: Bool = false) -> Family {
        var family = Family(seed: seed, keepsTrace: keepsTrace)
        // The child is known from some moment on, which bad weather can put off.
        var founded = Duration.zero
        while family.violation == nil, family.now < max(busyPhase, founded + busyPhase / 2), family.now < patience {
            family.step(isBusy: true)
            if founded == .zero, family.isKnown(to: family.parent.sight()) { founded = family.now }
        }
        let deadline = family.now + patience
        while family.violation == nil, family.now < deadline, !family.isSettled { family.step(isBusy: false) }
        if family.violation == nil { family.judge() }
        return family
    }

    // MARK: One look

    private mutating func step(isBusy: Bool) {
        now += Self.interval
        _ = parent.run(until: now)
        _ = child.run(until: now)
        violation = violation ?? parent.oracle.violation ?? child.oracle.violation
        guard violation == nil else { return }
        let (above, below) = (parent.sight(), child.sight())
        guard isKnown(to: above) else { return found(above) }
        obey(above)
        for courier in couriers where generator.chance(50) { carry(by: courier, above, below) }
        for index in clients.indices {
            // What waits may need all the money that there is.
            let hasTime = clients[index].hasSentAll(on: above) && clients[index].hasSentAll(on: below)
            if isBusy, hasTime, generator.chance(20) { write(of: index, above, below) }
            clients[index].insist(&parent, above, &generator)
            clients[index].insist(&child, below, &generator)
        }
        count(above, below)
    }

    private func isKnown(to parent: Sight) -> Bool {
        parent.ask(SystemAddress.chainRegistry, RegistryCall.child(Self.childID)) != nil
    }

    /// Makes the child known to its parent.
    private mutating func found(_ sight: Sight) {
        // Liars can leave a refutation out of as many blocks on end, and bad weather keeps it from one or two more.
        let window = UInt64(parent.genesis.council.whole.faultTolerance) + 3
        let data = RegistryCall.register(child.genesis, window: window)
        let order = Courier.Order(contract: SystemAddress.chainRegistry, data: data, value: Self.bond)
        send(order, of: Self.founder, to: \.parent, sight, 4_000_000)
    }

    /// Nodes of the child go on as the registry says, each when it looks there.
    private mutating func obey(_ sight: Sight) {
        let answer = sight.ask(SystemAddress.chainRegistry, RegistryCall.child(Self.childID))
        guard let standing = answer.flatMap({ RegistryCall.standing(in: $0) }), standing.era > 0 else { return }
        for index in child.machines.indices where child.machines[index].node != nil {
            let identity = child.machines[index].disk.eras.identity.genesis
            guard identity != standing.identity, generator.chance(40) else { continue }
            let next = parent.verdicts(through: sight.head.height).first { $0.previous == identity }
            if let next { child.followVerdict(next, at: index) }
        }
    }

    private mutating func carry(by courier: Courier, _ above: Sight, _ below: Sight) {
        for (world, sight, orders) in [
            (\Family.parent, above, courier.ordersAbove(above, child)),
            (\Family.child, below, courier.ordersBelow(parent, below)),
        ] {
            // As a relay does, it tries each on the state that it knows.
            let possible = orders.compactMap { order in
                sight.gas(for: order, from: courier.key.address).map { (order, $0) }
            }
            for (place, (order, gas)) in possible.enumerated() {
                var order = order
                if courier.isClumsy, generator.chance(20) {
                    order.data[Int(generator.pick(4...UInt64(order.data.count - 1)))] ^= UInt8(generator.pick(1...255))
                }
                send(order, of: courier.key, to: world, sight, gas, place: UInt64(place))
            }
        }
    }

    /// - Parameters:
    ///   - gas: The gas limit.
    ///   - place: How many others of the same account are sent before it.
    private mutating func send(
        _ order: Courier.Order, of key: AccountKey, to world: WritableKeyPath<Family, World>, _ sight: Sight,
        _ gas: Gas, place: UInt64 = 0
    ) {
        let nonce = sight.account(key.address).nonce + place
        let transaction = SimulatedNetwork.call(
            order, nonce: nonce, gas: gas, of: key, on: sight.chain.rules.chainID)
        if keepsTrace {
            record(
                "\(key.address.short) calls \(order.contract.short) on chain \(sight.chain.rules.chainID): \(order.data.prefix(4).hex)"
            )
        }
        self[keyPath: world].offerToSome(transaction)
    }

    /// Somebody sends a part of his money to himself on the other chain. At times it is for a call that fails, and has to
    /// come back.
    private mutating func write(of index: Int, _ above: Sight, _ below: Sight) {
        let goesDown = generator.chance(60)
        let sight = goesDown ? above : below
        let address = clients[index].key.address
        let wealth = sight.account(address).balance
        guard !wealth.isZero else { return }
        let value = wealth / UInt256(generator.pick(2...20))
        let fails = generator.chance(20)
        let letter = MailboxCall.send(
            to: goesDown ? Self.childID : SimulatedNetwork.chainID, fails ? SimulatedNetwork.counter : address,
            gas: fails ? 100_000 : 0, fails ? [1] : [])
        clients[index].send(
            Courier.Order(contract: SystemAddress.mailbox, data: letter, value: value), on: sight.chain.rules.chainID)
        record(
            "wallet \(index) sends \(value.formattedKLAY) to the \(goesDown ? "child" : "parent") chain"
                + (fails ? " with a call that fails" : ""))
    }

    // MARK: Laws

    /// Nobody has more than he had, at any time.
    private mutating func count(_ above: Sight, _ below: Sight) {
        for client in clients {
            let sum = above.account(client.key.address).balance + below.account(client.key.address).balance
            if sum > Self.fortune { violation = .moneyMade(wallet: client.wallet, peb: sum - Self.fortune) }
        }
    }

    /// Whether nothing is on its way any more.
    private var isSettled: Bool {
        let (above, below) = (parent.sight(), child.sight())
        let (down, up) = (above.letters(to: Self.childID), below.letters(to: SimulatedNetwork.chainID))
        return isKnown(to: above) && down.sent == up.received && up.sent == down.received
            && clients.allSatisfy { $0.hasSentAll(on: above) && $0.hasSentAll(on: below) }
    }

    private mutating func judge() {
        let (above, below) = (parent.sight(), child.sight())
        let (down, up) = (above.letters(to: Self.childID), below.letters(to: SimulatedNetwork.chainID))
        guard isSettled else {
            violation = .lettersWait(
                down: down.sent - min(down.sent, up.received), up: up.sent - min(up.sent, down.received))
            return
        }
        var kept: UInt256 = 0
        for client in clients {
            let own = below.account(client.key.address).balance
            let sum = above.account(client.key.address).balance + own
            kept = kept + own
            if sum != Self.fortune {
                violation = .moneyLost(wallet: client.wallet, peb: Self.fortune - min(sum, Self.fortune))
            }
        }
        if kept != down.held { violation = .moneyMade(wallet: -1, peb: kept) }
    }

    /// Letters that have left for the child and for the parent, and how often the child was sent back.
    var course: (down: UInt64, up: UInt64, era: UInt64) {
        let (above, below) = (parent.sight(), child.sight())
        return (
            above.letters(to: Self.childID).sent, below.letters(to: SimulatedNetwork.chainID).sent,
            UInt64(parent.verdicts(through: above.head.height).count)
        )
    }

    private mutating func record(_ text: @autoclosure () -> String) {
        if keepsTrace { trace.append("\(now.milliseconds) ms  \(text())") }
    }
}

/// Somebody with money on two chains. What he sends he hands in again until it is in a block.
private struct Traveller: Sendable {
    let wallet: Int
    let key: AccountKey
    /// By chain, in the order of nonces.
    private var sent: [UInt64: [Transaction]] = [:]

    init(wallet: Int) { (self.wallet, key) = (wallet, SimulatedNetwork.wallet(wallet)) }

    mutating func send(_ order: Courier.Order, on chain: UInt64) {
        let nonce = UInt64(sent[chain]?.count ?? 0)
        sent[chain, default: []].append(SimulatedNetwork.call(order, nonce: nonce, gas: 300_000, of: key, on: chain))
    }

    func hasSentAll(on sight: Sight) -> Bool {
        sight.account(key.address).nonce == UInt64(sent[sight.chain.rules.chainID]?.count ?? 0)
    }

    func insist(_ world: inout World, _ sight: Sight, _ generator: inout SeededGenerator) {
        let included = Int(sight.account(key.address).nonce)
        guard let waiting = sent[sight.chain.rules.chainID]?.dropFirst(included), !waiting.isEmpty,
            generator.chance(30)
        else { return }
        for transaction in waiting.prefix(5) { world.offerToSome(transaction) }
    }
}
