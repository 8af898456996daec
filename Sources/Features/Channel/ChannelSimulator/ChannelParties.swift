package import Chain
import ChainAccess
package import ChannelAgents
import Crypto
import OffChain
package import Primitives
package import Simulator

/// Users, hubs and a watchtower that pay each other, crash and cheat, and then close all their channels.
package struct ChannelParties: Sendable {
    /// What goes wrong in one run.
    private struct Plan: Sendable {
        var hasCrashes = false
        /// Whether channels are closed, reopened and withdrawn from while payments run.
        var hasChurn = false
        var cheater: Int?
        var forgetful: Int?
    }

    private(set) var network: SimulatedChannelNetwork
    private var audit = ChannelAudit()
    private var plan = Plan()
    private var generator: SeededGenerator
    /// By channel: the deposits that its two members still have to ask for.
    private var unopened: [(member: Int, partner: Int, amount: UInt256)] = []
    /// Balance proofs that the cheater has received, oldest first.
    private var oldProofs: [(channel: ChannelID, proof: BalanceProof)] = []
    private var thief: TransactionSender?
    private var nextPayment: UInt64 = 1

    package static let timeout: UInt64 = 32
    private static let cast: [(name: String, role: ChannelRole)] = [
        ("alice", .user), ("bob", .user), ("hub1", .hub), ("hub2", .hub), ("hub3", .hub), ("tower", .watchtower),
    ]
    private static let tower = 5
    private static let keys: [AccountKey] = cast.indices.map { SimulatedNetwork.rangerAccount(300 + $0) }
    /// No node is off for longer unless its watchtower is up to date. It is well within the margin of a lock.
    private static let outageMax: UInt64 = 1_000

    package static var genesisAccounts: [GenesisAccount] {
        keys.map { GenesisAccount(address: $0.address, balance: SimulatedNetwork.klay(1_000)) }
    }

    package static func members(_ contracts: ChannelContracts) -> [(name: String, settings: ChannelSettings)] {
        zip(cast, keys).map { member, key in
            var settings = ChannelSettings(
                key: key, role: member.role, chainID: SimulatedNetwork.chainID, contracts: contracts)
            if member.role != .watchtower { settings.watchtower = keys[tower].address }
            return (member.name, settings)
        }
    }

    /// - Parameter isCalm: Whether nothing goes wrong, so that every payment with a funded route must succeed.
    package init(_ contracts: ChannelContracts, isCalm: Bool, drawingFrom generator: SeededGenerator) {
        var (generator, members) = (generator, Self.members(contracts))
        for index in members.indices {
            members[index].settings.fee = ForwardingFee(
                flat: UInt256(generator.pick(0...3)), rate: generator.pick(0...20_000))
        }
        network = SimulatedChannelNetwork(members, generator: SeededGenerator(seed: generator.next()))
        // One line over two hubs, and any of the other channels.
        let others = [(0, 3), (1, 2), (0, 4), (1, 4), (2, 4), (0, 1)].filter { _ in generator.chance(isCalm ? 45 : 20) }
        for (one, other) in [(0, 2), (2, 3), (3, 1)] + others {
            unopened.append((one, other, UInt256(generator.pick(300...3_000))))
            if generator.chance(50) { unopened.append((other, one, UInt256(generator.pick(1...3_000)))) }
        }
        audit.expectsSuccess = isCalm
        if !isCalm {
            (network.loss, network.delay) = (generator.oneOf([0, 0, 3, 10]), generator.oneOf([0, 10, 40]))
            (plan.hasCrashes, plan.hasChurn) = (generator.chance(70), generator.chance(50))
            let odd = Int(generator.pick(0...3))
            if generator.chance(50) { plan.cheater = odd } else if generator.chance(15) { plan.forgetful = odd }
            audit.exempt = plan.cheater ?? plan.forgetful
        }
        thief = plan.cheater.map { TransactionSender(key: Self.keys[$0]) }
        self.generator = generator
    }

    package var agents: [SimulatedAgentStatus] {
        network.members.filter { $0.node != nil }.map {
            SimulatedAgentStatus(.channel, $0.account, problem: $0.agent.problems.first?.message)
        }
    }

    /// Whether a running node has a lock that expires after this Unix time.
    package func hasLock(beyond second: UInt64) -> Bool {
        network.members.contains { $0.node?.heldLocks.contains { $0.expiration.second > second } == true }
    }

    /// Ends every node, as `down` does. They start again by themselves.
    package mutating func restartAll() {
        for index in network.members.indices { network.stop(index, for: 0) }
    }

    package mutating func step(in world: inout World, isBusy: Bool, view: (World) -> SimulatedChainView?) async {
        var lines: [String] = []
        if let view = view(world) {
            await network.step(at: UInt64(world.now.milliseconds), on: view) { lines.append($0) }
            if isBusy, let cheater = plan.cheater { await cheat(as: cheater, on: view) { lines.append($0) } }
            world.accept(view)
        } else {
            await network.step(at: UInt64(world.now.milliseconds), on: nil) { lines.append($0) }
        }
        if isBusy { act { lines.append($0) } } else { windUp() }
        network.exchange(roundsMax: audit.expectsSuccess ? 32 : Int(generator.pick(0...12)))
        for (member, event) in network.events {
            audit.note(event, at: member, in: network)
            if world.keepsTrace { lines.append("\(network.members[member].name): \(event.text(naming: network.name))") }
        }
        network.events = []
        for line in lines { world.log(line) }
    }

    // MARK: The busy phase

    /// Makes a request of a running node. A refusal is an answer like any other.
    @discardableResult
    private mutating func ask(_ member: Int, _ request: (inout ChannelNode) throws(ChannelRefusal) -> Void) -> Bool {
        guard var node = network.members[member].node.take() else { return false }
        defer { network.members[member].node = node }
        do throws(ChannelRefusal) { try request(&node) } catch { return false }
        return true
    }

    private mutating func act(log: (String) -> Void) {
        for position in unopened.indices.reversed() {
            let (member, partner, amount) = unopened[position]
            let address = network.members[partner].account
            let isDone =
                ask(member) { node throws(ChannelRefusal) in try node.open(with: address, deposit: amount) }
                || ask(member) { node throws(ChannelRefusal) in try node.deposit(amount, with: address) }
            if isDone { unopened.remove(at: position) }
        }
        let (member, partner) = (Int(generator.pick(0...4)), network.members[Int(generator.pick(0...4))].account)
        let (name, amount) = (network.members[member].name, UInt256(generator.pick(1...900)))
        if generator.chance(45) { pay(log: log) }
        if plan.hasChurn, generator.chance(25) {
            let (choice, force) = (generator.pick(0...5), generator.chance(30))
            let isAccepted = ask(member) { node throws(ChannelRefusal) in
                switch choice {
                case 0: try node.close(with: partner, force: force && !node.book.lacksDeposit(with: partner))
                case 1: try node.open(with: partner, deposit: amount)
                case 2: try node.deposit(amount, with: partner)
                default: try node.withdraw(amount, from: partner)
                }
            }
            if isAccepted { log("\(name): request \(choice) about \(network.name(of: partner)), \(amount) peb") }
        }
        if plan.hasCrashes { disturb(log: log) }
        if member == plan.forgetful, generator.chance(10) {
            log("\(name) loses its log")
            network.stop(member, for: 0)
            network.members[member].records = SimulatedRecords()
            network.members[member].records.commit([ChannelNode.lostLogRecord])
            plan.forgetful = nil
        }
    }

    private mutating func pay(log: (String) -> Void) {
        guard !audit.expectsSuccess || (unopened.isEmpty && network.isAtRest) else { return }
        var request = ChannelAudit.Request(
            id: nextPayment, payer: generator.oneOf([0, 0, 1, 1, 2, 3]), target: generator.oneOf([0, 0, 1, 1, 1, 3]),
            amount: UInt256(generator.pick(1...generator.oneOf([30, 300, 1_500]))))
        // A client that has had no answer asks again.
        if generator.chance(20), let earlier = audit.requests.last { request = earlier }
        let target = network.members[request.target].account
        let hasRoute = audit.expectsSuccess && network.hasRoute(for: request)
        guard
            ask(
                request.payer,
                { node throws(ChannelRefusal) in _ = try node.pay(target, amount: request.amount, id: request.id) })
        else { return }
        log(
            "\(network.members[request.payer].name) pays \(request.amount) to \(network.name(of: target)), id \(request.id)"
        )
        audit.note(request, hasRoute: hasRoute)
        nextPayment += 1
    }

    private mutating func disturb(log: (String) -> Void) {
        let (one, other) = (Int(generator.pick(0...5)), Int(generator.pick(0...5)))
        if generator.chance(10), one != other { network.cut(one, other) }
        if generator.chance(15), network.members[one].node != nil {
            network.members[one].crash = (
                generator.pick(1...6), generator.chance(50), generator.pick(0...Self.outageMax)
            )
            log("\(network.members[one].name) will crash")
        }
        if generator.chance(10), !network.recorded.isEmpty { network.deliver(generator.oneOf(network.recorded)) }
    }

    private mutating func cheat(as cheater: Int, on view: SimulatedChainView, log: (String) -> Void) async {
        guard let book = network.members[cheater].node?.book, !book.channels.isEmpty else { return }
        let index = Int(generator.pick(0...UInt64(book.channels.count - 1)))
        let channel = book.channels[index]
        oldProofs.append((channel.id, channel.received.proof))
        guard generator.chance(10), let victim = network.members.firstIndex(where: { $0.account == channel.partner })
        else { return }
        switch generator.pick(0...9) {
        case 0...2: network.members[cheater].node?.misbehave(.withholdSecret)
        case 3...4: network.members[cheater].node?.misbehave(.disappear)
        case 5 where generator.chance(10):
            let target = network.members[generator.oneOf([0, 1])].account
            _ = network.members[cheater].node?.jam(channel.partner, toward: target)
        case 5: forge(from: cheater)
        default:
            // The victim stays away until the channel is settled, if its watchtower can stand in for it.
            if let node = network.members[victim].node, node.book.channels.allSatisfy({ node.isProtected($0) == true })
            {
                network.stop(victim, for: 1_000 * (Self.timeout + 8))
            }
            let proof = generator.oneOf(oldProofs.filter { $0.channel == channel.id }).proof
            log("\(network.members[cheater].name) closes with nonce \(proof.nonce) of \(network.members[victim].name)")
            do throws(ChainError) {
                _ = try await thief?.update(on: view)
                try await thief?.submit(book.closing(index, with: proof), on: view)
            } catch {
                log("the cheater cannot close: \(error)")
            }
        }
    }

    /// Sends one of the cheater's earlier frames again, with a bit changed.
    private mutating func forge(from cheater: Int) {
        for frame in network.recorded where frame.sender == cheater {
            var bytes = frame.bytes
            bytes[Int(generator.pick(0...UInt64(bytes.count - 1)))] ^= 1 << generator.pick(0...7)
            network.deliver(SimulatedChannelNetwork.Frame(sender: cheater, receiver: frame.receiver, bytes: bytes))
        }
    }

    // MARK: The end

    private mutating func windUp() {
        (network.loss, network.delay) = (0, 0)
        for member in network.members.indices {
            network.members[member].crash = nil
            guard let book = network.members[member].node?.book, !audit.expectsSuccess || network.isAtRest else {
                continue
            }
            for channel in book.channels where channel.closure == .none && generator.chance(30) {
                ask(member) { node throws(ChannelRefusal) in try node.close(with: channel.partner, force: false) }
            }
        }
    }

    /// What the run is still waiting for. Nil if nothing.
    package var unfinished: String? {
        for member in network.members {
            guard let node = member.node, node.book.isCurrent else { return "\(member.name) is not running" }
            if node.pendingPaymentCount > 0 { return "\(member.name) has a pending payment" }
            if !node.book.facts.wrapped.isZero { return "\(member.name) has wrapped KLAY" }
            for (index, channel) in node.book.channels.enumerated() where node.book.onChain(index)?.isFinished != true {
                return "the channel of \(member.name) with \(network.name(of: channel.partner)) is not paid out"
            }
        }
        return nil
    }

    /// Checks the money once `unfinished` is nil, and the results of the payments at any time.
    package func violation(on view: SimulatedChainView) -> Oracle.Violation? {
        audit.violation ?? (unfinished == nil ? audit.finalViolation(in: network, on: view) : nil)
    }
}

extension ChannelBook {
    /// The node then warns its owner that a forced close forfeits payments.
    fileprivate func lacksDeposit(with partner: Address) -> Bool {
        channels.indices.contains {
            channels[$0].partner == partner && onChain($0)?.state == .open && !hasAllDeposits($0)
        }
    }
}

extension ChannelParties {
    package static func contracts(_ compiled: CompiledCode) throws -> ChannelContracts {
        try ChannelContracts(timeout: timeout) { try compiled("contracts", $0, "channels") }
    }
}
