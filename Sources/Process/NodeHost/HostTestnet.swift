import Calls
import Chain
import ChainClient
import Configuration
import Coordination
import EthRPC
import EthereumChain
import FaultCatalog
import Incidents
import JSON
import LinkModel
import Logging
import Misconduct
import Network
import Node
import NodeAPI
import Primitives

/// Faults on purpose, as JSON-RPC asks for them.
struct HostTestnet: TestnetService {
    let host: Host
    /// Nil if only links are set.
    var chain: StoredChain?

    /// How many blocks are searched for a transaction to replay.
    private static let replaySearchMax: Int = 10_000

    func faultFiles() -> Result<[FaultDescription], FaultRefusal> {
        Result {
            try ShippedFile.all.filter { $0.directory == "faults" }.map { file in
                let settings: FaultSettings = try JSONValue(settings: Bytes(file.text.utf8), file: file.name)
                    .valuesByPath()
                return FaultDescription(name: file.name, row: try FaultDefinition(settings).row(named: file.name))
            }
        }.mapError { FaultRefusal($0.readableDescription) }
    }

    func inject(_ request: FaultRequest, at height: Height) async -> Result<ScheduledFault, FaultRefusal> {
        let injection: Injection
        do { injection = try Injection(request, at: height) } catch { return .failure(error) }
        if injection.definition?.replaysTransaction == true, await host.byzantine.lastIncluded == nil {
            do { await host.recall(lastIncluded: try latestTransaction()) } catch {
                return .failure(FaultRefusal("cannot find a transaction to replay: \(error)"))
            }
        }
        let rewards: RewardTerms?
        do { rewards = injection.fault == .wrongReward ? try await rewardTerms(at: height) : nil } catch {
            return .failure(FaultRefusal("cannot read the block reward: \(error)"))
        }
        return await host.inject(injection, under: rewards, onlyChecking: request.isOnlyChecking)
    }

    /// What the votes so far have decided for `height`.
    private func rewardTerms(at height: Height) async throws(ChainReadError) -> RewardTerms? {
        guard let chain else { return nil }
        let rules: ChainRules = await host.moment { $0.rules }.answer
        return try RewardTerms(rules, at: height) { slot throws(ChainReadError) in
            try chain.storage(SystemAddress.council, slot, at: chain.headHeight)
        }
    }

    /// A node forgets it at a restart or a rollback.
    private func latestTransaction() throws(ChainReadError) -> SentTransaction? {
        guard let chain else { return nil }
        var height: Height = chain.headHeight
        for _ in 0..<Self.replaySearchMax where height > 0 {
            guard let block = try chain.block(at: height) else { return nil }
            if let transaction = block.transactions.last, let sender = try chain.senders(of: block).last {
                return SentTransaction(transaction, from: sender)
            }
            height = max(1, try chain.emptyRun(at: height)?.lowerBound ?? height) - 1
        }
        return nil
    }

    func injections() async -> [InjectionRecord] { await host.byzantine.injections.map(\.record) }

    func callOff(_ id: UInt64?) async -> Int { await host.callOff(id) }

    func holdDrill() async -> FaultRefusal? { await host.planDrill().map { FaultRefusal($0) } }

    func followLinkFaults(of network: any LaunchedNetwork, _ log: Logger) async {
        await network.followLinkFaults { orders in
            if case .failure(let refusal) = await setLinks(orders, seed: 0) { log.warning("\(refusal)") }
        } onError: {
            log.warning("\($0)")
        }
    }

    func setLinks(_ orders: [LinkOrder], seed: UInt64) async -> Result<Int, FaultRefusal> {
        var rules: [Address: LinkRule] = [:]
        for order in orders where order.listen == nil {
            rules[order.node] = LinkRule(
                isCut: order.isCut, delay: .milliseconds(order.delayMilliseconds),
                jitter: .milliseconds(order.jitterMilliseconds), lossPercent: order.lossPercent)
        }
        guard rules.count <= PeerNetwork.linkRulesMax, rules.values.allSatisfy(\.isPossible) else {
            return .failure(
                FaultRefusal("invalid link rules: too many links, or a delay, jitter or loss that is out of range"))
        }
        let count: Int = await host.setLinks(rules, avoiding: orders.filter { $0.listen != nil }, seed: seed)
        // So a node that is stopped right after `heal` has been compared.
        await host.reviewTwins()
        return .success(count)
    }
}

extension Injection {
    init(_ request: FaultRequest, at height: Height) throws(FaultRefusal) {
        guard let fault = FaultKind(rawValue: request.fault) else {
            throw FaultRefusal("unknown fault \(request.fault): see `firetower inject --list` or testnet_listFaults")
        }
        var settings: FaultSettings = request.edits
        settings["level"] = request.level?.rawValue
        let custom: FaultDefinition?
        do { custom = fault == .custom ? try FaultDefinition(settings) : nil } catch {
            throw FaultRefusal("invalid fault: \(error)")
        }
        if let path = custom?.namedAccounts.keys.min() {
            throw FaultRefusal("invalid fault: \(path): expected an address; only commands and scenarios take a name")
        }
        self.init(
            fault: fault, level: request.level ?? custom?.level ?? fault.levels[0],
            height: height, round: request.round, actor: request.actor, seed: request.seed, custom: custom)
        guard fault == .censorship || request.account == nil && request.censors.isEmpty else {
            throw FaultRefusal("only censorship takes an account and censors")
        }
        censorship = request.account.map { CensorshipTarget(account: $0, censors: request.censors) }
        (id, absent, colluders) = (request.id, request.absent, request.colluders)
        setTiming(isFlexible: request.isFlexible, repeats: request.repeats)
    }
}

extension Host {
    /// A peer's region follows from the name in its greeting, so no roster is needed.
    func applyLatency(to address: Address, named name: String) {
        guard !geography.isEmpty, let rule = geography.latency(between: node.name, and: name) else { return }
        for peer in node.peers where peer.address == address {
            network?.setLatency(rule, of: PeerID(value: peer.number))
        }
    }

    /// - Parameter processes: The cuts for one of two processes that share a key.
    /// - Returns: How many live connections a rule is about.
    func setLinks(_ rules: [Address: LinkRule], avoiding processes: [LinkOrder], seed: UInt64) -> Int {
        noteTwins(of: processes.map(\.node))
        log.warning("network faults are injected on \(rules.count.counted("link"))")
        hasLinkFaults = !rules.isEmpty
        linkDisturbances = rules.sorted { $0.key < $1.key }.flatMap {
            ActiveDisturbance.onLink(to: $0, isCut: $1.isCut, delay: $1.delay + $1.jitter, lossPercent: $1.lossPercent)
        }
        cutLinks = rules.filter {
            countsAsCut(isCut: $1.isCut, delay: $1.delay + $1.jitter, lossPercent: $1.lossPercent)
        }.map(
            \.key)
        return network?.setLinks(rules, avoiding: Set(processes.compactMap(\.listen)), seed: seed) ?? 0
    }
}
