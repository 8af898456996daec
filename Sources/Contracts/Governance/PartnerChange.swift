package import Chain
public import Primitives

/// A proposal to approve or remove a service partner (economy.md).
public enum PartnerChange: Hashable, Sendable {
    /// A payee of zero stands for the account that the service's registration names.
    case add(Address, payee: Address)
    case remove(Address)

    /// The names under which `vote` and `governance_vote` take a change.
    package enum Kind: String, CaseIterable, Sendable {
        case add = "poc.addpartner"
        case remove = "poc.removepartner"

        /// - Parameter name: In any letter case.
        package init?(name: String) { self.init(rawValue: name.lowercased()) }

        /// The valid values.
        package var meaning: String {
            switch self {
            case .add:
                "the address of a contract to approve as a service partner, or CONTRACT/PAYEE to also name the "
                    + "account that receives its rewards"
            case .remove: "the address of a service partner to remove"
            }
        }
    }

    /// Nil if `value` is not what `kind.meaning` describes.
    package init?(_ kind: Kind, value: String) {
        let parts: [Substring] = value.split(separator: "/", omittingEmptySubsequences: false)
        let addresses: [Address] = parts.compactMap { try? Address(hex: String($0)) }
        guard addresses.count == parts.count else { return nil }
        switch (kind, addresses.count) {
        case (.add, 1): self = .add(addresses[0], payee: .zero)
        case (.add, 2): self = .add(addresses[0], payee: addresses[1])
        case (.remove, 1): self = .remove(addresses[0])
        default: return nil
        }
    }

    package var kind: Kind { if case .add = self { .add } else { .remove } }

    package var service: Address {
        switch self {
        case .add(let service, _), .remove(let service): service
        }
    }

    /// Zero if the change names none.
    var payee: Address { if case .add(_, let payee) = self { payee } else { .zero } }

    /// The parts of the value.
    package var values: [String] { payee == .zero ? [service.hex] : [service.hex, payee.hex] }

    /// - Parameter partners: The result of `CouncilABI.partners`.
    package func isInForce(among partners: (services: [Address], payees: [Address])) -> Bool {
        guard kind == .add else { return !partners.services.contains(service) }
        return zip(partners.services, partners.payees).contains { $0 == service && (payee == .zero || $1 == payee) }
    }

    /// Why a chain with these rules cannot have partners, or nil if it can.
    package static func obstacle(under rules: ChainRules) -> String? {
        guard !rules.hasServicePartners else { return nil }
        return rules.economy == nil
            ? "this chain was created without an economy (`up --economy`)"
            : "this chain was created without the \(FeatureEntry.servicePartners.name) amendment, which only a new "
                + "chain can get" + (rules.parent == nil ? "" : ", and only if its parent chain has it")
    }
}
