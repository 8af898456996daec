import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// The accounts that a transaction of a dump involves. They follow from its trace. Without one, `info` lists them in two
/// fields, which anvil ignores.
struct DumpedChanges {
    let accounts: [Address]
    /// Those of them that it has created as contracts.
    let created: [Address]

    private static let accountsField: String = "involved_accounts"
    private static let createdField: String = "created_contracts"

    var fields: [String: JSONValue] {
        [Self.accountsField: .texts(accounts.map(\.hex)), Self.createdField: .texts(created.map(\.hex))]
    }

    /// By position, for those that have run code and have no trace. Empty if the index does not know either.
    static func ofUntraced(in block: LoadedBlock, _ calls: [CallTracer.Call?], _ chain: any ChainReader)
        throws(RPCError) -> [Int: DumpedChanges]
    {
        guard calls.contains(where: { $0 == nil }) else { return [:] }
        let named: BlockAddresses = .init(
            at: block.header.number, block.block.transactions, senders: try block.senders(),
            receipts: try block.receipts())
        let positions: [Int] = calls.indices.filter { calls[$0] == nil && named.runsCode(at: $0) }
        guard !positions.isEmpty else { return [:] }
        let entries: [Int?: [AddressEntry]] = Dictionary(
            grouping: try reading { () throws(ChainReadError) in try chain.entries(at: block.header.number) },
            by: \.position)
        guard entries[nil] == nil else { return [:] }
        var found: [Int: DumpedChanges] = [:]
        for position in positions {
            found[position] = entries[position].map { own in
                DumpedChanges(
                    accounts: own.map(\.address).sorted(), created: own.filter(\.isCreation).map(\.address).sorted())
            }
        }
        return found
    }

    /// - Parameter entry: An item of `transactions`.
    /// - Returns: Nil if it has neither a trace nor those fields.
    static func of(_ transaction: Transaction, entry: JSONValue) throws(JSONMismatch) -> DumpedChanges? {
        if let changes = try DumpedCalls.outermost(ofEntry: entry)?.changedAccounts(by: transaction) {
            return .init(accounts: changes.map(\.address), created: changes.filter { $0.creator != nil }.map(\.address))
        }
        let info: JSONReader = try .init(entry["info"] ?? .null)
        guard let accounts = try info.items(accountsField, addressArgument) else { return nil }
        return .init(accounts: Set(accounts).sorted(), created: try info.items(createdField, addressArgument) ?? [])
    }
}
