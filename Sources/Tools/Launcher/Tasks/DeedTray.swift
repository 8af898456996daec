internal import Chain
internal import ChainClient
internal import Configuration
internal import Primitives

/// A transaction that a party wants in the chain.
struct CourtDeed {
    /// No two deeds about one matter are under way at once.
    enum Matter: Hashable {
        case move(UInt64)
        case task(UInt64)
    }

    /// The wording of log lines, before and after the transaction has succeeded.
    struct Action {
        /// "refute claim 7"
        let goal: String
        /// "refuted claim 7"
        let report: String

        init(_ verb: String, _ pastTense: String, _ object: String) {
            (goal, report) = ("\(verb) \(object)", "\(pastTense) \(object)")
        }
    }

    let matter: Matter
    let contract: Address
    let data: Bytes
    var value: UInt256 = 0
    let action: Action
}

/// Sends deeds without waiting for their blocks, and tells what has come of each.
final class DeedTray {
    private let party: CourtParty
    private var underWay: [(deed: CourtDeed, transaction: Transaction)] = []
    private var setbacks: [CourtDeed.Matter: (height: Height, count: Int)] = [:]
    /// The block at which it first had something to send.
    private var firstHeight: Height?
    private var hasSent = false

    /// For estimates in one go: a challenge may have come meanwhile.
    private static let sittingMax = Duration.milliseconds(500)

    /// Blocks that it waits for transactions from before its start.
    private static let leftoverBlocksMax: Height = 2

    init(for party: CourtParty) { self.party = party }

    var isEmpty: Bool { underWay.isEmpty }

    func isUnderWay(_ matter: CourtDeed.Matter) -> Bool { underWay.contains { $0.deed.matter == matter } }
    func failures(of matter: CourtDeed.Matter) -> Int { setbacks[matter]?.count ?? 0 }

    /// - Parameters:
    ///   - urgent: Go first, all of them.
    ///   - others: Fill half a block at most, since the account's next defence stands behind them.
    func send(_ urgent: [CourtDeed], then others: [CourtDeed], by end: ChainEnd, at tip: ChainTip)
        async throws(TestnetError)
    {
        let wanted = Set((urgent + others).map(\.matter))
        setbacks = setbacks.filter { wanted.contains($0.key) }
        guard !wanted.isEmpty, try await !awaitsLeftovers(end, tip) else { return }
        try await send(urgent, gasMax: .max, end, tip)
        try await send(others, gasMax: tip.gasLimit / 2, end, tip)
    }

    /// What a killed party had sent may still come, and the court would take the same move twice, with two deposits.
    private func awaitsLeftovers(_ end: ChainEnd, _ tip: ChainTip) async throws(TestnetError) -> Bool {
        let first = firstHeight ?? tip.height
        firstHeight = first
        guard !hasSent, tip.height < first + Self.leftoverBlocksMax else { return false }
        let nonces = try await nonces(end, tip)
        return nonces.sealed < nonces.pending
    }

    private func nonces(_ end: ChainEnd, _ tip: ChainTip) async throws(TestnetError) -> (
        sealed: UInt256, pending: UInt256
    ) {
        let account = JSONTree.string(party.account.hex)
        let answers = try await end.results(
            [tip.height.quantity, "pending"].map { RPCRequest("eth_getTransactionCount", account, .string($0)) })
        return (answers[0].number, answers[1].number)
    }

    private func send(_ deeds: [CourtDeed], gasMax: Gas, _ end: ChainEnd, _ tip: ChainTip) async throws(TestnetError) {
        var gas: Gas = underWay.reduce(0) { $0 + $1.transaction.gasLimit }
        var estimated: [(CourtDeed, Gas)] = []
        let limit = ContinuousClock.now + Self.sittingMax
        // All estimates first: with each transaction in its pool, the node has more to execute for the next.
        for deed in deeds where !isUnderWay(deed.matter) && setbacks[deed.matter]?.height != tip.height {
            guard gas < gasMax, ContinuousClock.now < limit else { break }
            try await attempt(deed, at: tip) { () async throws(TestnetError) in
                let needed = try await end.gasLimit(for: deed.data, to: deed.contract, value: deed.value)
                estimated.append((deed, min(needed, tip.gasLimit)))
                gas += needed
            }
        }
        for (deed, gas) in estimated {
            try await attempt(deed, at: tip) { () async throws(TestnetError) in
                let sent = try await end.submit(deed.data, to: deed.contract, value: deed.value, gasLimit: gas)
                underWay.append((deed, sent))
                hasSent = true
            }
        }
    }

    /// Lets go of what is in the chain up to `tip`, or never will be.
    ///
    /// - Returns: The deeds that have succeeded.
    func collect(from end: ChainEnd, at tip: ChainTip) async throws(TestnetError) -> [CourtDeed] {
        guard !underWay.isEmpty else { return [] }
        let nonces = try await nonces(end, tip)
        var done: [CourtDeed] = []
        for (deed, sent) in underWay {
            var waiting: Transaction?
            if UInt256(sent.nonce) < nonces.sealed {
                if try await hasSucceeded(deed, sent, end, tip) { done.append(deed) }
            } else if UInt256(sent.nonce) < nonces.pending {
                waiting = sent
                if sent.maxFeePerGas < tip.baseFee {
                    try await attempt(deed, at: tip) { () async throws(TestnetError) in
                        waiting = try await end.outbid(sent, baseFee: tip.baseFee)
                    }
                }
            } else {
                note(deed, "the node dropped the transaction from its pool", at: tip)
            }
            underWay.removeAll { $0.deed.matter == deed.matter }
            if let waiting { underWay.append((deed, waiting)) }
        }
        return done
    }

    private func hasSucceeded(
        _ deed: CourtDeed, _ sent: Transaction, _ end: ChainEnd, _ tip: ChainTip
    ) async throws(TestnetError) -> Bool {
        let receipt = try await end.results([RPCRequest("eth_getTransactionReceipt", .string(sent.hash.hex))])[0]
        guard receipt["status"]?.unsigned == 1, let block = receipt["blockNumber"]?.unsigned,
            let gas = receipt["gasUsed"]?.unsigned
        else {
            let failure = "transaction \(sent.hash) reverted, possibly because another account acted first"
            note(deed, receipt.isNull ? ChainEnd.replaced : failure, at: tip)
            return false
        }
        party.tell("\(deed.action.report) (block \(block), \(gas.grouped) gas)")
        return true
    }

    /// A deed that is refused holds up no other.
    private func attempt(
        _ deed: CourtDeed, at tip: ChainTip, _ work: () async throws(TestnetError) -> Void
    ) async throws(TestnetError) {
        do throws(TestnetError) { try await work() } catch {
            guard !error.isSilence else { throw error }
            note(deed, error.description, at: tip)
        }
    }

    /// It is tried again with each block for as long as it is wanted, and told ever more seldom.
    private func note(_ deed: CourtDeed, _ reason: String, at tip: ChainTip) {
        let count = failures(of: deed.matter) + 1
        setbacks[deed.matter] = (tip.height, count)
        if count.nonzeroBitCount == 1 { party.complain("could not \(deed.action.goal): \(reason)") }
    }
}
