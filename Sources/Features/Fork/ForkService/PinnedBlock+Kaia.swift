import Chain
import ChainClient
import EthereumChain
import JSON
import NodeAPI
import Primitives
import Providers
import Validation

// Recognizes origins that have account keys, and among them Kaia, Klaytn and their service chains.
extension PinnedBlock {
    static let kaiaAdvice: String =
        "Use a URL that serves klay_ or kaia_ methods, or do without account keys: pass --fork-as-ethereum, or set "
        + "fork.asEthereum in the manifest"

    /// A cache has one of these records once the origin has answered `klay_getAccountKey` for its block.
    private static let (kaiaRecord, keysRecord): (String, String) = ("kaia", "account keys")
    /// 1 if the origin has reported the Permissionless hardfork for the next block, and otherwise 0.
    private static let permissionlessRecord: String = "permissionless"

    private var kaiaSchedule: KaiaSchedule? { KaiaSchedule(publicChain: chainID) }

    /// Whether its software or its chain id is Kaia's.
    var namesKaia: Bool {
        kaiaSchedule != nil || ["klaytn", "kaia"].contains(where: clientVersion.lowercased().hasPrefix)
    }

    /// A service chain may hide its software. Other chains with this difficulty have their seals in extraData.
    var resemblesKaia: Bool {
        namesKaia || (fields["difficulty"]?.word == 1 && fields["extraData"]?.string == "0x" && !isDevelopmentNode)
    }

    /// How a new fork reads the origin, according to what `detectAccountKeys` has recorded.
    static func originKind(in cache: OriginCache) throws(OriginUnavailable) -> Origin.Kind {
        if try cache.value(kaiaRecord) != nil { return .kaia }
        return try cache.value(keysRecord) == nil ? .ethereum : .withAccountKeys
    }

    /// Whether the next block of a Kaia origin has the rules of the Permissionless hardfork.
    func isNextPermissionless(accordingTo cache: OriginCache) throws(OriginUnavailable) -> Bool {
        if kaiaSchedule?.isActive(.permissionless, at: pin.number + 1) == true { return true }
        return try cache.value(Self.permissionlessRecord) == [1]
    }

    /// Asks whether the origin has account keys, and under which of Kaia's rules, unless that is known.
    func detectAccountKeys(at client: OriginClient, recordingIn cache: OriginCache) async throws(OriginUnavailable) {
        if try Self.originKind(in: cache) == .ethereum { try await askForAccountKey(at: client, recordingIn: cache) }
        guard try Self.originKind(in: cache) == .kaia, try !isNextPermissionless(accordingTo: cache),
            try cache.value(Self.permissionlessRecord) == nil
        else { return }
        try cache.add([(Self.permissionlessRecord, [try await reportsPermissionless(client) ? 1 : 0])])
    }

    private func reportsPermissionless(_ client: OriginClient) async throws(OriginUnavailable) -> Bool {
        let height: JSONValue = .string(pin.number.quantity)
        let config: RawRequest = .init(KaiaMethod.klay_getChainConfig.rawValue, height)
        if case .success(let found) = await client.askUnlessRefused(config), found.object != nil {
            return found["permissionlessCompatibleBlock"]?.unsigned.map { $0 <= pin.number + 1 } ?? false
        }
        // Without the configuration, only the pinned block shows its hardfork.
        let block: RawRequest = .init("klay_getBlockByNumber", height, false)
        do throws(ProviderError) {
            return try await client.ask([block])[0].get()["vrank"] != nil
        } catch {
            throw client.failure(block.method, error)
        }
    }

    private func askForAccountKey(at client: OriginClient, recordingIn cache: OriginCache)
        async throws(OriginUnavailable)
    {
        // At the latest block, no error can come from lag or pruning.
        let request: RawRequest = .init(KaiaMethod.klay_getAccountKey.rawValue, .string(Address.zero.hex), "latest")
        switch resemblesKaia ? await client.ask([request])[0] : await client.askUnlessRefused(request) {
        case .success: try cache.add([(resemblesKaia ? Self.kaiaRecord : Self.keysRecord, [1])])
        case .failure(let error):
            // Providers of other chains refuse an unknown method in many ways.
            if [.unsupported, .unauthorized].contains(error.cause) || (error.cause == .unknown && !resemblesKaia) {
                return
            }
            throw OriginUnavailable(
                "cannot tell whether the origin has account keys: \(client.failure(request.method, error)). \(Self.kaiaAdvice)"
            )
        }
    }
}

extension OriginFetcher {
    /// The contract that stores account keys, with those that the owners have on the origin. Empty if none has replaced its key.
    func keyAccounts(of owners: [Address]) async throws(OriginUnavailable) -> [GenesisAccount] {
        try await fetch(owners.map { .keyWord($0, index: 0) })
        var storage: [GenesisAccount.StorageSlot] = []
        for owner in owners {
            let key: StoredKey = try .init(of: owner) { slot throws(OriginUnavailable) in
                let word: OriginKey = .keyWord(owner, index: slot.hash[31])
                guard let found = try cached(word) else {
                    throw OriginUnavailable("\(word) has vanished from the cache")
                }
                return found.word
            }
            storage += key.writes(for: owner, replacing: .legacy).map { .init(slot: $0.slot, value: $0.word) }
        }
        return storage.isEmpty ? [] : [GenesisAccount(address: SystemAddress.accountKeys, storage: storage)]
    }
}
