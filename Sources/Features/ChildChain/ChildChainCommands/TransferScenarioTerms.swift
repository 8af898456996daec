import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Configuration
import JSON
import LabRunner
import Launcher
import Primitives
import Scenarios

/// An account in a scenario file: an address, or the number of a development account.
private enum ScenarioAccount: CustomStringConvertible {
    case address(Address)
    case development(Int)

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        if field.value?.int64 != nil {
            self = .development(try field.integer(0...outline.manifest.accounts - 1))
        } else {
            self = .address(try field.address())
        }
    }

    var description: String {
        switch self {
        case .address(let address): address.description
        case .development(let number): "account \(number)"
        }
    }

    func address(in network: ScenarioNetwork) -> Address {
        switch self {
        case .address(let address): address
        case .development(let number): network.root.record.accounts[number].address
        }
    }
}

/// KLAY that a step sends between a child chain and its parent.
private struct ScenarioTransfer {
    static let keys = ["child", "value", "from", "to"]

    let child: ScenarioChild
    let value: UInt256
    private let sender: Int
    private let recipient: ScenarioAccount

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        (child, value) = (try ScenarioChild(field["child"], in: outline), try field["value"].amount())
        let sender = try field["from"].present?.integer(0...outline.manifest.accounts - 1) ?? ScenarioNetwork.sender
        self.sender = sender
        recipient = field["to"].value == nil ? .development(sender) : try ScenarioAccount(field["to"], in: outline)
    }

    /// Returns when the source chain has included the message. Its delivery is left to the expectations.
    func send(from source: String?, to target: String?, on network: ScenarioNetwork) async throws {
        let call = try ContractCall.transfer(
            value, to: recipient.address(in: network), on: network.chain(target).record.chainID)
        try await network.client(of: source).send(call, from: network.root.developmentKeys()[sender])
    }
}

struct DepositAction: ScenarioAction {
    static let name = "deposit"
    static let keys = ScenarioTransfer.keys

    private let transfer: ScenarioTransfer

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        transfer = try ScenarioTransfer(field, in: outline)
    }

    var description: String { "deposit \(transfer.value.formattedKLAY) on \(transfer.child.name)" }

    func perform(on network: ScenarioNetwork) async throws {
        try await transfer.send(from: transfer.child.parent, to: transfer.child.name, on: network)
    }
}

struct WithdrawAction: ScenarioAction {
    static let name = "withdraw"
    static let keys = ScenarioTransfer.keys

    private let transfer: ScenarioTransfer

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        transfer = try ScenarioTransfer(field, in: outline)
    }

    var description: String { "withdraw \(transfer.value.formattedKLAY) from \(transfer.child.name)" }

    func perform(on network: ScenarioNetwork) async throws {
        try await transfer.send(from: transfer.child.name, to: transfer.child.parent, on: network)
    }
}

/// The balance of an account on the root or on a child chain.
struct BalanceCondition: ScenarioCondition {
    static let name = "balance"
    static let keys = ["account", "child", "equals", "atLeast", "atMost"]

    private let account: ScenarioAccount
    private let child: String?
    private let least, most: UInt256?

    init(_ field: JSONField, in outline: ScenarioOutline) throws(ConfigurationError) {
        account = try ScenarioAccount(field["account"], in: outline)
        child = field["child"].value == nil ? nil : try ScenarioChild(field["child"], in: outline).name
        let (exact, least, most) = try (
            field["equals"].present?.amount(), field["atLeast"].present?.amount(), field["atMost"].present?.amount()
        )
        guard (exact == nil) != (least == nil && most == nil) else {
            throw field["equals"].fault("either \"equals\", or \"atLeast\" and \"atMost\" or one of them")
        }
        if let least, let most, most < least { throw field["atMost"].fault("an amount of at least \"atLeast\"") }
        (self.least, self.most) = (exact ?? least, exact ?? most)
    }

    var description: String {
        let bounds = [least.map { "at least \($0.formattedKLAY)" }, most.map { "at most \($0.formattedKLAY)" }]
        let amount = least == most ? least?.formattedKLAY : nil
        return "\(account) has \(amount ?? bounds.compactMap(\.self).joined(separator: " and "))"
            + (child.map { " on \($0)" } ?? "")
    }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        let balance = try await network.trustedClient(of: child).balance(of: account.address(in: network))
        let nearest = min(max(balance, least ?? 0), most ?? .max)
        return balance == nearest ? nil : "it has \(balance.formattedKLAY(versus: nearest).own)"
    }
}
