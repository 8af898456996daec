import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import Misconduct
import Node
import Primitives
import Validation

/// A parent and a child chain, each with its own failures and faulty nodes, and the shipping relayers.
///
/// A wallet only sends messages to its owner on the other chain, and there are no fees. So everybody must have
/// what they had, whatever happens.
struct Family: Sendable {
    private(set) var parent: World
    private(set) var child: World
    private var generator: SeededGenerator
    /// Empty until the child is registered. The first reads honest nodes, and endorses. The second reads any node of
    /// the child, and so also submits checkpoints for invalid blocks.
    private var relayers: [Relayer] = []
    private var lineage: LineageGenesis?
    /// When the parent rolls back, the latest first.
    private var rollbacks: [Duration]
    /// How often it has.
    private(set) var rollbackCount: UInt64 = 0
    /// One for each machine of the child.
    private var followers: [ParentFollower]
    private var clients: [Traveller]
    private var now: Duration = .zero
    private(set) var violation: Oracle.Violation?
    /// What users and relayers did, line by line.
    private(set) var trace: [String] = []
    private let keepsTrace: Bool

    static let childID = SimulatedNetwork.chainID + 1
    /// Peb that each wallet has in the beginning, all on the parent.
    static let fortune = SimulatedNetwork.klay(1_000)
    private static let founder = SimulatedNetwork.rangerAccount(100)
    private static let relayKeys = [SimulatedNetwork.rangerAccount(101), SimulatedNetwork.rangerAccount(102)]
    /// Enough to request missing blocks.
    private static let relayFunds = SimulatedNetwork.klay(100)
    /// Sends corrupted copies of the relayers' transactions ahead of them.
    private static let forger = SimulatedNetwork.rangerAccount(103)
    private static let bond = SimulatedNetwork.klay(400)

