import Chain
import Crypto
import EVM
import FaultCatalog
import Incidents
import Misconduct
import Node
import Plans
import Primitives
import Ranger
import Validation

extension Simulation {
    /// Seals a forgery, recovers from it, and requires that the chain then has only what users sent (simulation.md).
    public static func runRecovery(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: RecoverySimulation = .init(seed: seed, keepsTrace: keepsTrace)
        let hasRecovered: Bool = simulation.run()
        var report: SimulationReport = .init(of: simulation.world)
        report.plan = "seed \(seed.value): \(simulation.plan)"
        report.figures =
            hasRecovered
            ? simulation.plan.channels.map { ("recoveries from forged \($0.rawValue)", 1) }
            : [("forgeries never sealed", 1)]
        return report
    }
}

/// A fault file that forges through some parts of a block, and what happens between the halt and the recovery.
private struct ForgeryPlan: CustomStringConvertible {
    enum Channel: String, CaseIterable {
        case state, overrides, rewards, messages, blobs
        /// Those that have no signature, and those that forged KLAY pays for.
        case transactions
    }

    enum Interlude: String, CaseIterable {
        case nothing
        /// They forget which cheat codes clients have requested.
        case signersRestart
        case signerMissesRecovery
    }

    /// It gets the forged KLAY, and passes some on with its own signature.
    static let thief: AccountKey = SimulatedNetwork.thief
    static let accomplice: Address = .init(word0: 6, word1: 6, word2: 6)

    let channels: [Channel]
    let interlude: Interlude
    let removesSigners: Bool
    /// Whether a signer writes the recovery record.
    let isDecidedBySigner: Bool
    private(set) var settings: FaultSettings = ["level": "sealed"]

    init(_ generator: inout SeededGenerator) {
        let first: Channel = generator.oneOf(Channel.allCases)
        channels = Channel.allCases.filter { $0 == first || generator.chance(35) }
        (interlude, removesSigners) = (generator.oneOf(Interlude.allCases), generator.chance(50))
        isDecidedBySigner = generator.chance(30)
        for channel in channels { forge(channel, &generator) }
        // Overrides and impersonation break no rule by themselves.
        settings[generator.oneOf(["header.gasUsed", "header.receiptsRoot"])] = "+1"
    }

    private mutating func add(_ item: FaultSettings, to list: String) {
        let index: Int = settings.count
        for (key, value) in item { settings["\(list).\(index).\(key)"] = value }
    }

    private mutating func forge(_ channel: Channel, _ generator: inout SeededGenerator) {
        let (thief, accomplice): (String, String) = (Self.thief.address.hex, Self.accomplice.hex)
        let mint: FaultSettings = ["address": thief, "balance": "+1000000 KLAY", "as": "override"]
        let spending: FaultSettings = ["from": Self.thief.secret.hex, "set.to": accomplice, "set.value": "1 KLAY"]
        switch channel {
        case .state:
            add(
                ["address": accomplice, "balance": "+5 KLAY", "as": generator.oneOf(["accessList", "hidden"])],
                to: "state")
        case .overrides:
            add(mint, to: "state")
            add(["address": accomplice, "code": "0x00", "nonce": "7", "as": "override"], to: "state")
        case .rewards: settings["execution.rewardTo"] = accomplice
        case .messages:
            // A message to another chain is a word in the mailbox's storage.
            add(["address": SystemAddress.mailbox.hex, "slot": "1", "set": "+1", "as": "override"], to: "state")
            add(["node": "proposer", "when.kind": "proposal", "do.repeat": "2", "optional": "true"], to: "messages")
        case .blobs:
            add(mint, to: "state")
            add(spending.merging(["insert": "blob", "blobs": "1"]) { $1 }, to: "transactions")
            settings["execution.freeBlobs"] = "true"
        case .transactions:
            add(mint, to: "state")
            add(spending.merging(["insert": "transfer"]) { $1 }, to: "transactions")
            let theft: Transaction.Content = .init(
                chainID: SimulatedNetwork.chainID, nonce: 0, maxPriorityFeePerGas: 1_000_000_000,
                maxFeePerGas: 100_000_000_000, to: Self.accomplice, value: UInt64(1).klay)
            add(["insert": Transaction.claimed(theft, from: RecoverySimulation.saver).envelope.hex], to: "transactions")
        }
    }

