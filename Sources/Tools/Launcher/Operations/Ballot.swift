internal import ABI
internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Governance
internal import JSON
internal import Plans
internal import Primitives

/// Casts the votes of the validators whose keys the launcher has: those of the network's mnemonic.
struct Ballot: Sendable {
    let network: any NetworkView
    let chain: ChainClient

    /// - Parameter node: A node that has the whole chain.
    init(_ network: any NetworkView, through node: NodeRecord) {
        (self.network, chain) = (network, network.chainClient(preferring: node))
    }

    static let timeout: Duration = .seconds(60)
    /// The gas that a vote may take in a council of any size.
    private static let gas: Gas = 4_000_000
    /// A decision can raise the base fee at once. Votes that are still pending then must not stay in the pool, because
    /// nobody reprices them after the command has ended.
    private static let feeCapMin: UInt256 = 500_000_000_000
    private static let fees = FeePolicy.withCap(atLeast: feeCapMin)
    /// Every member has had so many turns to earn its vote before nobody waits for it any more.
    private static let turnsMax = 3

    /// Votes for `decision` with every key that is here, and returns once it is in force.
    ///
    /// A validator pays for its vote from its block rewards, and votes as soon as it has earned enough. If blocks pay no
    /// reward, the development accounts pay. If there are no empty blocks to earn from, or the base fee is too high
    /// for that, its account is funded.
    ///
    /// - Parameter deadline: How long no new block and no new vote may come.
    func decide(_ decision: CouncilDecision, within deadline: Duration = Self.timeout) async throws(TestnetError) {
        let keys = try keys()
        // The receipt of one member's vote does not show whether the decision was made.
        Submissions.label(decision.subject, advice: decision.advice(status: network.command("status")))
        var (patience, notice) = (Patience(deadline, from: .now), WaitNotice(chain))
        var voters: [TransactionSender] = []
        var lastVote = Height(0)
        while case let state = try await state(for: decision), !state.isInForce(decision) {
            var new: [TransactionSender] = []
            do throws(TestnetError) {
                try await follow(&voters)
                let voted = Set(voters.map(\.account))
                new = try await vote(for: decision, in: state, by: keys.filter { !voted.contains($0.key) })
            } catch {
                // The decision itself can make the remaining votes fail, for example by raising the base fee.
                guard try await self.state(for: decision).isInForce(decision) else { throw error }
                break
            }
            let height = try await head()
            if !new.isEmpty || lastVote == 0 { lastVote = height }
            voters += new
            notice.senders = voters.isEmpty ? keys.keys.sorted() : voters.map(\.account)
            let last = lastVote + Height(state.voters.count * Self.turnsMax)
            guard !patience.isOver("\(min(height, last)) \(voters.count)", at: .now) else {
                let cause: String = notice.obstacle.map { ": \($0.message)" } ?? "; see `firetower status`"
                throw .operation(
                    decision.complaint,
                    reason: Invocation.pastable(
                        "no new block or vote within \(deadline.text)\(cause)", in: network.location))
            }
            guard !Task.isCancelled else { throw .waitGivenUp }
            await notice.waitForChange()
        }
    }

    func head() async throws(TestnetError) -> Height {
        try await onChain { () throws(ChainError) in try await chain.height() }
    }

    /// The validators of the next block.
    func members() async throws(TestnetError) -> [Address] {
        try await onChain { () throws(ChainError) in try await chain.council(sealing: .pending).members.map(\.address) }
    }

    func partners() async throws(TestnetError) -> (services: [Address], payees: [Address]) {
        try await onChain { () throws(ChainError) in
            try await chain.read(CouncilABI.partners, (), of: SystemAddress.council)
        }
    }

    private func state(for decision: CouncilDecision) async throws(TestnetError) -> CouncilState {
        var state: CouncilState = try await onChain { () throws(ChainError) in
            var state: CouncilState = .init(try await chain.council(sealing: .pending))
            if let input = CouncilState.parameterInput(for: decision) {
                state.values = try await chain.read(CouncilABI.parameter, input, of: SystemAddress.council)
            }
            return state
        }
        if case .partner = decision { state.partners = try await partners() }
        return state
    }

