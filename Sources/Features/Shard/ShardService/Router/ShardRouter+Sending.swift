import ABI
import Calls
import Chain
import ChainAccess
import ChainClient
import Crypto
import EVM
import EthRPC
import JSON
import NodeAPI
import OffChain
import Primitives
import RPCServer
import ShardAgents
import ShardContracts
import Validation
import Waiting

// A transaction goes to its sender's shard, and again to the next one if the sender moves before it is included.
extension ShardRouter {
    /// Blocks after which a transaction that a shard has accepted is offered again. The gap doubles each time.
    private static let resendBlocks: Height = 6
    /// Blocks after which a transaction that no shard has included is given up.
    private static let lifetimeBlocks: Height = 1_000
    private static let resentMax: Int = 5_000

    func submit(_ envelopes: [Result<Bytes, RPCError>]) async -> [Result<Hash32, RPCError>] {
        let decoded: [Result<RouterPool.Entry, RPCError>] = envelopes.map { $0.flatMap(decode).flatMap(checkCrossing) }
        let entries: [RouterPool.Entry] = decoded.compactMap { try? $0.get() }
        var refusals: [Hash32: RPCError] = [:]
        do {
            _ = try await indexed { $0.head }
            await awaitClocks()
            var added: [RouterPool.Entry] = []
            for (entry, admission) in zip(entries, try pool.add(entries)) {
                switch admission {
                case .added: added.append(entry)
                case .known: refusals[entry.transaction.hash] = .server("already known")
                case .full: refusals[entry.transaction.hash] = .server("txpool is full")
                }
            }
            let refused: [Hash32: NodeRejection] = await offer(added)
            // After a move, a replaced transaction would be offered to a shard that knows nothing of the replacement.
            let replaced: [Hash32] = pool.replaced(by: added.filter { refused[$0.transaction.hash] == nil })
            try pool.remove(Array(refused.keys) + replaced)
            refusals.merge(refused.mapValues { RPCError(code: Int($0.code), message: $0.message) }) { $1 }
        } catch {
            let failure: RPCError = error as? RPCError ?? .internalError("cannot store the transaction: \(error)")
            return decoded.map { _ in .failure(failure) }
        }
        return decoded.map { result in
            result.flatMap { entry in
                refusals[entry.transaction.hash].map { .failure($0) } ?? .success(entry.transaction.hash)
            }
        }
    }

    private func decode(_ envelope: Bytes) -> Result<RouterPool.Entry, RPCError> {
        var policy = TransactionPolicy(gasMax: TransactionSender.gasMax, blobsMax: 0)
        policy.shard = ShardIdentity(rules: rules, number: 1)
        do throws(TransactionError) {
            let transaction = try Transaction(envelope: envelope)
            try TransactionRules(chainID: rules.chainID, fork: .osaka, policy: policy).check(transaction)
            return .success(RouterPool.Entry(transaction: transaction, sender: try transaction.recoverSender()))
        } catch {
            return .failure(.server("\(error)"))
        }
    }

    /// Offers each transaction to its sender's home. One that cannot be judged now stays for a later turn.
    ///
    /// - Returns: Those that a shard has refused.
    private func offer(_ entries: [RouterPool.Entry]) async -> [Hash32: NodeRejection] {
        let routes: (head: Height, homes: [UInt8?])? = peek { index in
            (index.head, entries.map { index.placement.home(of: $0.sender) }.map { $0.isInTransit ? nil : $0.shard })
        }
        guard let (head, homes) = routes else { return [:] }
        return await withTaskGroup(of: [Hash32: NodeRejection].self) { group in
            for number in Set(homes.compactMap(\.self)) {
                let own: [RouterPool.Entry] = zip(entries, homes).filter { $1 == number }.map(\.0)
                group.addTask { await self.offer(own, to: number, at: head) }
            }
            return await group.reduce(into: [:]) { $0.merge($1) { $1 } }
        }
    }

    private func offer(_ entries: [RouterPool.Entry], to number: UInt8, at head: Height) async -> [Hash32:
        NodeRejection]
    {
        let calls = entries.map { EthAPI.sendRawTransaction($0.transaction.envelope).raw }
        var (accepted, refused): ([Hash32], [(entry: RouterPool.Entry, rejection: NodeRejection)]) = ([], [])
        pool.noteOffer(of: entries.map(\.transaction.hash), acceptedBy: nil, at: head)
        do throws(ChainError) {
            guard try await hasFollowedRoot(number) else { return [:] }
            for (entry, rejection) in zip(entries, try await shard(number).rejections(of: calls)) {
                guard let rejection, rejection.kind != .alreadyKnown else {
                    accepted.append(entry.transaction.hash)
                    continue
                }
                if ![.stopped, .syncing, .otherShard].contains(rejection.kind) { refused.append((entry, rejection)) }
            }
            pool.noteOffer(of: accepted, acceptedBy: number, at: head)
            return try await confirmed(refused, by: number)
        } catch {
            // The shard's health reports that its rangers do not respond.
            return [:]
        }
    }

