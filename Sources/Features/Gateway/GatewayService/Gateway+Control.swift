import ChainClient
import Configuration
import Coordination
import GatewayAgents
import JSON
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import ServiceHost

/// The gateway's own JSON-RPC methods. No fault applies to them.
package enum GatewayMethod: String, Sendable {
    case status = "gateway_status"
    case log = "gateway_log"
    case setFaults = "gateway_setFaults"
    case position = "gateway_position"
    case reorg = "gateway_reorg"
    case feeSpike = "gateway_feeSpike"
}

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
        func number(_ index: Int) throws(RPCError) -> UInt64? {
            guard let value = arguments[index] else { return nil }
            guard let number = value.unsigned else {
                throw .invalidArgument(index, "expected a whole number")
            }
            return number
        }
        func rule(_ fault: GatewayFault, _ names: String...) throws(RPCError) -> GatewayRule {
            let words: [String] = zip(names, call.parameters).compactMap { name, value in
                value.isNull ? nil : "\(name)=\(value.string ?? String(decoding: value.encoded, as: UTF8.self))"
            }
            do { return try GatewayRule(([fault.rawValue] + words).joined(separator: " ")) } catch {
                throw .invalidParameters(error.description)
            }
        }
        switch GatewayMethod(rawValue: call.method) {
        case nil: throw .methodNotFound(call.method)
        case .status: return status
        case .position:
            let report: PositionReport = try await upstreams.report(
                on: arguments.parameters(of: CoordinationAPI.position) ?? PositionRequest())
            // Its own reorganization waits for this response, and updates the feed afterwards.
            if report.progress == .reached, !chain.isReorganizing { try await feed.update() }
            return report.json
        case .log:
            let known: UInt64 = try number(0) ?? 0
            return .array(disturbances.filter { $0.number > known }.map(\.json))
        case .setFaults:
            try await setFaults(arguments.read(0, textArgument), seed: number(1) ?? schedule.seed)
            return status
        case .reorg: return try await reorganizeOnDemand(rule(.reorg, "depth", "transactions"))
        case .feeSpike:
            let rule: GatewayRule = try rule(.feeSpike, "factor", "delay")
            try await requireSupport(for: [rule])
            return recordOnDemand(rule, try await raiseBaseFee(by: rule.amount, for: rule.delay))
        }
    }

    private func setFaults(_ text: String, seed: UInt64) async throws(RPCError) {
        let rules: [GatewayRule]
        do { rules = try GatewayProfile.rules(in: GatewayProfile.text(ofProfile: text) ?? text) } catch {
            throw .invalidArgument(0, error.description)
        }
        try await requireSupport(for: rules)
        replaceSchedule(by: rules, seed: seed)
        await disturbChain()
    }

    private func reorganizeOnDemand(_ rule: GatewayRule) async throws(RPCError) -> JSONValue {
        try await requireSupport(for: [rule])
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

    private func recordOnDemand(_ rule: GatewayRule, _ effect: String) -> JSONValue {
        record(rule.fault, position: nil, FaultSchedule.blockMethod, 0, "", effect)
        return .string(effect)
    }

    private var status: JSONValue {
        [
            "network": settings.network.map(JSONValue.string) ?? .null, "upstreams": upstreams.json,
            "seed": .string(String(schedule.seed)), "faults": .array(schedule.rules.map { .string($0.description) }),
            "requests": .integer(requestCount), "disturbed": .integer(disturbances.last?.number ?? 0),
            "recent": .array(disturbances.suffix(Self.recentCount).map(\.json)),
        ]
    }
}
