internal import Chain
internal import Configuration
internal import JSON
internal import Lab
internal import LinkModel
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