    private static let rollbacksMax: UInt64 = 2
    private static let rollbackBlocksMax: Height = 20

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
        var accounts = [Self.founder.address: Self.bond]
        for key in Self.relayKeys { accounts[key.address] = Self.relayFunds }
        let genesis = SimulatedNetwork.parentGenesis(council: above.council, accounts: accounts, fortune: Self.fortune)
        parent = World(above, on: SimulatedNetwork.Origin(genesis))
        child = World(
            below,
            on: SimulatedNetwork.Origin(SimulatedNetwork.childGenesis(council: below.council, below: genesis)))
        (parent.keepsTrace, child.keepsTrace) = (keepsTrace, keepsTrace)
        (parent.keepsNotes, child.keepsNotes) = (false, false)
        followers = child.machines.map { _ in ParentFollower() }
        clients = (0..<SimulatedNetwork.walletCount).map { Traveller(wallet: $0) }
        rollbacks = []
        for _ in 0..<generator.pick(0...Self.rollbacksMax) {
            rollbacks.append(.milliseconds(generator.pick(3_000...12_000)))
        }
        rollbacks.sort(by: >)
    }

    /// Runs until all that was sent has come, and everybody's money was counted.
    static func run(seed: Seed, keepsTrace: Bool = false) async -> Family {
        var family = Family(seed: seed, keepsTrace: keepsTrace)
        // The child is known from some moment on, which bad weather can put off.
        var founded = Duration.zero
        while family.violation == nil, family.now < max(busyPhase, founded + busyPhase / 2), family.now < patience {
            await family.step(isBusy: true)
            if founded == .zero, family.isKnown(to: family.parent.sight()) { founded = family.now }
        }
        let deadline = family.now + patience
        while family.violation == nil, family.now < deadline, !family.isSettled { await family.step(isBusy: false) }
        if family.violation == nil { family.judge() }
        return family
    }

    // MARK: One look

    private mutating func step(isBusy: Bool) async {
        now += Self.interval
        _ = parent.run(until: now)
        _ = child.run(until: now)
        violation = violation ?? parent.oracle.violation ?? child.oracle.violation
        guard violation == nil else { return }
        let (above, below) = (parent.sight(), child.sight())
        if isBusy, let next = rollbacks.last, next <= now { rollBackParent() }
        // A rollback can discard the registration too.
        if !isKnown(to: above) { found(above) }
        if lineage == nil, isKnown(to: above) { await startRelayers() }
        guard let lineage else { return }
        for index in followers.indices where generator.chance(40) { await follow(at: index, lineage) }
        for index in relayers.indices where generator.chance(50) { await relay(by: index) }
        for index in clients.indices {
            // What waits may need all the money that there is.
            let hasTime = clients[index].hasSentAll(on: above) && clients[index].hasSentAll(on: below)
            if isBusy, hasTime, generator.chance(20) { write(of: index, above, below) }
            clients[index].insist(&parent, above, &generator)
            clients[index].insist(&child, below, &generator)
        }
        count(above, below)
    }

    private func isKnown(to parent: Sight) -> Bool { !parent.rangers(of: Self.childID).isEmpty }

    /// Waits for the previous rollback, because two records for the same era would compete.
    private mutating func rollBackParent() {
        guard let view = parent.view(), view.recoveryRecord(at: .latest)?.continuation.era ?? 0 == rollbackCount else {
            return
        }
        let blocks = generator.pick(1...Self.rollbackBlocksMax)
        guard parent.decide(at: view.machine, back: blocks) else { return }
        rollbacks.removeLast()
        rollbackCount += 1
    }

    /// Registers the child and its ranger on the parent.
    private mutating func found(_ sight: Sight) {
        // Faulty proposers can leave a refutation out of as many blocks in a row, and network failures keep it from one
        // or two more. The announcement before it can be delayed in the same way.
        let window = 2 * (UInt64(parent.genesis.council.whole.faultTolerance) + 3)
        let call: ContractCall =
            sight.registration(of: Self.childID) == nil
            ? .registry(RegistryCall.register(child.genesis, window: window), value: Self.bond)
            : .registry(RegistryABI.setRangers.data((Self.childID, [Self.relayKeys[0].address])))
        let nonce = sight.account(Self.founder.address).nonce
        parent.offerToSome(
            SimulatedNetwork.call(call, nonce: nonce, gas: 4_000_000, of: Self.founder, on: sight.chainID))
    }

    /// A node of the child reads the registry, and does what that says.
    private mutating func follow(at index: Int, _ lineage: LineageGenesis) async {
        guard let above = parent.view(), let own = child.view(of: index) else { return }
        do throws(ChainError) {
            let chains = ChainLineage(ancestors: [above], child: own)
            switch try await followers[index].step(on: chains, lineage, at: now) {
            case .rollBack(let continuation): child.followVerdict(continuation, at: index)
            case .proceed(let block?): child.plan(.found(block), for: index, at: child.now)
            case .proceed(nil), .waitForRegistration, .frozen: break
            }
        } catch {
            let name = child.name(index)
            record("\(name): parent chain: \(error)")
        }
    }

    private mutating func startRelayers() async {
        guard let above = parent.view(), let below = child.view() else { return }
        do throws(ChainError) {
            let genesis = try await LineageGenesis(of: ChainLineage(ancestors: [above], child: below))
            relayers = zip(Self.relayKeys, [Height(10), 1]).map {
                Relayer(key: $0, genesis: genesis, checkpointInterval: $1, ownsAccount: true, isRanger: $1 > 1)
            }
            lineage = genesis
        } catch {
            preconditionFailure("the child's genesis names its parent: \(error)")
        }
    }

    private mutating func relay(by index: Int) async {
        let own = index == 0 ? child.reportingView() : child.view(ofFurthest: Array(child.machines.indices))
        guard let above = parent.view(), let below = own else { return }
        let known = relayers[index].problems
        let lines = await relayers[index].step(on: ChainLineage(ancestors: [above], child: below), at: now)
        for line in lines + relayers[index].problems.filter({ !known.contains($0) }).map(\.description) {
            record("relayer \(index + 1): \(line)")
        }
        for (world, view) in [(\Family.parent, above), (\Family.child, below)] {
            let transactions = view.submitted.map(\.transaction)
            for transaction in transactions where generator.chance(40) {
                forge(transaction, at: view.machine, in: world)
            }
            self[keyPath: world].accept(view)
            // The challenge period assumes that a proposer gets a refutation even if one node's links lose it.
            for transaction in transactions { self[keyPath: world].offerToSome(transaction) }
        }
    }

    /// Submits a copy of `original` in which one byte of the arguments is changed.
    private mutating func forge(_ original: Transaction, at machine: Int, in world: WritableKeyPath<Family, World>) {
        // A relayer cancels a stuck transaction with an empty transfer.
        guard original.data.count > 4, let view = self[keyPath: world].view(of: machine) else { return }
        var call = ContractCall(to: original.to, data: original.data)
        call.data[Int(generator.pick(4...UInt64(call.data.count - 1)))] ^= UInt8(generator.pick(1...255))
        do throws(ChainError) {
            let nonce = try view.nonce(of: Self.forger.address, at: .pending)
            try view.submit(
                SimulatedNetwork.call(call, nonce: nonce, gas: original.gasLimit, of: Self.forger, on: view.chainID))
            self[keyPath: world].accept(view)
        } catch {
            record("a forged transaction is rejected: \(error)")
        }
    }

    /// Somebody sends a part of his money to himself on the other chain. At times it is for a call that fails, and has
    /// to come back.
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
            .mailbox(letter, value: value), on: sight.chainID)
        record(
            "wallet \(index) sends \(value.formattedKLAY) to the \(goesDown ? "child" : "parent") chain"
                + (fails ? " with a call that fails" : ""))
    }

    // MARK: Laws

    /// Whether the child has followed the parent's last rollback, and has no discarded message.
    private func hasFollowed(_ above: Sight, _ below: Sight) -> Bool {
        let received = Lane(to: SimulatedNetwork.chainID)
        let count = below.mailboxWord(received.receivedSlot).truncatedToUInt64
        let era = parent.machines.map { $0.disk.eras.latest?.era ?? 0 }.max() ?? 0
        return below.mailboxWord(RootRecoverySlots.era) == UInt256(era)
            && above.mailboxWord(Lane(to: Self.childID).slot(ofLetter: count))
                == below.mailboxWord(received.receivedHashSlot)
    }

    /// Nobody has more than he had, at any time. A discarded deposit may be on the child until that has followed.
    private mutating func count(_ above: Sight, _ below: Sight) {
        let countsChild = hasFollowed(above, below)
        for client in clients {
            let address = client.key.address
            let sum = above.account(address).balance + (countsChild ? below.account(address).balance : 0)
            if sum > Self.fortune { violation = .moneyMade(wallet: client.wallet, peb: sum - Self.fortune) }
        }
    }

    /// Whether nothing is on its way any more.
    private var isSettled: Bool {
        let (above, below) = (parent.sight(), child.sight())
        let (down, up) = (above.letters(to: Self.childID), below.letters(to: SimulatedNetwork.chainID))
        return isKnown(to: above) && hasFollowed(above, below) && down.sent == up.received && up.sent == down.received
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
            above.registration(of: Self.childID)?.era ?? 0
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

    mutating func send(_ order: ContractCall, on chain: UInt64) {
        let nonce = UInt64(sent[chain]?.count ?? 0)
        sent[chain, default: []].append(SimulatedNetwork.call(order, nonce: nonce, gas: 300_000, of: key, on: chain))
    }

    func hasSentAll(on sight: Sight) -> Bool {
        sight.account(key.address).nonce == UInt64(sent[sight.chainID]?.count ?? 0)
    }

    func insist(_ world: inout World, _ sight: Sight, _ generator: inout SeededGenerator) {
        let included = Int(sight.account(key.address).nonce)
        guard let waiting = sent[sight.chainID]?.dropFirst(included), !waiting.isEmpty,
            generator.chance(30)
        else { return }
        for transaction in waiting.prefix(5) { world.offerToSome(transaction) }
    }
}
