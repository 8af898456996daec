internal import Configuration
internal import Crypto
package import Health
package import Incidents
internal import Primitives

extension HealthCheck {
    /// Whether the nodes that respond run with the current `rpcToken`. Empty if no token is known to be set.
    ///
    /// The directory has the current token. Without it, the nodes can only be compared with each other.
    package static func token(_ survey: Survey, in network: any NetworkView) -> [HealthCheck] {
        let current: Bytes? = network.local?.folder.top.rpcToken.map {
            TokenKey(token: $0, genesis: network.record.genesisHash).fingerprint
        }
        let inUse: Set<Bytes> = Set(survey.nodes.compactMap { $0.status?.tokenFingerprint }).subtracting([[]])
        guard current != nil || !inUse.isEmpty else { return [] }
        var findings: [HealthFinding] = survey.nodes.compactMap { finding(of: $0, expecting: current) }
        if current == nil, inUse.count > 1 {
            findings.append(
                HealthFinding(
                    .tokenDiffers, .warning, subject: HealthFinding.subject(chain: network.record.chainID),
                    "the nodes run with \(inUse.count) different values of rpcToken",
                    advice: "Restart them with their current configuration."))
        }
        // A manifest that names the public mnemonic has accepted this.
        if let local = network.local, local.record.mnemonic.isPublic,
            [local.folder, local.folder.top].allSatisfy({ $0.namedMnemonic?.isPublic != true })
        {
            findings.append(
                HealthFinding(
                    .publicVoters, .notice, subject: HealthFinding.subject(chain: network.record.chainID),
                    "the token does not protect the council or the funds, because their keys come from the public mnemonic",
                    advice: "Create a new network, which gets a private mnemonic."))
        }
        return [HealthCheck("token", findings)]
    }

    private static func finding(of node: Survey.Node, expecting current: Bytes?) -> HealthFinding? {
        guard let fingerprint = node.status?.tokenFingerprint else { return nil }
        let (name, advice): (String, String) = (node.name, "Restart it with the token in its configuration.")
        if fingerprint.isEmpty {
            return HealthFinding(
                .tokenMissing, .warning, subject: name, "the node runs without the network's rpcToken", advice: advice)
        }
        guard let current, fingerprint != current else { return nil }
        return HealthFinding(
            .tokenDiffers, .warning, subject: name, "the node does not run with the current rpcToken", advice: advice)
    }
}

extension HealthFinding.Code {
    fileprivate static let tokenMissing: Self = .init("token.missing")
    fileprivate static let tokenDiffers: Self = .init("token.differs")
    fileprivate static let publicVoters: Self = .init("token.publicVoters")
}
