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
    package let account: Address
    // These are part of the contract's address, so all nodes of a network have the same.
    package let operatorAccount: Address
    package let challengePeriod: UInt64

    package static let operatorName = "operator"
    static let recordsFile = "plasma.sqlite"

    package init(account: Address, operator operatorAccount: Address, challengePeriod: UInt64) {
        (self.account, self.operatorAccount, self.challengePeriod) = (account, operatorAccount, challengePeriod)
    }

    package init(of folder: ServiceFolder) throws {
        let field = try folder.document()
        try field.object(["role", "account", "operator", "challengePeriod"])
        self.init(
            account: try field["account"].address(), operator: try field["operator"].address(),
            challengePeriod: try field["challengePeriod"].unsigned(PlasmaContract.challengePeriods))
        guard try field["role"].string() == role else { throw field["role"].fault("\"\(role)\" for this account") }
    }

    var isOperator: Bool { account == operatorAccount }
    var role: String { isOperator ? "operator" : "wallet" }

    package func create(in folder: ServiceFolder, key: AccountKey, marker: String) throws {
        let document: JSONValue = [
            "role": .string(role), "account": .address(account), "operator": .address(operatorAccount),
            "challengePeriod": .integer(challengePeriod),
        ]
        try folder.create(document, key: key, records: Self.recordsFile, marker: marker)
    }

    package func contract(chainID: UInt64) throws -> PlasmaContract {
        try PlasmaContract(
            code: ShippedFile.compiled("contracts", "PlasmaCash", in: "plasma"), operator: operatorAccount,
            challengePeriod: challengePeriod, chainID: chainID)
    }
}
