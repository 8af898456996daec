package import Chain
package import Configuration
internal import FaultCatalog
internal import JSON
package import Lab
internal import LinkModel
internal import Misconduct
internal import Primitives

// The manifest keys of a scenario file.
extension NetworkSettings {
    /// A scenario has these as fields of its own.
    private static let basicKeys: [String] = ["council", "validators", "rangers", "blockTime"]
    private static let simulatedKeys: [String] = [
        "committeeSizeMax", "gasLimit", "blockReward", "rewardSplit", "hardfork", "codeBytesMax",
    ]
    private static let timingKeys: [String] = ["regions", "links", "roundTimeout"]
    /// No simulated step or expectation depends on these.
    private static let clientKeys: [String] = [
        "basePort", "chainId", "logLevel", "mnemonic", "accounts", "accountBalance", "unlockAccounts",
        "allowUnprotected", "rpcHost", "rpcHostNames", "rpcOrigins",
    ]
    /// Steps and traffic send from the development accounts 0 to 9.
    private static let accountsMin: Int = 10

    /// Nil if the file sets nothing beyond the basic keys.
    init?(_ settings: [String: JSONValue], as manifest: TestnetManifest, in root: JSONReader) throws(JSONMismatch) {
        if let key = ["hosts", "parent", "parentNode", "rpcToken"].first(where: { settings[$0] != nil }) {
            throw root.mismatch(key, expected: "no such key, because a scenario starts a root chain on this machine")
        }
        guard manifest.accounts >= Self.accountsMin else {
            throw root.mismatch(
                "accounts", expected: "at least \(Self.accountsMin), because the steps send from those accounts")
        }
        let keys: [String] = settings.keys.filter { !Self.basicKeys.contains($0) }.sorted()
        guard !keys.isEmpty else { return nil }
        self.init(manifest: JSONValue.object(settings).json())
        processKeys = keys.filter { !(Self.simulatedKeys + Self.timingKeys + Self.clientKeys).contains($0) }
        (geography, roundTimeout) = (manifest.geography, manifest.roundTimeout)
        if let problem = geography.problem { throw JSONMismatch(problem) }
        concernsChain = !keys.allSatisfy(Self.timingKeys.contains)
        (committeeSizeMax, gasLimit, blockReward) = (manifest.committeeSizeMax, manifest.gasLimit, manifest.blockReward)
        (rewardSplit, hardfork, codeBytesMax) = (manifest.rewardSplit, manifest.hardfork, manifest.codeBytesMax)
    }
}

extension Scenario {
    /// That of its network, apart from the numbers of nodes and the block time.
    package func manifest() throws(ConfigurationError) -> TestnetManifest {
        guard let settings else { return .init() }
        return try TestnetManifest(document: JSONValue(parsing: settings.manifest, file: name), file: name)
    }

    /// The same scenario on a chain with this hardfork, whichever its file names.
    package func under(_ hardfork: Hardfork) throws(ConfigurationError) -> Scenario {
        var keys: [String: JSONValue] = [:]
        if let settings { keys = try JSONValue(parsing: settings.manifest, file: name).object?.dictionary ?? [:] }
        keys["hardfork"] = .string(hardfork.rawValue)
        let manifest: TestnetManifest = try .init(document: .object(keys), file: name)
        var changed: Scenario = self
        do throws(JSONMismatch) {
            changed.settings = try NetworkSettings(keys, as: manifest, in: JSONReader(.object(keys)))
        } catch {
            throw ConfigurationError(error, file: name)
        }
        return changed
    }

    /// Why a chain with this hardfork cannot have one of the faults that the steps must inject, or nil.
    package func refusalOfFaults(under hardfork: Hardfork) throws(ConfigurationError) -> String? {
        for step in steps where !step.expectsRefusal {
            guard case .inject(let fault, _, _) = step.disruption else { continue }
            if FaultKind(rawValue: fault)?.needsBlobs == true, hardfork < .cancun {
                return "\(fault) needs the hardfork cancun or a later one, but the chain runs \(hardfork)"
            }
            do throws(FaultFileError) {
                if let edits = step.edits, let reason = try FaultDefinition(edits).refusal(under: hardfork) {
                    return reason
                }
            } catch {
                throw .senseless(file: name, reason: error.description)
            }
        }
        return nil
    }
}