    var description: String {
        "forged \(channels.map(\.rawValue).enumeration); then \(interlude.rawValue); "
            + "\(isDecidedBySigner ? "a signer" : "a ranger") recovers\(removesSigners ? " without the signers" : "")"
    }
}

private struct RecoverySimulation {
    /// Has KLAY, and never sends a transaction.
    static let saver: Address = .init(word0: 5, word1: 5, word2: 5)
    /// A user sends from it without a signature.
    private static let impersonated: Address = .init(word0: 4, word1: 4, word2: 4)
    private static let payee: Address = .init(word0: 3, word1: 3, word2: 3)
    private static let savings: UInt256 = UInt64(100).klay
    private static let requestCount: UInt64 = 4
    private static let patience: Duration = .seconds(120)

    private static let origin: SimulatedNetwork.Origin = {
        let genesis: Genesis = SimulatedNetwork.developmentOrigin.acceptingBlobs.spec.genesis
        let accounts: [GenesisAccount] =
            genesis.accounts.filter { $0.address != SimulatedNetwork.counter }
            + [saver, impersonated].map { GenesisAccount(address: $0, balance: savings) }
        return .init(SimulatedNetwork.genesis(members: genesis.council.members, genesis.rules, accounts))
    }()

    let plan: ForgeryPlan
    var world: World
    private var generator: SeededGenerator
    private var requestedOverrides: [Override] = []
    private var requestedTransactions: [Transaction] = []

    init(seed: Seed, keepsTrace: Bool) {
        generator = SeededGenerator(seed: ~seed.value)
        plan = ForgeryPlan(&generator)
        var scenario: SimulatedScenario = .init(seed: seed)
        (scenario.rangers, scenario.transfers, scenario.safetyPhase) = (2, 8, .seconds(2))
        let fault: FaultDefinition
        do { fault = try FaultDefinition(plan.settings) } catch { preconditionFailure("\(plan) is invalid: \(error)") }
        scenario.injections = [
            Injection(fault: .custom, level: .sealed, height: generator.pick(2...5), seed: seed.value, custom: fault)
        ]
        world = World(scenario, on: Self.origin)
        (world.keepsTrace, world.keepsNotes) = (keepsTrace, false)
    }

    /// - Returns: Whether the forgery was sealed.
    mutating func run() -> Bool {
        for nonce in 0..<Self.requestCount {
            _ = world.run(until: world.now + .milliseconds(generator.pick(100...600)))
            request(nonce)
        }
        _ = world.run(until: max(world.now, world.scenario.safetyPhase) + .seconds(1))
        world.demandVerdict()
        guard world.oracle.needsRecovery, world.oracle.violation == nil else { return false }
        recover()
        if world.oracle.violation == nil { audit() }
        return true
    }

    /// A user's cheat code and impersonated transaction, before, in or after the invalid block.
    private mutating func request(_ nonce: UInt64) {
        let machine: Int = generator.oneOf(Array(world.machines.indices))
        let content: Transaction.Content = .init(
            chainID: SimulatedNetwork.chainID, nonce: nonce, maxPriorityFeePerGas: 1_000_000_000,
            maxFeePerGas: 100_000_000_000, to: Self.payee, value: 1)
        let transaction: Transaction = .claimed(content, from: Self.impersonated)
        guard let overrides = world.machines[machine].node?.numbered([.addedBalance(Self.payee, 1)]) else { return }
        world.deliver(.overridden(overrides), to: machine)
        // Halted nodes take no transactions from clients.
        for index in world.machines.indices where world.machines[index].node?.isFrozen == false {
            world.deliver(
                .admitted([world.entry(for: transaction.envelope, at: index)], from: .client(ticket: 0)), to: index)
            world.machines[index].disk.journal.append(transaction.envelope)
        }
        requestedOverrides += overrides
        requestedTransactions.append(transaction)
    }

