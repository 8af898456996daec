import ChainClient
import Configuration
import Crypto
import JSON
import Platform
import Primitives
import Providers
import ToolProfiles
import Validation

extension ToolProfile {
    /// Whether a URL that has answered `anvil_nodeInfo` cannot be forked while it refuses that method.
    var requiresNodeInfo: Bool { tool == .anvil }
}

/// Refuses a URL that has stopped answering `anvil_nodeInfo`, because a reset of that origin would go unnoticed.
struct NodeInfoCheck: Sendable {
    let tool: ToolProfile
    /// The network's directory.
    let network: String

    private static let timeout: Duration = .seconds(1)
    private static let rememberedMax: Int = 256

    /// It has the hash of each URL that has answered, and outlasts the chain.
    private var path: String { "\(network)/development-origins.txt" }

    /// - Parameter asksUnknown: Whether URLs that have never answered are asked too.
    func run(on settings: ForkSettings, asksUnknown: Bool = true) async throws(OriginUnavailable) {
        guard tool.requiresNodeInfo, !settings.skipsNodeInfo, let first = settings.url else { return }
        for url in [first] + settings.fallbackURLs {
            var single: ForkSettings = settings
            (single.url, single.fallbackURLs, single.timeout) = (url, [], Self.timeout)
            guard let client = try OriginClient(single) else { return }
            let name: String = keccak256(Bytes(url.utf8)).hex
            if try !remembered().contains(name) {
                guard asksUnknown, case .success(let info) = await ask(client), info["hardFork"] != nil else {
                    continue
                }
                try remember(name)
            }
            // A timeout or a rate limit says nothing about the origin's software.
            if case .failure(let error) = await ask(client), error.refusal != nil, error.cause != .throttled {
                throw OriginUnavailable(
                    "failed to determine network family from fork endpoint \(client.address): it no longer answers "
                        + "anvil_nodeInfo (\(error)). To skip this check, use --no-fork-node-info")
            }
        }
    }

    private func ask(_ client: OriginClient) async -> OriginClient.Outcome {
        await client.askUnlessRefused(DevelopmentOrigin.nodeInfo().raw, retries: 0)
    }

    private func remembered() throws(OriginUnavailable) -> [String] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        do {
            return String(decoding: try SettingsFile.read(path), as: UTF8.self).split(separator: "\n").map(String.init)
        } catch { throw OriginUnavailable(error.readableDescription) }
    }

    private func remember(_ name: String) throws(OriginUnavailable) {
        let text: String = try (remembered() + [name]).suffix(Self.rememberedMax).joined(separator: "\n")
        do { try SettingsFile.write(Bytes(text.utf8), to: path, mode: 0o600) } catch {
            throw OriginUnavailable(error.readableDescription)
        }
    }
}
