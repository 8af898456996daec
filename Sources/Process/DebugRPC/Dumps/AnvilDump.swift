package import Chain
import Compression
package import JSON
import NodeAPI
package import Primitives
import RPCServer

/// A state dump in anvil's format, as the cheat codes that load it.
package struct AnvilDump: Sendable {
    /// The JSON of a dump in one request or response.
    static let bytesMax: Int = 64 << 20

    package private(set) var changes: [Override.Change] = []
    package let height: Height?
    package let timestamp: UInt64?
    /// They are not loaded.
    package let transactionCount: Int

    /// Accounts that belong to one chain's consensus, and so are neither dumped nor loaded. Account keys are users'.
    static func isChains(_ address: Address) -> Bool {
        guard address != SystemAddress.accountKeys else { return false }
        return SystemAddress.nativeRange.contains(address) || Operators.addresses.contains(address)
            || [SystemAddress.history, SystemAddress.beaconRoots].contains(address)
    }

    init(argument: JSONValue) throws(JSONMismatch) { try self.init(dataArgument(argument), bytesMax: Self.bytesMax) }

    /// Like anvil, it takes the JSON with or without gzip.
    package init(_ data: Bytes, bytesMax: Int) throws(JSONMismatch) {
        let document: JSONValue
        do {
            document = try JSONParser.parse(
                TextEncoding.utf8(isGzip(data) ? gunzipped(data, limit: bytesMax) : data), limits: .file)
        } catch {
            throw JSONMismatch("expected a state dump: \(error)")
        }
        let root: JSONReader = try .init(document)
        let block: JSONReader? = try root.object("block")
        let number: Height? = try block?.optional("number", .looseNumber)
        height = try root.optional("best_block_number", .looseNumber) ?? number
        timestamp = try block?.optional("timestamp", .looseNumber)
        transactionCount = root.fields["transactions"]?.array?.count ?? 0
        for entry in try root.required("accounts", with: Self.entries) {
            do throws(JSONMismatch) {
                try add(entry.value, at: addressArgument(.string(entry.name)))
            } catch {
                throw JSONMismatch("account \(entry.name.prefix(RPCError.echoedTextMax)): \(error.description)")
            }
        }
    }

    private static func entries(_ value: JSONValue) throws(JSONMismatch) -> [JSONObject.Member] {
        try JSONReader(value).fields.members
    }

    private mutating func add(_ value: JSONValue, at address: Address) throws(JSONMismatch) {
        guard !Self.isChains(address) else { return }
        let account: JSONReader = try .init(value)
        changes += [
            .balance(address, try account.required("balance", .looseNumber)),
            .nonce(address, try account.required("nonce", .looseNumber)),
            .code(address, try account.required("code", .dataArgument)),
        ]
        for slot in try account.required("storage", with: Self.entries) {
            changes.append(.storage(address, slot: try looseWord(.string(slot.name)), value: try looseWord(slot.value)))
        }
    }

    /// The changes for a new chain in batches that each fit into a block.
    ///
    /// - Parameter limits: Those of a block.
    package func batches(within limits: (count: Int, weight: Int), after genesis: Genesis) -> [[Override.Change]] {
        let existing: Set<Address> = Set(genesis.accounts.filter { $0.nonce > 0 || !$0.code.isEmpty }.map(\.address))
        var (batches, weight): ([[Override.Change]], Int) = ([], .max / 2)
        for change in changes {
            // A new chain has these values already, unless it is a fork.
            if case .nonce(let address, 0) = change, genesis.origin == nil, !existing.contains(address) { continue }
            if case .code(let address, []) = change, genesis.origin == nil, !existing.contains(address) { continue }
            let own: Int = Override(id: 0, change).weight
            if weight + own > limits.weight || batches.last?.count == limits.count {
                batches.append([])
                weight = 0
            }
            batches[batches.count - 1].append(change)
            weight += own
        }
        return batches
    }
}
