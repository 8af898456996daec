/// A method's name together with its traits. No method can be declared or served by its name alone.
package struct MethodIdentity: NamedMethod {
    package fileprivate(set) var name: String
    /// The same as `name`, unless that is an alias.
    package let originalName: String
    package let traits: MethodTraits

    package static let discover: Self = .init("rpc.discover", MethodTraits(.read))
    package static let modules: Self = .init("rpc_modules", MethodTraits(.read))

    package init(_ name: String, _ traits: MethodTraits) {
        (self.name, originalName, self.traits) = (name, name, traits)
    }

    package var identity: MethodIdentity { self }
}

/// A case of the catalog in `NodeAPI`, or an identity.
package protocol NamedMethod: Sendable {
    var identity: MethodIdentity { get }
}

extension NamedMethod {
    /// The method under its own name, and then under each declared alias.
    package var withAliases: [MethodIdentity] {
        let original: MethodIdentity = identity
        return [original] + original.traits.aliases.map(original.named)
    }

    /// The method under one of its aliases.
    package func named(_ alias: String) -> MethodIdentity {
        var renamed: MethodIdentity = identity
        renamed.name = alias
        return renamed
    }

    /// The method under the alias that differs only in its namespace.
    package func inNamespace(_ namespace: String) -> MethodIdentity {
        let original: MethodIdentity = identity
        return original.named(namespace + original.name.drop { $0 != "_" })
    }
}
