import ChainAccess
import Crypto
import JSON
import Primitives

/// A transaction with the proof that it is in a block.
struct DogecoinPayment: Sendable {
    enum Outcome: Equatable, Sendable {
        case minted, alreadyMinted
        case rejected(reason: String)
    }

    let transaction: DogecoinTransaction
    private let amount: UInt256
    private let block: DogecoinBlock
    private let index: Int
    private let coinbase: DogecoinTransaction

    /// The contract's limit.
    private static let bytesMax: Int = 8_192

    /// The transactions of `blocks` that pay the payee, or else the one with the id `only`.
    ///
    /// - Parameter given: Transactions of which the blocks have only the ids.
    static func find(
        in blocks: [DogecoinBlock], given: [DogecoinTransaction] = [], to payee: DogecoinPayee, only: Hash32? = nil
    ) throws(ChainError) -> [DogecoinPayment] {
        func isWanted(_ one: DogecoinTransaction) -> Bool { only.map { $0 == one.id } ?? (one.amount(to: payee) > 0) }
        var payments: [DogecoinPayment] = []
        for block in blocks {
            let byLeaf: [Hash32: DogecoinTransaction] = .init((block.transactions + given).map { ($0.leaf, $0) }) { $1 }
            let failure: String = "cannot prove a payment in block \(block.hash.bareHex)"
            guard let first = block.tree.coinbase else {
                throw .failed(
                    failure, reason: "the proof lacks the coinbase transaction. Pass its id to `gettxoutproof` too")
            }
            guard let coinbase = byLeaf[first] else {
                throw .failed(
                    failure,
                    reason:
                        "--tx-file must supply the payment and the coinbase transaction, \(first.byteReversed.bareHex)")
            }
            for (index, leaf) in block.tree.leaves {
                guard let one = byLeaf[leaf], isWanted(one) else { continue }
                payments.append(
                    .init(
                        transaction: one, amount: one.amount(to: payee), block: block, index: index, coinbase: coinbase)
                )
            }
        }
        let found: Set<Hash32> = .init(payments.map(\.transaction.id))
        for id in only.map({ [$0] }) ?? given.filter(isWanted).map(\.id) where !found.contains(id) {
            throw .failed("cannot prove transaction \(id.bareHex)", reason: "the given blocks do not contain it")
        }
        return payments
    }

    func mint(on bridge: DogecoinBridge, from payer: AccountKey) async throws(ChainError) -> Outcome {
        func isMinted() async throws(ChainError) -> Bool {
            try await bridge.read(DogecoinABI.isMinted, transaction.leaf)
        }
        if try await isMinted() { return .alreadyMinted }
        if let reason = try await obstacle(on: bridge) { return .rejected(reason: reason) }
        let call = ContractCall(
            DogecoinABI.mint,
            (
                block.hash, transaction.bytes, UInt256(UInt64(index)), block.tree.branch(of: index),
                sha256(coinbase.bytes), block.tree.branch(of: 0)
            ), to: bridge.address)
        return try await bridge.send(call, from: payer, unless: isMinted) ? .minted : .alreadyMinted
    }

    /// Why the contract would refuse, in more detail than its revert reason has.
    private func obstacle(on bridge: DogecoinBridge) async throws(ChainError) -> String? {
        guard amount > 0 else { return "it pays the bridge nothing" }
        guard transaction.recipient != nil else { return "it has no OP_RETURN output with a recipient's address" }
        guard transaction.bytes.count <= Self.bytesMax else {
            return "it has \(transaction.bytes.count.grouped) bytes, and the bridge takes \(Self.bytesMax.grouped)"
        }
        let (height, _, _, _, root) = try await bridge.read(DogecoinABI.blocks, block.hash)
        guard height > 0 else { return "the bridge has not accepted the header of its block" }
        guard height > 1 else { return "it is in the trusted block, and only later payments count" }
        guard root == block.tree.root else { return "the transaction ids do not match the block's Merkle root" }
        let confirmations: UInt64 = try await bridge.read(DogecoinABI.confirmations, block.hash)
        guard confirmations > 0 else { return "its block is not in the chain with the most work" }
        guard confirmations < bridge.confirmationsMin else { return nil }
        return
            "its block has \(confirmations) of \(bridge.confirmationsMin.grouped) confirmations. Submit later headers"
    }

    func text(_ outcome: Outcome) -> String {
        let what: String = amount.inDOGE + (transaction.recipient.map { " for \($0)" } ?? "")
        let result: String =
            switch outcome {
            case .minted: "Minted \(what)."
            case .alreadyMinted: "The bridge has already minted \(what)."
            case .rejected(let reason): "Cannot mint \(amount.inDOGE): \(reason)."
            }
        return "payment \(transaction.id.bareHex)\n  \(result)"
    }

    func json(_ outcome: Outcome) -> JSONValue {
        let (state, reason): (String, JSONValue) =
            switch outcome {
            case .minted: ("minted", .null)
            case .alreadyMinted: ("alreadyMinted", .null)
            case .rejected(let reason): ("rejected", .string(reason))
            }
        return [
            "txid": .string(transaction.id.bareHex), "block": .string(block.hash.bareHex), "state": .string(state),
            "recipient": transaction.recipient.map { .string($0.hex) } ?? .null, "amount": .string(amount.description),
            "reason": reason,
        ]
    }
}
