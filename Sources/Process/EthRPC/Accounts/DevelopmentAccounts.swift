package import Chain
package import Crypto
package import Primitives
package import RPCServer
import Synchronization
import ToolProfiles

/// The accounts that this node signs for: those of a test network's public mnemonic, if it was told them.
package struct DevelopmentAccounts: Sendable {
    /// In the order of the configuration, as eth_accounts lists them.
    let addresses: [Address]
    private let keys: [Address: AccountKey]
    private let rewardKey, serviceKey: @Sendable (Address) -> AccountKey?
    package let turn = SendingTurn()

    package init(
        _ keys: [AccountKey], rewardKey: @escaping @Sendable (Address) -> AccountKey? = { _ in nil },
        serviceKey: @escaping @Sendable (Address) -> AccountKey? = { _ in nil }
    ) {
        (self.rewardKey, self.serviceKey) = (rewardKey, serviceKey)
        addresses = keys.map(\.address)
        self.keys = Dictionary(keys.map { ($0.address, $0) }, uniquingKeysWith: { first, _ in first })
    }

    package func key(of address: Address) throws(RPCError) -> AccountKey {
        guard let key = keys[address] ?? serviceKey(address) else {
            throw .server("unknown account", cause: .unknownAccount)
        }
        return key
    }

    /// Those that sign for an account whose key for the role is `key`: no more than it takes, and fewer where others have
    /// the rest.
    ///
    /// - Parameter signed: Who has signed already.
    package func keys(of account: Address, _ key: KlaytnKey, besides signed: [AccountSigner]) throws(RPCError)
        -> [AccountKey]
    {
        let own: [AccountKey] =
            key == .legacy
            ? [try self.key(of: account)]
            : key.publicKeys.compactMap { wanted in keys.values.first { $0.signer.key == wanted } }
        guard !own.isEmpty else {
            throw .server(
                "unknown account: \(account) has changed its account key, and this node has no private key for that "
                    + "role", cause: .unknownAccount)
        }
        var chosen: [AccountKey] = []
        for next in own where !signed.contains(next.signer) {
            if !key.accepts(signed + chosen.map(\.signer), of: account, as: .transaction) { chosen.append(next) }
        }
        return chosen
    }

    /// The key of an account that votes for a member of the council; nil where it is not here.
    package func voterKey(of address: Address) -> AccountKey? { keys[address] ?? rewardKey(address) }
}

/// Whose turn it is to send: two transactions that are filled in at once must not be given one nonce.
///
/// Who waits is a request that a worker has, of which there are at most `RPCLimits.requestsWaitingMax`.
/// It is not an actor, because entering one would move each request to another worker thread.
package final class SendingTurn: Sendable {
    /// Nil while nobody has the turn.
    private let waiting: Mutex<[CheckedContinuation<Void, Never>]?> = Mutex(nil)

    package init() {}

    package func take() async {
        guard !takeIfFree(orQueue: nil) else { return }
        await withCheckedContinuation { if takeIfFree(orQueue: $0) { $0.resume() } }
    }

    private func takeIfFree(orQueue waiter: CheckedContinuation<Void, Never>?) -> Bool {
        waiting.withLock { waiting in
            let isFree: Bool = waiting == nil
            if isFree { waiting = [] } else if let waiter { waiting?.append(waiter) }
            return isFree
        }
    }

    /// Hands the turn directly to the next request, so that none can come in between.
    package func leave() async {
        let next: CheckedContinuation<Void, Never>? = waiting.withLock { waiting in
            if waiting?.isEmpty == true { waiting = nil }
            return waiting?.removeFirst()
        }
        next?.resume()
    }
}

/// What wallets of `chain` sign for a text.
package func personalDigest(of message: Bytes, for chain: String) -> Hash32 {
    keccak256(Bytes("\u{19}\(chain) Signed Message:\n\(message.count)".utf8) + message)
}

extension AccountKey {
    /// Signs a text as wallets do, so that no signature of a text is one of a transaction (EIP-191, version 0x45).
    ///
    /// - Returns: r, s and 27 or 28, in 65 bytes.
    func signPersonal(_ message: Bytes) -> Bytes {
        signWhole(personalDigest(of: message, for: "Ethereum"))
    }

    /// - Returns: r, s and 27 or 28, in 65 bytes.
    func signWhole(_ digest: Hash32) -> Bytes {
        let signature = sign(digest)
        return signature.r.bigEndianBytes + signature.s.bigEndianBytes + [signature.yParity ? 28 : 27]
    }
}