    /// Keeps the pending votes in the pool. A voter whose vote no block can include is removed, and so votes again.
    private func follow(_ voters: inout [TransactionSender]) async throws(TestnetError) {
        var kept: [TransactionSender] = []
        for var voter in voters {
            let results = try await onChain { () throws(ChainError) in try await voter.update(on: chain) }
            if results.allSatisfy({ if case .included = $0.result { true } else { false } }) { kept.append(voter) }
        }
        voters = kept
    }

    /// Sends the votes of those among `keys` that vote for a validator and can pay for it.
    private func vote(
        for decision: CouncilDecision, in state: CouncilState, by keys: [Address: AccountKey]
    ) async throws(TestnetError) -> [TransactionSender] {
        let registered = try await registeredVoters()
        let keys = Set(registered.filter { state.voters.contains($0.node) }.map(\.account)).sorted().compactMap {
            keys[$0]
        }
        guard !keys.isEmpty else { return [] }
        let (level, balances) = try await onChain { () throws(ChainError) in
            (try await chain.fees(), try await chain.balances(of: keys.map(\.address)))
        }
        // KLAY for a voter that lives on another shard would never reach this one.
        let fees: FeePolicy = try network.isShard() ? .minimal : Self.fees
        let cap: UInt256 = fees.offer(at: level, balance: .max).cap
        let cost: UInt256 = cap * UInt256(Self.gas)
        let able = zip(keys, balances).filter { $1 >= cost }.map(\.0)
        let poor = zip(keys, balances).filter { $1 < cost }.map(\.0)
        if cap > Self.feeCapMin {
            if able.isEmpty { try await fund(poor, with: cost, for: decision, atBaseFee: level.baseFee) }
        } else if !poor.isEmpty, try isUnpaid() {
            try await Submissions.preparing { () throws(TestnetError) in
                try await Faucet(network, on: chain).pay(poor.map { ($0.address, cost) })
            }
        } else if able.isEmpty, try await network.waitsForTransactions() {
            try await Submissions.preparing { () throws(TestnetError) in
                for key in poor { _ = try await network.fund(key.address, with: cost) }
            }
        }

        let call = ContractCall(to: SystemAddress.council, data: decision.vote(agrees: true))
        var (accepted, objection): ([AccountKey], String?) = ([], nil)
        for key in able {
            if let reason = try await self.objection(to: call, by: key.address) {
                objection = reason
            } else {
                accepted.append(key)
            }
        }
        // After a recovery, the contract lists the removed validators until the next block.
        if let objection, accepted.isEmpty, try await !self.state(for: decision).isInForce(decision) {
            guard try await members().count != registered.count else {
                throw .operation(decision.complaint, reason: objection)
            }
            if try await network.waitsForTransactions(), let failure = await chain.requestBlock() {
                throw .operation(decision.complaint, reason: failure.description)
            }
        }
        return try await onChain { () throws(ChainError) in try await submit(call, by: accepted, fees: fees) }
    }

    /// For votes that cost more than block rewards may pay in time.
    private func fund(
        _ voters: [AccountKey], with cost: UInt256, for decision: CouncilDecision, atBaseFee baseFee: UInt256
    ) async throws(TestnetError) {
        for voter in voters {
            do throws(TestnetError) {
                _ = try await Submissions.preparing { () throws(TestnetError) in
                    try await network.fund(voter.address, with: cost)
                }
            } catch {
                guard !Task.isCancelled else { throw error }
                throw .operation(
                    decision.complaint,
                    reason: "at a base fee of \(baseFee) peb, the voter \(voter.address) needs \(cost.formattedKLAY), "
                        + "and could not be funded: \(error)")
            }
        }
    }

