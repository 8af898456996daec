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

    static func number(in outline: ScenarioOutline) -> JSONFormat<Int> {
        .integer(in: 0...outline.manifest.accounts - 1)
    }

    static func format(in outline: ScenarioOutline) -> JSONFormat<Self> {
        let address: JSONFormat<Address> = .checksummedAddress
        return .scenarioValue(address.expected) { json throws(JSONMismatch) in
            try json.int64 == nil ? .address(address.read(json)) : .development(number(in: outline).read(json))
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
    let child: ScenarioChild
    let value: UInt256
    private let sender: Int
    private let recipient: ScenarioAccount

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .init(
            .required("child", ScenarioChild.format(in: outline)), .required("value", .amount),
            .defaulted("from", ScenarioAccount.number(in: outline), ScenarioNetwork.sender),
            .optional("to", ScenarioAccount.format(in: outline))
        ) { Self(child: $0, value: $1, sender: $2, recipient: $3 ?? .development($2)) }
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

    private let transfer: ScenarioTransfer

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .init(ScenarioTransfer.keys(in: outline)) { Self(transfer: $0) }
    }

    var description: String { "deposit \(transfer.value.formattedKLAY) on \(transfer.child.name)" }

    func perform(on network: ScenarioNetwork) async throws {
        try await transfer.send(from: transfer.child.parent, to: transfer.child.name, on: network)
    }
}

struct WithdrawAction: ScenarioAction {
    static let name = "withdraw"

    private let transfer: ScenarioTransfer

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        .init(ScenarioTransfer.keys(in: outline)) { Self(transfer: $0) }
    }

    var description: String { "withdraw \(transfer.value.formattedKLAY) from \(transfer.child.name)" }

    func perform(on network: ScenarioNetwork) async throws {
        try await transfer.send(from: transfer.child.name, to: transfer.child.parent, on: network)
    }
}

/// The balance of an account on the root or on a child chain.
struct BalanceCondition: ScenarioCondition {
    static let name = "balance"

    private let account: ScenarioAccount
    private let child, node: String?
    private let least, most: UInt256?

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let equals: ScenarioKeys<UInt256?> = .optional("equals", .amount)
        let atMost: ScenarioKeys<UInt256?> = .optional("atMost", .amount)
        return .init(
            .required("account", ScenarioAccount.format(in: outline)),
            .optional("child", ScenarioChild.format(in: outline)), equals, .optional("atLeast", .amount), atMost,
            .optional("node", .string)
        ) { account, child, exact, least, most, node throws(TermRejection) in
            guard (exact == nil) != (least == nil && most == nil) else {
                throw equals.rejection(expected: "either \"equals\", or \"atLeast\" and \"atMost\" or one of them")
            }
            if let least, let most, most < least {
                throw atMost.rejection(expected: "an amount of at least \"atLeast\"")
            }
            return Self(account: account, child: child?.name, node: node, least: exact ?? least, most: exact ?? most)
        }
    }

    var description: String {
        let bounds = [least.map { "at least \($0.formattedKLAY)" }, most.map { "at most \($0.formattedKLAY)" }]
        let amount = least == most ? least?.formattedKLAY : nil
        return "\(account) has \(amount ?? bounds.compactMap(\.self).joined(separator: " and "))"
            + (child.map { " on \($0)" } ?? "") + (node.map { " at \($0)" } ?? "")
    }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        let chain: any NetworkView = try network.chain(child)
        // With a node, the question is what that one serves, also on one branch of a fork.
        let client: ChainClient =
            if let node { chain.chainClient(of: try chain.record.node(node)) } else {
                try await network.trustedClient(of: child)
            }
        let balance = try await client.balance(of: account.address(in: network))
        let nearest = min(max(balance, least ?? 0), most ?? .max)
        return balance == nearest ? nil : "it has \(balance.formattedKLAY(versus: nearest).own)"
    }
}
