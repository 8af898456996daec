import Chain
import Configuration
import Coordination
import EthRPC
import Logging
import Misconduct
import Network
import Node
import Primitives

/// Faults on purpose, as JSON-RPC asks for them.
struct HostTestnet: TestnetService {
    let host: Host
    let file: InjectionFile

    func faultCatalogue() async -> [FaultDescription] {
        Injection.Fault.builtIn.map { fault in
            FaultDescription(
                name: fault.rawValue, id: fault.catalogueID, levels: fault.levels.map(FaultLevel.init),
                rounds: fault.rounds, deed: fault.deed.rawValue, summary: fault.summary,
                observable: fault.observable)
        }
    }

    func inject(_ request: FaultRequest, onlyChecking: Bool) async -> Result<FaultRequest, FaultRefusal> {
        do { return await host.inject(try Injection(request), onlyChecking: onlyChecking, savingTo: file) } catch {
            return .failure(error)
        }
    }

    func injections() async -> [FaultStatus] {
        await host.injectionReports().map { report in
            let outcome: FaultStatus.Outcome =
                switch report.status {
                case .waiting: .waiting
                case .bystander: .bystander
                case .applied(let height, let round): .applied(height: height, round: round)
                case .missed(let why): .missed(why)
                }
            var status: FaultStatus = FaultStatus(
                FaultRequest(report.injection), outcome, hasProposed: report.hasProposed)
            status.matches = report.matches
            return status
        }
    }

    func callOff() async -> Int { await host.callOff(savingTo: file) }

    func holdDrill() async -> FaultRefusal? { await host.planDrill().map { FaultRefusal($0) } }

    func setLinks(_ orders: [LinkOrder], seed: UInt64) async -> Result<Int, FaultRefusal> {
        var rules: [Address: LinkRule] = [:]
        for order in orders {
            rules[order.node] = LinkRule(
                isCut: order.isCut, delay: .milliseconds(order.delayMilliseconds),
                jitter: .milliseconds(order.jitterMilliseconds), lossPercent: order.lossPercent)
        }
        guard rules.count <= PeerNetwork.linkRulesMax, rules.values.allSatisfy(\.isPossible) else {
            return .failure(
                FaultRefusal("invalid link rules: too many links, or a delay, jitter or loss that is out of range"))
        }
        return .success(await host.setLinks(rules, seed: seed))
    }
}

extension Injection {
    init(_ request: FaultRequest) throws(FaultRefusal) {
        guard let fault = Fault(rawValue: request.fault) else {
            throw FaultRefusal("unknown fault \(request.fault): see `firetower inject --list` or testnet_listFaults")
        }
        var settings: FaultSettings = request.edits
        settings["level"] = request.level?.rawValue
        let custom: FaultDefinition?
        do { custom = fault == .custom ? try FaultDefinition(settings) : nil } catch {
            throw FaultRefusal("invalid fault: \(error)")
        }
        self.init(
            fault: fault, level: request.level.map(Level.init) ?? custom?.level ?? fault.levels[0],
            height: request.height, round: request.round, actor: request.actor, seed: request.seed, custom: custom)
    }
}

extension Injection.Level {
    init(_ level: FaultLevel) {
        switch level {
        case .proposal: self = .proposal
        case .sealed: self = .sealed
        case .gossip: self = .ranger
        case .fork: self = .fork
        case .conduct: self = .conduct
        }
    }
}

extension FaultLevel {
    init(_ level: Injection.Level) {
        switch level {
        case .proposal: self = .proposal
        case .sealed: self = .sealed
        case .ranger: self = .gossip
        case .fork: self = .fork
        case .conduct: self = .conduct
        }
    }
}

extension FaultRequest {
    init(_ injection: Injection) {
        self.init(
            fault: injection.fault.rawValue, level: FaultLevel(injection.level), height: injection.height,
            round: injection.round, seed: injection.seed, actor: injection.actor)
    }
}

extension Host {

    /// - Returns: How many live connections a rule is about.
    func setLinks(_ rules: [Address: LinkRule], seed: UInt64) -> Int {
        log.warning("network faults are injected on \(rules.count.counted("link"))")
        hasLinkFaults = !rules.isEmpty
        cutLinks = rules.filter {
            countsAsCut(isCut: $1.isCut, delay: $1.delay + $1.jitter, lossPercent: $1.lossPercent)
        }.map(
            \.key)
        return network?.setLinks(rules, seed: seed) ?? 0
    }

    /// Arms the injection at its effective height, or says why it cannot take effect.
    func inject(
        _ injection: Injection, onlyChecking: Bool, savingTo file: InjectionFile
    ) -> Result<FaultRequest, FaultRefusal> {
        let effective = injection.moved(to: byzantine.effectiveHeight(of: injection))
        if let reason = byzantine.refusal(of: effective) { return .failure(FaultRefusal(reason)) }
        var response: FaultRequest = FaultRequest(effective)
        response.initiator = byzantine.initiator(of: effective)
        response.isTooLate = byzantine.isTooLateToInitiate(effective)
        guard !onlyChecking else { return .success(response) }
        guard !response.isTooLate else {
            declineAsLate(effective)
            return .success(response)
        }
        if effective.isDurable {
            do throws(ConfigurationError) {
                try file.write(byzantine.durableInjections + [effective], era: node.eras.identity.genesis)
            } catch {
                return .failure(FaultRefusal("cannot store the injection: \(error)"))
            }
        }
        obey(effective)
        return .success(response)
    }

    /// - Returns: How many orders were withdrawn.
    func callOff(savingTo file: InjectionFile) -> Int {
        let isWaiting = { (report: InjectionReport) in report.status == .waiting }
        let before = byzantine.injectionReports.count(where: isWaiting)
        let stored = byzantine.durableInjections
        withdrawOrders()
        if byzantine.durableInjections != stored {
            do throws(ConfigurationError) {
                try file.write(byzantine.durableInjections, era: node.eras.identity.genesis)
            } catch {
                log.error("a canceled injection may take effect after a restart: \(error)")
            }
        }
        return before - byzantine.injectionReports.count(where: isWaiting)
    }

    func injectionReports() -> [InjectionReport] { byzantine.injectionReports }
}
