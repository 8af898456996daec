import Calls
import Chain
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The arguments of `anvil_reorg`. All that does not depend on the state is checked before any block is discarded.
struct ReorgPlan: Sendable {
    struct Entry: Sendable {
        enum Form: Sendable {
            case signed(CheckedSubmission)
            /// The arguments of `eth_sendTransaction`.
            case request(Arguments)
        }

        /// Its index in the client's list.
        let position: Int
        let form: Form

        func send(in context: any TransactionSending, as tool: ToolProfile) async throws(RPCError) -> Hash32 {
            switch form {
            case .signed(let offered): try await context.sendInTurn(as: tool, sidecar: offered.sidecar) { offered.sent }
            case .request(let arguments): try await context.sendTransaction(arguments)
            }
        }
    }

    private static let transactionsMax: Int = 4_096

    let depth: UInt64
    /// The transactions of the new blocks, which are counted from 0.
    private(set) var blocks: [UInt64: [Entry]] = [:]

    init(_ given: Arguments, in context: DevelopmentChain) throws(RPCError) {
        // alloy sends both arguments as the fields of one object.
        let arguments: Arguments =
            given[0]?.object.map { Arguments(values: [$0["depth"] ?? .null, $0["tx_block_pairs"] ?? .null]) } ?? given
        depth = try arguments.read(0, looseQuantity)
        guard let pairs = (arguments[1] ?? .array([])).array, pairs.count <= Self.transactionsMax else {
            throw .invalidArgument(1, "expected a list of at most \(Self.transactionsMax.grouped) transactions")
        }
        guard !pairs.isEmpty else { return }
        guard context.cheatCodes.overrides != nil else {
            throw .invalidArgument(
                1, "this chain was created without overrides: call anvil_rollback and send the transactions afterwards")
        }
        guard depth > 0 else { throw .invalidArgument(0, "Reorg depth must be at least 1 if there are transactions") }
        for (position, pair) in pairs.enumerated() {
            guard let parts = pair.array, parts.count == 2, let offset = try? looseQuantity(parts[1]) else {
                throw .invalidArgument(1, "transaction \(position): expected a transaction and the number of its block")
            }
            guard offset < depth else {
                throw .invalidArgument(
                    1, "transaction \(position): block \(offset) must not exceed (depth-1) \(depth - 1)")
            }
            do {
                let form: Entry.Form = try context.sending.reorgForm(of: parts[0], usesDialect: given.usesDialect)
                blocks[offset, default: []].append(Entry(position: position, form: form))
            } catch {
                throw .invalidArgument(1, "transaction \(position): \(error.message)")
            }
        }
    }
}

extension TransactionSending {
    fileprivate func reorgForm(of value: JSONValue, usesDialect: Bool) throws(RPCError) -> ReorgPlan.Entry.Form {
        let dialect: (any RequestDialect)? = usesDialect ? requestDialect : nil
        var arguments: Arguments = .init(values: [dialect?.adapt(value, of: .call) ?? value])
        arguments.usesDialect = usesDialect
        guard value.string != nil else {
            let argument: CallArgument = try transactionArgument(arguments)
            let sender: Address = try argument.requestToSend().from
            _ = try verifiedSidecar(of: argument)
            if !impersonation.holds(sender) { _ = try accounts.key(of: sender) }
            return .request(arguments)
        }
        return .signed(try checkedSubmission(arguments.data(0)))
    }
}
