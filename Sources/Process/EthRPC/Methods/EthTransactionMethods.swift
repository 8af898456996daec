import Calls
package import Chain
import EthereumChain
package import JSON
import NodeAPI
package import Primitives
package import RPCServer
import ToolProfiles
import Validation

/// eth_* about transactions: sending them and finding them again.
package func ethTransactionMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.sendRawTransaction.description,
            .sending { calls in await context.submit(calls) }),
        RPCMethod(
            EthAPI.transaction.description,
            .asking { arguments, writer throws(RPCError) in
                let hash = try arguments.hash(0)
                if try await !context.knownTransaction(hash, to: &writer) { writer.null() }
            }),
        RPCMethod(
            EthMethod.eth_getTransactionByBlockNumberAndIndex, "Returns a transaction by block number and index.",
            [.required("block", .block), .required("index", .quantity)], result: "transaction or null",
            .asking { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                let reference = try arguments.block(0)
                guard reference == .pending else {
                    return try writer.transaction(at: index, of: context.block(reference))
                }
                guard let pending = try await context.pendingBlock(), index < pending.block.transactions.count
                else { return writer.null() }
                if context.tool(arguments).completesPendingBlock {
                    return try writer.transaction(at: index, of: pending)
                }
                let place = Int(index)
                writer.transaction(
                    pending.block.transactions[place], sender: try pending.senders()[place], in: nil, at: nil)
            }),
        RPCMethod(
            EthMethod.eth_getTransactionByBlockHashAndIndex, "Returns a transaction by block hash and index.",
            [.required("hash", .hash), .required("index", .quantity)], result: "transaction or null",
            .reading { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                try writer.transaction(at: index, of: context.block(.hash(arguments.hash(0))))
            }),
        RPCMethod(
            EthAPI.receipt.description,
            .reading { arguments, writer throws(RPCError) in
                writer.mayGrow(context.largeAnswers, "use eth_getLogs on its block and filter by address or topic")
                if try !context.receipt(of: arguments.hash(0), to: &writer) { writer.null() }
            }),
    ]
}

extension JSONWriter {
    /// - Parameter dataBytesMax: What lies behind so many bytes of its data is left out.
    package mutating func sealedTransaction(_ found: SealedTransaction, dataBytesMax: Int = .max) throws(RPCError) {
        transaction(
            found.transaction, sender: try found.sender(), in: found.inclusion, at: found.index,
            dataBytesMax: dataBytesMax)
    }

    fileprivate mutating func transaction(at index: UInt64, of block: LoadedBlock?) throws(RPCError) {
        guard let block, index < block.block.transactions.count else { return null() }
        try sealedTransaction(SealedTransaction(block: block, index: Int(index)))
    }
}

enum KnownTransaction {
    case sealed(SealedTransaction)
    case waiting(SentTransaction)
}

/// Transactions of one batch that a worker decodes and checks before it lets others have a turn.
private let submissionChunk = 32

extension RPCContext {
    /// A transaction, sealed or waiting; nil where there is none.
    func known(_ hash: Hash32) async throws(RPCError) -> KnownTransaction? {
        if let found = try sealed(hash) { return .sealed(found) }
        if let waiting = await node.pendingTransaction(hash) { return .waiting(waiting) }
        // What was sealed between the two questions can be read by now.
        return try sealed(hash).map { .sealed($0) }
    }

    /// Writes a transaction, sealed or waiting; false where there is none.
    @discardableResult
    package func knownTransaction(_ hash: Hash32, to writer: inout JSONWriter) async throws(RPCError) -> Bool {
        switch try await known(hash) {
        case nil: return false
        case .sealed(let found): try writer.sealedTransaction(found)
        case .waiting(let sent): writer.transaction(sent.transaction, sender: sent.sender, in: nil, at: nil)
        }
        return true
    }

    /// Writes the receipt of a sealed transaction; false where there is none.
    package func receipt(of hash: Hash32, to writer: inout JSONWriter) throws(RPCError) -> Bool {
        guard let found = try sealed(hash) else { return false }
        try writer.receipt(of: found)
        return true
    }

