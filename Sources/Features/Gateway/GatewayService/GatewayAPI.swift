package import JSON
import NodeAPI
package import Primitives

/// The gateway's own JSON-RPC methods. No fault applies to them.
package enum GatewayAPI {
    package static let status: MethodDeclaration<Void, GatewayStatus> = .init(
        NetworkMethod.gateway_status, "Returns the upstreams and the faults.", result: "object", GatewayStatus.format)

    /// The nodes of a network relay the status to the dashboard.
    static let relayedStatus: MethodDeclaration<Void, GatewayStatus?> = .init(
        status,
        "Returns the faults of this network's gateway and the latest requests that they have disturbed, or null if "
            + "none is running.", result: "object or null", .nullable(GatewayStatus.format))

    static let position: CoordinationAPI.PositionMethod = CoordinationAPI.position(
        named: NetworkMethod.gateway_position)

    package static let log: MethodDeclaration<UInt64?, [GatewayDisturbance]> = .init(
        NetworkMethod.gateway_log, "Returns the latest disturbed requests.", .optional("after", .integer),
        result: "array of objects", .array(GatewayDisturbance.format))

    package static let setFaults: MethodDeclaration<(String, UInt64?), GatewayStatus> = .init(
        NetworkMethod.gateway_setFaults, "Replaces the faults.", .required("profile", .textArgument),
        .optional("seed", seed),
        result: "object", GatewayStatus.format)

    package static let reorg: MethodDeclaration<(String?, String?), String> = .init(
        NetworkMethod.gateway_reorg, "Replaces the latest blocks now.", .optional("depth", setting),
        .optional("transactions", setting), result: "text", .string)

    package static let feeSpike: MethodDeclaration<(String?, String?), String> = .init(
        NetworkMethod.gateway_feeSpike, "Raises the base fee now.", .optional("factor", setting),
        .optional("delay", setting),
        result: "text", .string)

    /// A seed is written as a string, because JavaScript would round a number of 64 bits.
    fileprivate static let seed: JSONFormat<UInt64> = .scalar(
        "a whole number", schema: JSONSchema.text, parse: { $0.unsigned }, write: { .string(String($0)) })

    /// The value of the fault's setting that has the parameter's name. `GatewayRule` checks it, as it does in a profile.
    private static let setting: JSONFormat<String> = .scalar(
        "a string or a number", schema: ["type": ["string", "number"]],
        parse: { $0.string ?? String(decoding: $0.encoded, as: UTF8.self) }, write: { .string($0) })
}

package struct GatewayStatus: JSONDocument {
    var network: String?
    package var upstreams: [UpstreamStatus] = []
    package var seed: UInt64 = 0
    package var faults: [String] = []
    package var requestCount: UInt64 = 0
    package var disturbanceCount: UInt64 = 0
    var recent: [GatewayDisturbance] = []
    package var url: String?

    package static let format: JSONFormat<Self> = .object("GatewayStatus", blank: .init()) { fields in
        fields.nullable("network", \.network, .string, "The directory of the network that the gateway serves.")
        fields.required("upstreams", \.upstreams, .array(UpstreamStatus.format))
        fields.required("seed", \.seed, GatewayAPI.seed)
        fields.required("faults", \.faults, .array(.string))
        fields.required("requests", \.requestCount, .integer)
        fields.required("disturbed", \.disturbanceCount, .integer)
        fields.required("recent", \.recent, .array(GatewayDisturbance.format))
        fields.optional("url", \.url, .string, "The gateway's URL. The gateway itself does not report it.")
    }
}

package struct UpstreamStatus: JSONDocument {
    package var name: String = ""
    var url: String = ""
    package var isServing: Bool = false
    package var height: Height?
    package var hasStopped: Bool = false
    package var isOtherChain: Bool = false

    package static let format: JSONFormat<Self> = .object("GatewayUpstream", blank: .init()) { fields in
        fields.required("name", \.name, .string)
        fields.required("url", \.url, .string)
        fields.required("isServing", \.isServing, .bool)
        fields.nullable("height", \.height, .integer)
        fields.required("hasStopped", \.hasStopped, .bool, "Whether the node has stopped at a proven fault.")
        fields.defaulted("isOtherChain", \.isOtherChain, .bool)
    }
}
