package import FaultCatalog
package import Incidents
package import JSON
import Primitives

/// The methods that inject faults into a test network and control its nodes.
package enum TestnetAPI {
    private static let fault: JSONFormat<FaultRequest> = FaultRequest.format.described(as: "fault request object")

    package static let listFaults: MethodDeclaration<Bool?, [FaultDescription]> = .init(
        NetworkMethod.testnet_listFaults,
        "Returns the faults that can be injected into this node. With files, it adds the fault files that `inject` "
            + "knows by name.", .optional("files", .flagArgument),
        result: "array of objects", .array(FaultDescription.format))

    package static let inject: MethodDeclaration<FaultRequest, ScheduledFault> = .init(
        NetworkMethod.testnet_inject,
        "Injects a fault into this node: {fault, level?, height?, round?, seed?, node?, check?, id?, absent?, "
            + "flexible?, repeat?, colluders?}. With check, "
            + "only reports what would happen. Send it to the response's initiator last, which sets tooLate "
            + "if the block is already proposed.",
        .required("fault", fault), result: "the scheduled fault", ScheduledFault.format)

    package static let injections: MethodDeclaration<Void, [InjectionRecord]> = .init(
        NetworkMethod.testnet_injections,
        "Returns the status of each fault injected into this node: waiting, bystander, applied or missed.",
        result: "array of objects", .array(InjectionRecord.statusFormat))

    package static let cancelInjections: MethodDeclaration<UInt64?, Int> = .init(
        NetworkMethod.testnet_callOff,
        "Cancels all injected faults on this node that have not started yet, or the one with this id.",
        .optional("id", .quantityArgument),
        result: "the number of canceled faults", .quantity)

    package static let drill: MethodDeclaration<Void, Void> = .init(
        NetworkMethod.testnet_drill,
        "Schedules a drill on this validator: a deliberately invalid block that is sent only to rangers.",
        result: "null", .null)

    package static let setLinks: MethodDeclaration<([LinkOrder], UInt64?), Int> = .init(
        NetworkMethod.testnet_setLinks,
        "Replaces the injected failures on this node's links: [{node, listen?, cut?, delay?, jitter?, loss?}], seed?. "
            + "Delay and jitter are in milliseconds, loss in percent. An empty list restores all links.",
        .required("links", LinkOrder.list.described(as: "array of link objects")), .optional("seed", .quantityArgument),
        result: "the number of affected connections", .quantity)

    package static let clockSkew: MethodDeclaration<Void, Duration> = .init(
        NetworkMethod.testnet_clockSkew, "Returns by how many milliseconds this node's clock is skewed.",
        result: "number", skew)

    package static let setClockSkew: MethodDeclaration<Duration, Void> = .init(
        NetworkMethod.testnet_setClockSkew,
        "Sets this node's clock ahead, or behind if the number is negative. Zero corrects it.",
        .required("skew", JSONFormat(.milliseconds, read: skew.read, write: skew.write)), result: "null", .null)

    private static let skew: JSONFormat<Duration> = .scalar(
        "a whole number of milliseconds", schema: JSONFormat<Int>.integer.schema,
        parse: { $0.int64.map(Duration.milliseconds) }, write: { .integer($0.milliseconds) })

    package static let dryRun: MethodDeclaration<FaultRequest, DryRunResult> = .init(
        NetworkMethod.testnet_dryRun,
        "Returns what nodes would make of a fault's block: its verdict (valid, provable or unprovable), rule and reason.",
        .required("fault", fault), result: "object", DryRunResult.format)

    package static let buildBlock: MethodDeclaration<Void, [String: String]> = .init(
        NetworkMethod.testnet_buildBlock, "Returns the next block unsigned, as a fault file for testnet_proposeBlock.",
        result: "object", faultFile)

    /// The settings of a custom fault by key path.
    private static let faultFile: JSONFormat<[String: String]> = .init(
        "a fault file", schema: JSONSchema.object, read: { json throws(JSONMismatch) in try json.valuesByPath() },
        write: { JSONValue(valuesByPath: $0) })

    /// The recipients become a setting of the fault file, whose reader checks them.
    /// The node refuses the other levels, with the reason.
    private static let blockLevel: JSONFormat<FaultLevel> = FaultLevel.format.requiring("sealed or proposal") { _ in
        true
    }

    package static let proposeBlock: MethodDeclaration<(FaultRequest, FaultLevel?, JSONValue?), DryRunResult> = .init(
        NetworkMethod.testnet_proposeBlock,
        "Has the validators sign and send the block of a fault file, and returns as testnet_dryRun does once they have.",
        .required("block", fault),
        .optional("level", JSONFormat(.text, read: blockLevel.read, write: blockLevel.write)),
        .optional("recipients", JSONFormat(Parameter.Kind("array of node names"), read: { $0 }, write: { $0 })),
        result: "object", DryRunResult.format)

    package static let network: MethodDeclaration<Void, NetworkOverview> = .init(
        NetworkMethod.testnet_network,
        "Returns the nodes of this test network (name, role, address, account, url, and process: running, paused, "
            + "stopped or null), the links with injected failures, whether testnet_command is available, and the "
            + "commands that it accepts.", result: "object", NetworkOverview.format)

    /// - Parameter commands: The commands that the summary lists, which depend on the installed features.
    package static func command(accepting commands: String) -> MethodDeclaration<[String], NetworkOutcome> {
        MethodDeclaration(
            NetworkMethod.testnet_command,
            "Runs a `firetower` command with its arguments: \(commands). "
                + "exitCode is null if the command is still running when the request times out.",
            .required("words", JSONFormat.array(.textArgument).described(as: Parameter.Kind.words.description)),
            result: "object: exitCode, text", NetworkOutcome.format)
    }
}
