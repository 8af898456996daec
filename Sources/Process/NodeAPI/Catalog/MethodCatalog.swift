package import JSON

/// A group of methods whose cases have their JSON-RPC names.
package protocol CatalogMethod: NamedMethod, CaseIterable {
    /// The flags that all methods of the group have.
    static var sharedFlags: [MethodTraits.Flag] { get }
    var rawValue: String { get }
    /// A switch without `default`, so that a new case does not compile until it has an effect.
    var declaredTraits: MethodTraits { get }
}

extension CatalogMethod {
    package static var sharedFlags: [MethodTraits.Flag] { [] }

    package var identity: MethodIdentity {
        var traits: MethodTraits = declaredTraits
        traits.flags += Self.sharedFlags
        return MethodIdentity(rawValue, traits)
    }

    fileprivate static var identities: [MethodIdentity] { allCases.map(\.identity) }
}

/// All methods by name, for code that passes calls on. A server reads the rows of its own table instead.
package enum MethodCatalog {
    /// Nil for an unknown name.
    package static subscript(name: String) -> MethodIdentity? { byName[name] }

    /// An unknown method is taken to control the network, so it needs the token.
    package static func identity(of name: String) -> MethodIdentity {
        byName[name] ?? MethodIdentity(name, MethodTraits(.control))
    }

    /// Every method under each of its names.
    static var all: [MethodIdentity] {
        let groups: [[MethodIdentity]] = [
            EthMethod.identities, KaiaMethod.identities, AccountMethod.identities, DebugMethod.identities,
            CheatCodeMethod.identities, NetworkMethod.identities, [.discover, .modules],
        ]
        return groups.joined().flatMap(\.withAliases).flatMap { method -> [MethodIdentity] in
            guard method.name.hasPrefix("eth_") || method.name.hasPrefix("klay_") else { return [method] }
            return [method, method.inNamespace("klay"), method.inNamespace("kaia")]
        }
    }

    private static let byName: [String: MethodIdentity] = Dictionary(all.map { ($0.name, $0) }) { first, _ in first }
}
