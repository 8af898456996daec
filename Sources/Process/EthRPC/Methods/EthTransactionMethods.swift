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

private struct DecodedCall {
    let result: Result<CheckedSubmission, RPCError>
    /// Nil unless the sender comes from `SignerMemo.presumedSenders`.
    let presumed: SentTransaction?
}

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
        guard calls.contains(where: \.usesDialect) else { return await submitPresumingSenders(calls) }
        let decoded: [Result<CheckedSubmission, RPCError>] = await decode(calls, presumingSenders: false).map(\.result)
        return await sendAll(as: calls.map(tool)) { index, submit throws(RPCError) in
            let offered: CheckedSubmission = try decoded[index].get()
            return try await submit(offered.sent, sidecar: offered.sidecar)
        }
    }

    /// A refusal stands only if libsecp256k1 confirms the sender.
    private func submitPresumingSenders(_ calls: [Arguments]) async -> [Result<Hash32, RPCError>] {
        let decoded: [DecodedCall] = await decode(calls, presumingSenders: true)
        var results: [Result<Hash32, RPCError>] = await submit(decoded: decoded.map(\.result))
        let wronged: [Int] = results.indices.filter { index in
            guard case .failure = results[index], let presumed = decoded[index].presumed else { return false }
            return !signers.confirms(presumed)
        }
        guard !wronged.isEmpty else { return results }
        let again: [DecodedCall] = await decode(wronged.map { calls[$0] }, presumingSenders: false)
        for (index, result) in zip(wronged, await submit(decoded: again.map(\.result))) { results[index] = result }
        return results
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
    private func decode(_ calls: [Arguments], presumingSenders: Bool) async -> [DecodedCall] {
        guard calls.count > submissionChunk else { return decodeChunk(calls[...], presumingSenders: presumingSenders) }
        return await withTaskGroup(of: (Int, [DecodedCall]).self) { group in
            let starts = Array(stride(from: 0, to: calls.count, by: submissionChunk))
            for (place, start) in starts.enumerated() {
                let chunk = calls[start..<min(start + submissionChunk, calls.count)]
                group.addTask { (place, self.decodeChunk(chunk, presumingSenders: presumingSenders)) }
            }
            var chunks = [[DecodedCall]](repeating: [], count: starts.count)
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

    /// Decodes transactions, checks all that needs no state and recovers who signed them.
    fileprivate func decodeChunk(_ calls: ArraySlice<Arguments>, presumingSenders: Bool) -> [DecodedCall] {
        let decoded: [Result<DecodedSubmission, RPCError>] = calls.map { arguments in
            Result { () throws(RPCError) in try decodedSubmission(arguments.data(0)) }
        }
        let transactions: [Transaction] = decoded.compactMap { try? $0.get().transaction }
        var senders: ArraySlice<Address?> = presumingSenders ? signers.presumedSenders(of: transactions)[...] : []
        return zip(calls, decoded).map { arguments, decoded in
            switch decoded {
            case .failure(let error): return DecodedCall(result: .failure(error), presumed: nil)
            case .success(let submission):
                let sender: Address? = presumingSenders ? senders.removeFirst() : nil
                return DecodedCall(
                    result: check(submission, presumedSender: sender, of: arguments),
                    presumed: sender.map { SentTransaction(submission.transaction, from: $0) })
            }
        }
    }

    private func check(_ decoded: DecodedSubmission, presumedSender: Address?, of arguments: Arguments)
        -> Result<CheckedSubmission, RPCError>
    {
        do throws(RPCError) {
            let offered: CheckedSubmission = try checked(decoded, presumedSender: presumedSender)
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
