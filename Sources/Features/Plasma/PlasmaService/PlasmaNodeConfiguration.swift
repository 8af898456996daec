import Configuration
package import Crypto
import JSON
package import PlasmaAgents
package import Primitives
package import ServiceHost

extension ServiceKind {
    package static let plasma = ServiceKind("plasma", noun: "Plasma node")
}

/// The contents of a Plasma node's config.json. A node is the operator if it has the operator's account.
package struct PlasmaNodeConfiguration: Sendable {
    package var account: Address
    // These are part of the contract's address, so all nodes of a network have the same.
    package var operatorAccount: Address
    package var challengePeriod: UInt64

    package static let operatorName = "operator"
    static let recordsFile = "plasma.sqlite"

    package init(account: Address, operator operatorAccount: Address, challengePeriod: UInt64) {
        (self.account, self.operatorAccount, self.challengePeriod) = (account, operatorAccount, challengePeriod)
    }

    package init(of folder: ServiceFolder) throws { self = try folder.configuration(Self.format) }

    private static let format: JSONFormat<PlasmaNodeConfiguration> = .settings(
        "PlasmaNodeConfiguration", blank: .init(account: .zero, operator: .zero, challengePeriod: 0)
    ) {
        let roleKey: String = "role"
        $0.derived(roleKey, .string) { $0.role }
        $0.inline(\.account, ServiceFolder.accountField)
        $0.required("operator", \.operatorAccount, .serviceAccount)
        $0.required("challengePeriod", \.challengePeriod, .integer(in: PlasmaContract.challengePeriods))
        $0.check { node, reader throws(JSONMismatch) in
            guard try reader.required(roleKey, .string) != node.role else { return }
            throw reader.mismatch(roleKey, expected: "\"\(node.role)\" for this account")
        }
    }

    var isOperator: Bool { account == operatorAccount }
    var role: String { isOperator ? "operator" : "wallet" }

    package func create(in folder: ServiceFolder, key: AccountKey, marker: String) throws {
        try folder.create(Self.format.write(self), key: key, records: Self.recordsFile, marker: marker)
    }

    package func contract(chainID: UInt64) throws -> PlasmaContract {
        try PlasmaContract(
            code: ShippedFile.compiled("contracts", "PlasmaCash", in: "plasma"), operator: operatorAccount,
            challengePeriod: challengePeriod, chainID: chainID)
    }
}