    /// The envelope of a transaction, sealed or waiting.
    package func envelope(of hash: Hash32) async throws(RPCError) -> Bytes? {
        switch try await known(hash) {
        case nil: nil
        case .sealed(let found): found.transaction.envelope
        case .waiting(let sent): sent.transaction.envelope
        }
    }

    /// Decodes each transaction and recovers its sender here, on the workers, then asks the pool once for all.
    package func submit(_ calls: [Arguments]) async -> [Result<Hash32, RPCError>] {
        guard calls.contains(where: \.usesDialect) else { return await submit(decoded: decode(calls)) }
        let decoded: [Result<CheckedSubmission, RPCError>] = await decode(calls)
        return await sendAll(as: calls.map(tool)) { index, submit throws(RPCError) in
            let offered: CheckedSubmission = try decoded[index].get()
            return try await submit(offered.sent, sidecar: offered.sidecar)
        }
    }

    private func submit(decoded: [Result<CheckedSubmission, RPCError>]) async -> [Result<Hash32, RPCError>] {
        var decoded: [Result<CheckedSubmission, RPCError>] = decoded
        for case (let index, .success(let offered)) in decoded.enumerated() {
            guard let sidecar = offered.sidecar else { continue }
            do { try await keep(sidecar, of: offered.sent.transaction) } catch { decoded[index] = .failure(error) }
        }
        let accepted = decoded.compactMap { try? $0.get().sent }
        let fates = accepted.isEmpty ? [] : await node.submit(accepted)
        guard fates.count == accepted.count else {
            return decoded.map { _ in .failure(.internalError("the node is shutting down")) }
        }
        await settle(fates.compactMap { try? $0.get() })
        var next = fates.makeIterator()
        return decoded.map { transaction in
            if case .failure(let error) = transaction { return .failure(error) }
            guard let fate = next.next() else {
                return .failure(.internalError("the transaction pool did not respond"))
            }
            return fate.mapError(\.inRPCTerms)
        }
    }

    /// One after the other where they are few; else spread over the workers.
    private func decode(_ calls: [Arguments]) async -> [Result<CheckedSubmission, RPCError>] {
        guard calls.count > submissionChunk else { return calls.map(decodeTransaction) }
        return await withTaskGroup(of: (Int, [Result<CheckedSubmission, RPCError>]).self) { group in
            let starts = Array(stride(from: 0, to: calls.count, by: submissionChunk))
            for (place, start) in starts.enumerated() {
                let chunk = calls[start..<min(start + submissionChunk, calls.count)]
                group.addTask { (place, chunk.map(self.decodeTransaction)) }
            }
            var chunks = [[Result<CheckedSubmission, RPCError>]](repeating: [], count: starts.count)
            for await (place, results) in group { chunks[place] = results }
            return Array(chunks.joined())
        }
    }
}

extension RPCContext {
    /// Who signed it, or is said to have sent it where that is enough.
    package func sender(of transaction: Transaction) throws(TransactionError) -> Address {
        guard case .own(let chain) = profile.rules else { return try transaction.recoverSender() }
        return try transaction.sender(under: chain.rules, knowing: signers)
    }

    /// Decodes a transaction, checks all that needs no state and recovers who signed it.
    fileprivate func decodeTransaction(_ arguments: Arguments) -> Result<CheckedSubmission, RPCError> {
        do throws(RPCError) {
            let offered: CheckedSubmission = try checkedSubmission(arguments.data(0))
            let sent: SentTransaction = offered.sent
            if case .own(let chain) = profile.rules, chain.rules.isForDevelopment {
                try (cheatCodes.areServed ? arguments.access : .hardened).check(sent)
            }
            if origin != nil {
                try readOrigin(for: sent.transaction.content, from: sent.sender, feePayer: sent.transaction.feePayer)
            }
            return .success(offered)
        } catch {
            return .failure(error)
        }
    }
}
