import ChainClient
import Configuration
import Coordination
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import RPCServer

extension Gateway {
    private static let recentCount: Int = 100

    static func isControl(_ call: GatewayCall) -> Bool { call.method.hasPrefix("gateway_") }

    func control(_ request: GatewayRequest) async -> GatewayReply {
        guard request.calls.count == 1, let call = request.calls.first else {
            return request.reply(.invalidParameters("a gateway_ method cannot be in a batch with other calls"))
        }
        do { return request.reply([call.response(.success(try await perform(call)))]) } catch {
            return request.reply(error)
        }
    }

    private func perform(_ call: GatewayCall) async throws(RPCError) -> JSONValue {
        let arguments = Arguments(values: call.parameters)
        func serve<Parameters, Value>(
            _ method: MethodDeclaration<Parameters, Value>, _ body: (Parameters) async throws(RPCError) -> Value
        ) async throws(RPCError) -> JSONValue {
            if method.description.parameters.first?.isRequired == true { _ = try arguments.required(0) }
            return method.result.write(try await body(arguments.parameters(of: method)))
        }
        return switch call.method {
        case GatewayAPI.status.name: try await serve(GatewayAPI.status) { _ in status }
        case GatewayAPI.position.name: try await serve(GatewayAPI.position, report)
        case GatewayAPI.log.name:
            try await serve(GatewayAPI.log) { known in disturbances.filter { $0.number > known ?? 0 } }
        case GatewayAPI.setFaults.name: try await serve(GatewayAPI.setFaults, setFaults)
        case GatewayAPI.reorg.name: try await serve(GatewayAPI.reorg, reorganizeOnDemand)
        case GatewayAPI.feeSpike.name: try await serve(GatewayAPI.feeSpike, raiseBaseFeeOnDemand)
        default: throw .methodNotFound(call.method)
        }
    }

    private func report(on request: PositionRequest?) async throws(RPCError) -> PositionReport {
        let report: PositionReport = try await upstreams.report(on: request ?? PositionRequest())
        // Its own reorganization waits for this response, and updates the feed afterwards.
        guard report.progress == .reached, !chain.isReorganizing else { return report }
        await validated?.updateAll()
        try await feed.update()
        return report
    }

    private func setFaults(_ text: String, seed: UInt64?) async throws(RPCError) -> GatewayStatus {
        let rules: [GatewayRule]
        do { rules = try GatewayProfile.rules(in: GatewayProfile.text(ofProfile: text) ?? text) } catch {
            throw .invalidArgument(0, error.description)
        }
        try await requireSupport(for: rules)
        replaceSchedule(by: rules, seed: seed ?? schedule.seed)
        await disturbChain()
        return status
    }

    private func supportedRule(_ fault: GatewayFault, _ settings: KeyValuePairs<String, String?>) async throws(RPCError)
        -> GatewayRule
    {
        let words: [String] = settings.compactMap { name, value in value.map { "\(name)=\($0)" } }
        let rule: GatewayRule
        do { rule = try GatewayRule(([fault.rawValue] + words).joined(separator: " ")) } catch {
            throw .invalidParameters(error.description)
        }
        try await requireSupport(for: [rule])
        return rule
    }

    private func raiseBaseFeeOnDemand(factor: String?, delay: String?) async throws(RPCError) -> String {
        let rule: GatewayRule = try await supportedRule(.feeSpike, ["factor": factor, "delay": delay])
        return recordOnDemand(rule, try await raiseBaseFee(by: rule.amount, for: rule.delay))
    }

    private func reorganizeOnDemand(depth: String?, transactions: String?) async throws(RPCError) -> String {
        let rule: GatewayRule = try await supportedRule(.reorg, ["depth": depth, "transactions": transactions])
        var generator = SeededGenerator(seed: schedule.seed &+ (disturbances.last?.number ?? 0))
        guard let effect = try await reorganize(rule.amount...rule.amount, rule.handling, &generator) else {
            let head: Height = try await upstreams.height()
            let final: Height = finalizedHeight(at: head) ?? chain.finalized
            throw .server(
                "cannot replace \(rule.amount.counted("block")): the head is block \(head), and block \(final) is finalized. "
                    + "Set the fault `finality-lag blocks=\(rule.amount)`, and wait for more blocks")
        }
        return recordOnDemand(rule, effect)
    }

    private func recordOnDemand(_ rule: GatewayRule, _ effect: String) -> String {
        record(rule.fault, position: nil, FaultSchedule.blockMethod, 0, "", effect)
        return effect
    }

    private var status: GatewayStatus {
        GatewayStatus(
            network: settings.network, upstreams: upstreams.statuses, seed: schedule.seed,
            faults: schedule.rules.map(\.description), requestCount: requestCount,
            disturbanceCount: disturbances.last?.number ?? 0, recent: disturbances.suffix(Self.recentCount))
    }
}
