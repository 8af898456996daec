import Chain
import Configuration
import JSON
import NodeAPI
import Primitives

/// What an origin that is a development node says about itself.
struct DevelopmentOrigin: Sendable {
    var hardfork: Hardfork?
    /// The name that the origin reports, if it is not that of a `Hardfork`.
    var unsupportedHardfork: String?
    var blobSchedule: BlobSchedule?
    /// Only a development node has one.
    var instance: Hash32?

    static let nodeInfo: MethodDeclaration<Void, JSONValue> = .init(
        CheatCodeMethod.anvil_nodeInfo, "Returns the origin's settings.", result: "object", .any)
    private static let metadata: MethodDeclaration<Void, JSONValue> = .init(
        CheatCodeMethod.anvil_metadata, "Returns the origin's identity.", result: "object", .any)
    private static let hardhatMetadata: MethodDeclaration<Void, JSONValue> = .init(
        CheatCodeMethod.anvil_metadata.named("hardhat_metadata"), "Returns the origin's identity.", result: "object",
        .any)
    private static let configuration: MethodDeclaration<Void, JSONValue> = .init(
        EthMethod.eth_config, "Returns the origin's rules (EIP-7910).", result: "object", .any)

    /// A proxy may refuse these methods, and what they report then stays unknown.
    static func ask(_ client: OriginClient, isAnvil: Bool) async -> DevelopmentOrigin {
        guard !client.settings.skipsNodeInfo else { return DevelopmentOrigin() }
        let calls: [RawRequest] =
            [metadata().raw] + (isAnvil ? [nodeInfo().raw, configuration().raw] : [hardhatMetadata().raw])
        let answers: [JSONValue] = await client.askBriefly(calls).map {
            if case .success(let value) = $0 { value } else { .null }
        }
        let instance: Hash32? = answers.compactMap { $0["instanceId"]?.word?.hash }.first
        guard isAnvil else { return DevelopmentOrigin(instance: instance) }
        let name: String? = answers[1]["hardFork"]?.string?.lowercased()
        let hardfork: Hardfork? = name.flatMap { $0.hasPrefix("bpo") ? .osaka : Hardfork(anvilName: $0) }
        return DevelopmentOrigin(
            hardfork: hardfork, unsupportedHardfork: hardfork == nil ? name : nil,
            blobSchedule: try? BlobSchedule.format.read(answers[2]["current"]?["blobSchedule"] ?? .null),
            instance: instance)
    }
}
