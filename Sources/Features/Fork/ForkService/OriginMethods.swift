import Calls
import Chain
import Configuration
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import Validation

/// Builds the block of `--fork-transaction-hash`. The pool would change the order, and refuse a sender whom an earlier
/// transaction funds.
func fixedBlockMethod(_ context: RPCContext) -> RPCMethod {
    .asking(ForkAPI.fixNextBlock) { envelopes throws(RPCError) in
        guard let service = context.cheatCodes.overrides else {
            throw .server("this chain was created without overrides")
        }
        guard !envelopes.isEmpty else { throw .invalidArgument(0, "expected at least one transaction") }
        var sent: [SentTransaction] = []
        let head: LoadedBlock = try context.head()
        for (index, envelope) in envelopes.enumerated() {
            do throws(TransactionError) {
                let transaction: Transaction = try .init(envelope: envelope)
                try context.profile.check(transaction, after: head.header)
                sent.append(SentTransaction(transaction, from: try context.sender(of: transaction)))
            } catch {
                throw .server("transaction \(index) of the block is invalid: \(error)")
            }
        }
        try await context.rehearse(sent, after: head)
        await service.fixNextBlock(sent)
    }
}

extension RPCContext {
    /// Executing a full block, without the time spent fetching.
    private static var rehearsalTimeout: Duration { .seconds(60) }

    /// Executes the next block to fill the cache, because a proposer leaves out what it cannot fetch at once.
    fileprivate func rehearse(_ sent: [SentTransaction], after head: LoadedBlock) async throws(RPCError) {
        guard case .changed(let next) = await node.nextBlock(unlessAt: nil, candidatesMax: 0) else {
            throw .server("this node builds no blocks")
        }
        let accounts: Set<Address> = Set(sent.map(\.sender) + sent.compactMap(\.transaction.to))
        do { try origin?.fetch(accounts.sorted().map(OriginKey.account)) } catch { throw .server(error.description) }
        let draft: PendingBlockDraft = try .init(
            after: head.block, beneficiary: next.beneficiary, timestamp: next.timestamp,
            overridden: overridden(above: head.header.number), on: chain, under: profile(above: head.header.number),
            within: .after(Self.rehearsalTimeout))
        let included: Set<Hash32>
        do { included = Set(try draft.run(sent, until: TimeLimit { false }).block.transactions.map(\.hash)) } catch {
            guard case .chain(let failure) = error else { throw .timeout }
            throw failure.inRPCTerms
        }
        guard let omitted = sent.first(where: { !included.contains($0.transaction.hash) }) else { return }
        throw .server(
            "transaction \(omitted.transaction.hash) has a wrong nonce, cannot be paid for, or exceeds the block's gas limit"
        )
    }
}

extension NodeOrigin {
    func storageRoot(of address: Address) throws(RPCError) -> Hash32 {
        let request: RawRequest = .init(
            EthMethod.eth_getAccount.rawValue, .string(address.hex), .quantity(lastBlock.number))
        let account: JSONValue = try resultOrDerived(of: request, about: .height(lastBlock.number))
        // A state file may have added an account that the origin lacks. Kaia nests the fields.
        guard !account.isNull else { return Header.emptyTrieRoot }
        guard let root = (account["account"] ?? account)["storageRoot"]?.word else {
            throw .server("the origin has returned no storage root for \(address)")
        }
        return root.hash
    }

    /// Throws unless the client's URL can take the place of the origin's.
    func requireSameOrigin(_ client: OriginClient, of genesis: Genesis) async throws(OriginUnavailable) {
        try await client.requireOtherChain(than: genesis)
        let chainID: UInt64? = try await client.requiredResult(of: EthAPI.chainID().raw).word?.asUInt64
        guard chainID == pinned.chainID else {
            throw OriginUnavailable(
                chainID.flatMap(PinnedBlock.bytecodeProblem)
                    ?? "the new URL does not serve the origin's chain, which has the id \(pinned.chainID)")
        }
        try fetcher.requirePin(await client.block(.height(pinned.pin.number)), at: client)
    }
}

extension OriginClient {
    func requiredResult(of request: RawRequest) async throws(OriginUnavailable) -> JSONValue {
        do { return try await ask([request])[0].get() } catch { throw failure(request.method, error) }
    }

    /// A fork has its own pinned block, but it would wait for itself forever to fetch a value.
    func requireOtherChain(than genesis: Genesis) async throws(OriginUnavailable) {
        guard case .success(let status) = await ask([ForkAPI.status().raw], retries: 0)[0],
            status["genesisHash"]?.word?.hash == genesis.hash
        else { return }
        throw OriginUnavailable("a fork cannot use its own RPC endpoint as its origin")
    }
}
