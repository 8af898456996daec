import Crypto
package import Primitives

/// The two secrets that decide who controls a chain (docs/guides/access.md).
package struct Access: Hashable, Sendable {
    package var token: Secret<String>?
    /// Its accounts have the funds, and vote for the validators.
    package var mnemonic: Secret<String>

    package init(token: Secret<String>?, mnemonic: Secret<String>) { (self.token, self.mnemonic) = (token, mnemonic) }

    package static let publicMnemonic: Secret<String> = "test test test test test test test test test test test junk"

    /// Values for `decide` to use if the request names none.
    package static func random() -> Access {
        Access(token: RPCToken.random(), mnemonic: Secret(Mnemonic(randomWords: 12).text))
    }

    /// What a manifest and the options ask for.
    package struct Request: Hashable, Sendable {
        package enum Token: Hashable, Sendable {
            case unspecified, omitted, random
            case given(Secret<String>)
        }

        package var token: Token
        /// Nil unless one is named.
        package var mnemonic: Secret<String>?
        /// Whether other machines are to reach the nodes.
        package var isExposed: Bool

        package init(token: Token = .unspecified, mnemonic: Secret<String>? = nil, isExposed: Bool = false) {
            (self.token, self.mnemonic, self.isExposed) = (token, mnemonic, isExposed)
        }
    }

    package enum Refusal: Error, Hashable, Sendable {
        /// A tree has one token, because a rollback of the root pauses the agents in the nodes of its descendants.
        case childWithOwnToken
        /// A token would not protect the chain, whose voters have public keys.
        case publicVoters
    }

    /// - Parameters:
    ///   - existing: Nil for a new chain.
    ///   - parent: That of the parent chain, if this is a child in the same directory.
    ///   - random: Supplies the values that are to be generated.
    package static func decide(_ request: Request, existing: Access?, parent: Access?, random: Access)
        throws(Refusal) -> Access
    {
        let inForce: Secret<String>? = (parent ?? existing)?.token
        let token: Secret<String>? =
            switch request.token {
            case .given(let given): given
            case .omitted: nil
            case .random: inForce ?? random.token
            case .unspecified: inForce ?? (request.isExposed ? random.token : nil)
            }
        if let parent, token != parent.token { throw .childWithOwnToken }
        guard let existing else {
            let usual: Secret<String> = parent?.mnemonic ?? (token == nil ? publicMnemonic : random.mnemonic)
            return Access(token: token, mnemonic: request.mnemonic ?? usual)
        }
        let isAccepted: Bool = request.mnemonic?.isPublic == true || parent?.mnemonic.isPublic == true
        if token != nil, existing.token == nil, existing.mnemonic.isPublic, !isAccepted { throw .publicVoters }
        return Access(token: token, mnemonic: existing.mnemonic)
    }
}

extension Secret<String> {
    /// Whether it has the words of the default mnemonic, with any derivation path.
    package var isPublic: Bool {
        let text: String = revealed.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return DerivationPath.split(text).0 == Access.publicMnemonic.revealed
    }
}