    /// Leaves out the refusals that come from a move: the sender may have left in a block that is not final yet.
    private func confirmed(
        _ refused: [(entry: RouterPool.Entry, rejection: NodeRejection)], by number: UInt8
    ) async throws(ChainError) -> [Hash32: NodeRejection] {
        guard !refused.isEmpty else { return [:] }
        let senders: [Address] = refused.map(\.entry.sender)
        // A node's pool learns of a block a moment before its state shows it. The balances then still cover everything.
        let balances: [UInt256] = try await shard(number).balances(of: senders)
        let homes = try await shard(number).read(ShardABI.home, each: senders, of: SystemAddress.shards)
        let pending: [Address: [RouterPool.Entry]] = Dictionary(grouping: pool.all, by: \.sender)
        var confirmed: [Hash32: NodeRejection] = [:]
        for (index, (entry, rejection)) in refused.enumerated() where homes[index].1 {
            var left: UInt256? = rejection.kind == .insufficientFunds ? balances[index] : nil
            for cost in pending[entry.sender, default: [entry]].map(\.transaction.costMax) {
                left = left.flatMap { left in cost.flatMap { $0 <= left ? left - $0 : nil } }
            }
            if left == nil { confirmed[entry.transaction.hash] = rejection }
        }
        return confirmed
    }

    func resendTransactions() async {
        var last: Height?
        while await indexChanges.wait(until: { peek { $0.head }.map { $0 != last } == true }), !Task.isCancelled {
            guard let head = peek({ $0.head }) else { continue }
            last = head
            do { try await resend(at: head) } catch { log("cannot update the stored transactions: \(error)") }
        }
    }

    private func resend(at head: Height) async throws(RecordFailure) {
        let all: [RouterPool.Entry] = pool.all
        let homes: [UInt8] = peek { index in all.map { index.placement.home(of: $0.sender).shard } } ?? []
        var (due, expired): ([RouterPool.Entry], [Hash32]) = ([], [])
        for (entry, home) in zip(all, homes) {
            let (first, last) = entry.offered ?? (head, 0)
            if head > first + Self.lifetimeBlocks {
                expired.append(entry.transaction.hash)
            } else if entry.shard != home
                ? head != last : head >= last + max(Self.resendBlocks, last - min(first, last))
            {
                due.append(entry)
            }
        }
        due.sort { $0.transaction.nonce < $1.transaction.nonce }
        for (hash, rejection) in await offer(Array(due.prefix(Self.resentMax))) {
            switch rejection.kind {
            case .poolFull: continue
            // It may be in a block that is not final. If that is discarded, the shard puts it back into its pool.
            case .nonceTooLow, .nonceTaken: pool.noteOffer(of: [hash], acceptedBy: home(ofSenderOf: hash), at: head)
            default:
                log("dropped the transaction \(hash.hex): \(rejection.message)")
                expired.append(hash)
            }
        }
        try pool.remove(expired)
    }

    private func home(ofSenderOf hash: Hash32) -> UInt8? {
        pool.entry(hash).flatMap { entry in peek { $0.placement.home(of: entry.sender).shard } }
    }

    // MARK: Signing

    func pendingNonce(of account: Address) async throws(RPCError) -> UInt64 {
        // An account keeps its nonce on the shard that it has left.
        let home: UInt8 = try await indexed { $0.placement.home(of: account).shard }
        let end: ContinuousClock.Instant = .now + Self.waitTimeout
        var changes: ChainSubscription = ChainSubscription(shard(home))
        while true {
            var problem: String = "shard \(home) has not followed the latest rollback yet: try again"
            do throws(ChainError) {
                if let known = try await nonce(of: account, on: home) {
                    return pool.nextNonce(of: account, from: known)
                }
            } catch {
                // A node may reject a read while it rolls back.
                guard case .rejected = error else { throw .server(error.description) }
                problem = error.description
            }
            guard .now < end, !Task.isCancelled else { throw .server(problem) }
            await changes.next()
        }
    }

    /// Nil unless a ranger that has followed the latest rollback has answered.
    private func nonce(of account: Address, on number: UInt8) async throws(ChainError) -> UInt64? {
        let (chain, ranger): (ChainClient, RPCAddress) = (shard(number), shard(number).address)
        guard try await hasFollowedRoot(number) else { return nil }
        let nonce: UInt64 = try await chain.nonce(of: account, at: .pending)
        return chain.address == ranger ? nonce : nil
    }

    /// Fills in, signs and sends a transaction of a development account.
    func send(_ request: JSONValue) async throws(RPCError) -> Hash32 {
        let call: CallRequest = try Arguments(values: [request]).read(0, CallArgument.init).requestToSend()
        let (key, nonce): (AccountKey, UInt64?) = (try accounts.key(of: call.from), call.nonce)
        var content: Transaction.Content = call.content
        let type: UInt64? = request["type"]?.unsigned
        let unpriced: Transaction.Kind =
            type == 1 ? .accessList : type == 0 && content.accessList.isEmpty ? .legacy : .dynamicFee
        (content.kind, content.chainID) = (call.kind(unpriced: unpriced), content.chainID ?? rules.chainID)
        guard content.kind != .setCode, content.kind != .blob, type ?? 0 <= 2 else {
            throw .server("transaction type not supported: shards have neither EIP-7702 nor blobs")
        }
        content.maxFeePerGas = call.maxFeePerGas ?? content.maxPriorityFeePerGas
        if call.gas == nil {
            let estimate: JSONValue = try await execute(EthAPI.estimateGas.name, [request])
            do { content.gasLimit = try EthAPI.estimateGas.result.read(estimate) } catch {
                throw .server(error.description)
            }
        }
        // Two requests must not get the same nonce.
        guard await signings.wait(until: { pool.beginSigning(for: key.address) }) else { throw .timeout }
        defer {
            pool.endSigning(for: key.address)
            signings.notify()
        }
        content.nonce = if let nonce { nonce } else { try await pendingNonce(of: key.address) }
        return try await submit([.success(Transaction.signed(content, by: key).envelope)])[0].get()
    }
}
