import Chain
import Configuration
import Crypto
import EVM
import EthRPC
import Node
package import Primitives
import Storage
import Validation

// Gossip does not bring what only a stopped, paused or partitioned node has accepted. Its journal has it, because a node
// writes a transaction there before it returns the hash.
extension NodeContext {
    /// The envelopes of `pool`, and those that the nodes out of reach would add to it when they return.
    package func addingTransactionsOfAbsentNodes(to pool: [Bytes]) async throws -> [Bytes] {
        let held: [SentTransaction] = try await transactionsOfAbsentNodes()
        guard !held.isEmpty else { return pool }
        var kept: [Transaction] = []
        var places: [Address: [UInt64: Int]] = [:]
        for sent in try pool.map(decode) + held {
            let transaction: Transaction = sent.transaction
            // A journal also has transactions that were replaced.
            if let place = places[sent.sender]?[transaction.nonce] {
                if transaction.maxFeePerGas > kept[place].maxFeePerGas { kept[place] = transaction }
            } else {
                places[sent.sender, default: [:]][transaction.nonce] = kept.count
                kept.append(transaction)
            }
        }
        return kept.map(\.envelope)
    }

    /// Those in the journals of the nodes out of reach that are neither mined nor dropped.
    func transactionsOfAbsentNodes() async throws -> [SentTransaction] {
        guard let network, let directory = network.directory else { return [] }
        let reached: Set<Address> = await Set(host.peers.map(\.address)).subtracting(host.cutLinks)
        let held: [SentTransaction] = try network.roster.filter { node in
            node.name != settings.name && (!reached.contains(node.address) || network.absence(of: node.process) != nil)
        }.flatMap { try journal(in: "\(directory)/\($0.name)/data") }.map(decode)
        let dropped: Set<Hash32> = await Set(host.moment { $0.dropped(among: held.map(\.transaction)) }.answer)
        return try held.filter { try !dropped.contains($0.transaction.hash) && isOpen($0.transaction, of: $0.sender) }
    }

    private func decode(_ envelope: Bytes) throws -> SentTransaction {
        let transaction: Transaction = try .init(envelope: envelope)
        return SentTransaction(
            transaction, from: try transaction.sender(under: chain.rules, knowing: host.board.signers))
    }

    private func isOpen(_ transaction: Transaction, of sender: Address) throws -> Bool {
        try stored.location(ofTransaction: transaction.hash) == nil
            && transaction.nonce >= stored.account(sender, at: stored.headHeight)?.nonce ?? 0
    }

    /// Empty if the node has missed a rollback that discards pending transactions.
    private func journal(in data: String) throws -> [Bytes] {
        let path: String = "\(data)/transactions.log"
        guard SettingsFile.mode(path) != nil else { return [] }
        let envelopes: [Bytes] = TransactionJournal.envelopes(
            in: try SettingsFile.read(path, bytesMax: TransactionJournal.fileBytesMax))
        let eras: Eras = host.board.chain.eras
        guard !envelopes.isEmpty, eras.latest?.keepsTransactions == false else { return envelopes }
        let theirs: Eras = try StoreReader(path: "\(data)/chain.sqlite").read { view throws(StorageError) in
            try view.eras(of: eras.genesis)
        }
        return theirs.identity == eras.identity ? envelopes : []
    }
}
