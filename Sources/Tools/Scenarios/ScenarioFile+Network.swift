internal import Chain
internal import Configuration
internal import JSON
internal import Lab
internal import Primitives

// The manifest keys of a scenario file, and the steps that change the council.
extension NetworkSettings {
    /// A scenario has these as fields of its own.
    private static let basicKeys: [String] = ["council", "validators", "rangers", "blockTime"]
    private static let simulatedKeys: [String] = [
        "committeeSizeMax", "gasLimit", "blockReward", "rewardSplit", "hardfork", "codeBytesMax",
    ]
    /// No simulated step or expectation depends on these.
    private static let clientKeys: [String] = [
        "basePort", "chainId", "logLevel", "mnemonic", "accounts", "accountBalance", "unlockAccounts",
        "allowUnprotected", "rpcHost", "rpcHostNames", "rpcOrigins",
    ]
    /// Steps and traffic send from the development accounts 0 to 9.
    private static let accountsMin: Int = 10

    /// Nil if the file sets nothing beyond the basic keys.
    init?(_ settings: [String: JSONValue], as manifest: TestnetManifest, in root: JSONField) throws(ConfigurationError)
    {
        if let key = ["hosts", "parent", "parentNode"].first(where: { settings[$0] != nil }) {
            throw root[key].fault("no such key, because a scenario starts a root chain on this machine")
        }
        guard manifest.accounts >= Self.accountsMin else {
            throw root["accounts"].fault("at least \(Self.accountsMin), because the steps send from those accounts")
        }
        let keys: [String] = settings.keys.filter { !Self.basicKeys.contains($0) }.sorted()
        guard !keys.isEmpty else { return nil }
        self.init(manifest: JSONValue.object(settings).json())
        processKeys = keys.filter { !Self.simulatedKeys.contains($0) && !Self.clientKeys.contains($0) }
        (committeeSizeMax, gasLimit, blockReward) = (manifest.committeeSizeMax, manifest.gasLimit, manifest.blockReward)
        (rewardSplit, hardfork, codeBytesMax) = (manifest.rewardSplit, manifest.hardfork, manifest.codeBytesMax)
    }
}

extension JSONField {
    func addition(in outline: ScenarioOutline) throws(ConfigurationError) -> CouncilMotion {
        guard try ["validator", "council"].contains(self["role"].present?.string() ?? "validator") else {
            throw self["role"].fault("\"validator\"; for a ranger that joins late, kill it first and start it later")
        }
        return try self["node"].present.map { field throws(ConfigurationError) in .add(try field.string()) }
            ?? .addNew("cn\(outline.validators.count + 1)")
    }

    func parameterMotion(in outline: ScenarioOutline) throws(ConfigurationError) -> CouncilMotion {
        let parameter: ChainParameter = try self["parameter"].choice(among: ChainParameter.allCases, by: \.name)
        guard !parameter.needsEconomy || outline.manifest.economy != nil else {
            throw self["parameter"].fault("a parameter that exists without \"economy\"")
        }
        let text: String? =
            if let number = self["value"].value?.int64 { "\(number)" } else { self["value"].value?.string }
        guard let values = text.flatMap(parameter.values(named:)) else { throw self["value"].fault(parameter.meaning) }
        return .set(parameter, values)
    }
}
