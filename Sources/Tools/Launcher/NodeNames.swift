import Chain
internal import Configuration
internal import Crypto
internal import Primitives

extension [NodeRecord] {
    /// `text` with the names of nodes in the place of their addresses, whole or shortened as in logs.
    package func naming(_ text: String) -> String {
        reduce(text) { text, node in
            var names: [(address: String, name: String)] = []
            if let reward = node.rewardAddress {
                names = [reward.hex, reward.checksummed].map { ($0, "\(node.name)'s account") }
            }
            // Logs introduce a node by both.
            names.append(("\(node.name) (\(node.address.short))", node.name))
            // Whole ones first: they begin like the short one.
            names += [node.address.hex, node.address.checksummed, node.address.short].map { ($0, node.name) }
            return names.reduce(text) { $0.replacing($1.address, with: $1.name) }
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