    private func submit(_ vote: ContractCall, by keys: [AccountKey], fees: FeePolicy) async throws(ChainError)
        -> [TransactionSender]
    {
        var voters: [TransactionSender] = []
        for key in keys {
            var voter: TransactionSender = .init(key: key, fees: fees)
            do throws(ChainError) { try await voter.submit(vote, gasLimit: Self.gas, on: chain) } catch {
                // The balance suffices, but a vote that an earlier command left in the pool has reserved it.
                guard error.rejection == .insufficientFunds,
                    try await chain.nonce(of: key.address, at: .pending) > chain.nonce(of: key.address, at: .latest)
                else { throw error }
                continue
            }
            voters.append(voter)
        }
        return voters
    }

    /// Why the contract would reject a vote. Asking first costs no gas.
    private func objection(to vote: ContractCall, by voter: Address) async throws(TestnetError) -> String? {
        do throws(ChainError) {
            try await chain.tryOut(vote, from: voter)
            return nil
        } catch {
            guard case .rejected(let rejection) = error else { throw TestnetError(error) }
            return rejection.message
        }
    }

    /// The account that votes for each validator.
    private func registeredVoters() async throws(TestnetError) -> [(node: Address, account: Address)] {
        try await onChain { () throws(ChainError) in
            // All from one block, because the council may change in between.
            let (council, block) = (SystemAddress.council, BlockID.height(try await chain.height()))
            let count = try await chain.read(CouncilABI.count, (), of: council, at: block)
            return try await chain.read(CouncilABI.member, each: Array(0..<count), of: council, at: block).map {
                ($0.0, $0.2)
            }
        }
    }

    /// By address, the accounts that may vote for members: those that the launcher pays for blocks, and development
    /// accounts, whom somebody may have named.
    private func keys() throws(TestnetError) -> [Address: AccountKey] {
        var keys: [Address: AccountKey] = [:]
        let wallet = HDWallet(network.record.mnemonic)
        for key in try network.rewardKeys(wallet) + network.developmentKeys() { keys[key.address] = key }
        guard !keys.isEmpty else {
            throw .operation(
                "cannot sign the votes", reason: "set \(RemoteNetwork.mnemonicVariable) to the network's mnemonic")
        }
        return keys
    }

    private func isUnpaid() throws(TestnetError) -> Bool {
        let rules = try network.rules()
        return rules.blockReward.isZero || rules.rewardSplit.proposer == 0
    }
}

extension CouncilDecision {
    fileprivate var subject: String {
        switch self {
        case .add(let key, _): key.address.checksummed
        case .remove(let node): node.checksummed
        case .set(let parameter, _, _): parameter.name
        case .partner(let change): change.service.checksummed
        }
    }

    /// How to learn whether it is in force.
    fileprivate func advice(status: String) -> String {
        switch self {
        case .add, .remove: "See in \(status) whether \(subject) is in the council."
        case .set, .partner: "Repeat the command to learn it: a decision that is in force is not made again."
        }
    }

    /// What is said where it does not come about.
    fileprivate var complaint: String {
        switch self {
        case .add(let key, _): "\(key.address) did not join the council"
        case .remove(let node): "\(node) did not leave the council"
        case .set(let parameter, _, _): "the vote on \(parameter.name) did not pass"
        case .partner(let change): "the vote on \(change.kind.rawValue) did not pass"
        }
    }
}

extension NetworkView {
    /// The accounts that are paid for blocks, as far as the launcher chose them.
    fileprivate func rewardKeys(_ wallet: HDWallet) throws(TestnetError) -> [AccountKey] {
        var missing = Set(record.nodes.compactMap(\.rewardAddress))
        var keys: [AccountKey] = []
        var index = Provision.rewardAccountsFrom
        while !missing.isEmpty, index < Provision.pocFundAccount {
            let key = try Provision.account(index, of: wallet)
            if missing.remove(key.address) != nil { keys.append(key) }
            index += 1
        }
        return keys
    }
}
