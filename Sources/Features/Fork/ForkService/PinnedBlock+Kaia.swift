import Chain
import ChainClient
import JSON
import NodeAPI
import Primitives
import Providers
import Validation

// Recognizes Kaia, Klaytn and their service chains.
extension PinnedBlock {
    static let kaiaAdvice: String =
        "Use a URL that serves klay_ or kaia_ methods, or set fork.asEthereum in the manifest to do without account keys"

    private static let kaiaChains: Set<UInt64> = [8_217, 1_001]
    /// A cache has this record once a fork has read its block as Kaia's.
    private static let kaiaRecord: String = "kaia"

    /// Whether its software or its chain id is Kaia's.
    var namesKaia: Bool {
        Self.kaiaChains.contains(chainID) || ["klaytn", "kaia"].contains(where: clientVersion.lowercased().hasPrefix)
    }

    /// Whether a new fork reads this origin as Kaia. Offline, it repeats what the cache was recorded for.
    ///
    /// - Parameter isReachable: False if the origin has just failed, so that the cache will get no keys.
    func isReadAsKaia(by fetcher: OriginFetcher, isReachable: Bool) async throws(OriginUnavailable) -> Bool {
        if try fetcher.cache.value(Self.kaiaRecord) != nil { return true }
        guard isReachable, let client = try fetcher.client(), try await isKaia(at: client) else { return false }
        try fetcher.cache.add([(Self.kaiaRecord, [1])])
        return true
    }

    private func isKaia(at client: OriginClient) async throws(OriginUnavailable) -> Bool {
        // A service chain may hide its software. Other chains with this difficulty have their seals in extraData.
        let hasKaiaHeader: Bool = fields["difficulty"]?.word == 1 && fields["extraData"]?.string == "0x"
        guard namesKaia || (hasKaiaHeader && !isDevelopmentNode) else { return false }
        let request: RawRequest = OriginField.accountKey(.zero).request(at: pin, byHash: false)
        guard case .failure(let error) = await client.ask([request], otherErrorsAreFinal: isDevelopmentNode)[0] else {
            return true
        }
        // A provider that serves only eth_ can still be forked, with a warning.
        guard [.unsupported, .unauthorized].contains(error.cause) || (error.isAnswer && isDevelopmentNode) else {
            throw OriginUnavailable(
                "cannot tell whether the origin has Kaia's account keys: \(client.failure(request.method, error)). \(Self.kaiaAdvice)"
            )
        }
        return false
    }
}
