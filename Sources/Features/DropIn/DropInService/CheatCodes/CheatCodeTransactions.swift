import Calls
import Chain
import Crypto
import EVM
import EthRPC
import EthereumChain
import Governance
import Primitives
import RPCServer
import Validation
import Waiting

// On a chain without overrides, a cheat code is a transaction to the Development contract with a publicly known key.
extension DevelopmentChain {
    /// A cheat code is mined at once, so after this long the chain has stalled.
    static var orderPatience: Duration { .seconds(20) }
    private static var orderGas: Gas { 10_000_000 }

    /// Sends `orders` and waits until they are in blocks.
    ///
    /// - Returns: The height of the last.
    @discardableResult
    func carryOut(_ orders: [DevelopmentOrder]) async throws(RPCError) -> Height {
        await sending.accounts.turn.take()
        let sent: Result<[Hash32], RPCError>
        do throws(RPCError) { sent = .success(try await send(orders)) } catch { sent = .failure(error) }
        await sending.accounts.turn.leave()
        var height: Height = 0
        for hash in try sent.get() { height = try await inclusion(of: hash) }
        try await cheatCodes.barrier?.waitForNodes()
        return height
    }

    /// By so much quick blocks have left the chain's own clock behind: from there people count, not from the clock.
    func secondsAhead() throws(RPCError) -> UInt64 {
        guard let rhythm else { return 0 }
        let ahead = try clockWord(DevelopmentOrder.aheadSlot, at: chain.headHeight)
        let clock = (rhythm.clock() + ahead) / 1_000
        let latest = try head().header.timestamp
        return latest > clock ? latest - clock : 0
    }

    /// Makes `blocks` blocks, and waits until they are there.
    ///
    /// - Returns: Their heights.
    func mineByTransaction(_ blocks: UInt64, secondsBetween seconds: UInt64) async throws(RPCError) -> Range<Height> {
        let first = try await carryOut([.mine(blocks: blocks, secondsBetween: seconds)])
        try await waitForBlock(first + blocks - 1)
        if blocks > 1 { try await cheatCodes.barrier?.waitForNodes() }
        return first..<first + blocks
    }

    /// Throws if the chain stops growing before it has that block.
    func waitForBlock(_ last: Height) async throws(RPCError) {
        while case let height = chain.headHeight, height < last {
            let fetched: UInt64? = origin?.fetchCount
            let hasMoved: Bool = await events.heads.wait(atMost: Self.orderPatience) { chain.headHeight != height }
            guard chain.headHeight >= height else { throw .server("the chain was rolled back while mining") }
            // The proposer of a fork may still be fetching.
            guard hasMoved || origin?.fetchCount != fetched else { throw Self.timeout("block \(last)") }
        }
    }

    /// - Returns: The hashes of the transactions.
    private func send(_ orders: [DevelopmentOrder]) async throws(RPCError) -> [Hash32] {
        let first = identity.map { UInt64($0.address.bytes[19]) } ?? 0
        // Another node may send from the same account at this moment.
        for attempt in 0..<UInt64(4) {
            let key = Operators.key(first + attempt)
            var nonce = try await sending.nextNonce(of: key.address)
            // It is no example of what others pay (`TipOracle`).
            let (tip, fee) = (UInt256(1), try nextBaseFee(after: head().header) &* 4 &+ 1)
            let transactions = orders.map { order in
                defer { nonce += 1 }
                let content = Transaction.Content(
                    chainID: profile.chainID, nonce: nonce, maxPriorityFeePerGas: tip,
                    maxFeePerGas: fee, gasLimit: Self.orderGas, to: SystemAddress.development, data: order.data)
                return SentTransaction(.signed(content, by: key), from: key.address)
            }
            let fates = await node.submit(transactions)
            if fates.allSatisfy({ (try? $0.get()) != nil }) { return transactions.map(\.transaction.hash) }
            guard attempt == 3, case .failure(let refusal)? = fates.first(where: { (try? $0.get()) == nil }) else {
                continue
            }
            throw refusal.inRPCTerms
        }
        throw .internalError("no cheat code transaction was sent")
    }

    private func inclusion(of hash: Hash32) async throws(RPCError) -> Height {
        var found: TransactionLocation?
        let isIncluded: Bool = try await events.heads.wait(atMost: Self.orderPatience) { () throws(RPCError) in
            found = try reading { () throws(ChainReadError) in try chain.location(ofTransaction: hash) }
            return found.map { $0.height <= chain.headHeight } ?? false
        }
        guard isIncluded, let place = found, let block = try blocks.block(at: place.height) else {
            throw Self.timeout("a block")
        }
        guard try block.receipts()[place.index].succeeded else { throw try refusal(of: place, in: block) }
        return place.height
    }

    /// Why the contract did not do it, in its own words.
    private func refusal(of place: TransactionLocation, in block: LoadedBlock) throws(RPCError) -> RPCError {
        let call: CallTracer.Call = try calls.messageCalls(of: SealedTransaction(block: block, index: place.index))
            .outermost
        return .server(RevertReason(call.output).map { "\($0)" } ?? "the chain rejected the cheat code")
    }

    private static func timeout(_ what: String) -> RPCError {
        .server(
            "timed out after \(orderPatience.goText) waiting for \(what): check that the chain is live. The "
                + "cheat code is still pending and takes effect when block production resumes")
    }

}
