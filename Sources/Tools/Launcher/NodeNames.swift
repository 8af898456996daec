import Chain
internal import Configuration
internal import Incidents
internal import Primitives

extension [NodeRecord] {
    /// `text` with the names of nodes in the place of their addresses, whole or shortened as in logs.
    package func naming(_ text: String) -> String { addressNames.naming(text) }

    /// The names of the nodes and of their reward accounts. Keep it to name many texts.
    var addressNames: AddressNames {
        reduce(into: AddressNames()) { names, node in
            if let reward = node.rewardAddress { names.add(account: reward, as: "\(node.name)'s account") }
            names.add(node: node.address, as: node.name)
        }
    }
}

extension NetworkView {
    /// What people call the accounts that `up` lists, and those of the two funds that every block pays.
    var accountNames: [(address: Address, name: String)] {
        let funded = record.accounts.enumerated().map { ($1.address, "account \($0)") }
        // Names only help: without the genesis the funds go by their addresses.
        guard let rules = try? rules() else { return funded }
        return funded + [(rules.pocFund, "the PoC fund"), (rules.kirFund, "the KIR fund")]
    }
}