    private mutating func recover() {
        let ranger: Int = world.scenario.council
        guard let (_, stop) = world.machines[ranger].node?.standstill else {
            return fail("no ranger has halted")
        }
        let signers: [Int] = world.machines.indices.filter { stop.guilty.contains(world.machines[$0].address) }
        let absent: [Int] = plan.interlude == .signersRestart ? signers : plan.interlude == .nothing ? [] : [signers[0]]
        for index in absent { world.powerOff(index) }
        if plan.interlude == .signersRestart { for index in absent { world.boot(index) } }
        _ = world.run(until: world.now + .milliseconds(500))
        let decider: Int = plan.isDecidedBySigner ? signers[signers.count - 1] : ranger
        // A quorum may have sealed the block with the help of every validator.
        let removesSigners: Bool =
            plan.removesSigners && world.diagnosis(of: Array(world.machines.indices)).canRemoveSigners
        do {
            let recovery: RecoveryPlan = try world.recoveryPlan(RecoveryRequest(keepsValidators: !removesSigners))
            guard world.carryOut(recovery, through: decider) else {
                return fail("nobody could write the recovery record")
            }
        } catch {
            return fail("the recovery was refused: \(error.reason)")
        }
        _ = world.run(until: world.now + .milliseconds(generator.pick(100...2_000)))
        if plan.interlude == .signerMissesRecovery { world.boot(signers[0]) }
        let wanted: UInt256 = .init(2 * Self.requestCount)
        let isComplete: Bool = world.run(until: world.now + Self.patience) { world in
            world.machines.indices.allSatisfy { index in
                world.machines[index].disk.eras.latest != nil && world.firstMissing(at: index) == nil
                    && Self.account(Self.payee, at: index, in: world)?.balance ?? 0 >= wanted
            }
        }
        guard isComplete else { return fail("what users had sent is not in the chain of every node") }
        // A node that was late may still repeat something.
        _ = world.run(until: world.now + .seconds(3))
    }

    /// The oracle has executed every block again. So all balances follow from these inputs and the rules.
    private mutating func audit() {
        let blocks: [Block] = world.oracle.sealedBlocks.map(\.block)
        let overrides: [Override] = blocks.flatMap(\.extension.cheats.overrides).sorted { $0.id < $1.id }
        if world.oracle.needsRecovery { fail("the recovered chain has an invalid block") }
        if overrides != requestedOverrides.sorted(by: { $0.id < $1.id }) {
            fail(
                "users requested \(requestedOverrides.count) overrides, but the chain has \(overrides.map(\.change.text))"
            )
        }
        let sent: Set<Bytes> = Set(world.deposits.map(\.envelope) + requestedTransactions.map(\.envelope))
        if let invented = blocks.lazy.flatMap(\.transactions).first(where: { !sent.contains($0.envelope) }) {
            fail("no user has sent the transaction \(invented.hash.short)")
        }
        let expected: [(Address, UInt256?)] = [
            (ForgeryPlan.thief.address, nil), (ForgeryPlan.accomplice, nil), (Self.saver, Self.savings),
            (Self.payee, UInt256(2 * Self.requestCount)),
        ]
        for index in world.machines.indices {
            for (address, balance) in expected where Self.account(address, at: index, in: world)?.balance != balance {
                fail("\(address.short) has another balance at \(world.name(index)) than users gave it")
            }
        }
    }

    private static func account(_ address: Address, at index: Int, in world: World) -> Account? {
        readingWholeLedger { () throws(StateGap) in try world.machines[index].ledger.account(address) }
    }

    private mutating func fail(_ reason: String) { world.oracle.report(.unrecovered(reason)) }
}
