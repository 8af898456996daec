internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

/// Votes of the council's members, cast with the keys that the launcher has: those of the network's mnemonic.
struct Ballot: Sendable {
    let network: LocalNetwork
    /// Any node that follows the chain.
    let client: RPCClient
    private let accounts: LoadAccounts

    init(_ network: LocalNetwork, through node: NodeRecord) {
        self.network = network
        client = network.client(node)
        accounts = LoadAccounts(network: network, client: client)
    }

    /// The gas that a vote may take in a council of any size.
    private static let gas: Gas = 4_000_000
    /// What a vote may cost where the base fee is lower, in peb per gas: a decision can raise it at once.
    private static let feeMax: UInt256 = 500_000_000_000
    private static let interval = Duration.milliseconds(200)
    /// Every member has had so many turns to earn its vote before nobody waits for it any more.
    private static let turnsMax = 3

    /// Lets all members vote whose keys are here, and returns once `decision` is in force.
    ///
    /// Who is paid for blocks pays for its vote with that. A member that has earned nothing yet votes as soon as it has:
    /// in most councils enough others have. Where blocks pay nothing, the development accounts do.
    ///
    /// - Parameter deadline: How long no new block and no new vote may come.
    func decide(_ decision: CouncilDecision, within deadline: Duration) async throws(TestnetError) {
        let clock = ContinuousClock()
        var patience = Patience(deadline, from: clock.now)
        var voted: Set<Address> = []
        var lastVote = Height(0)
        while try await !isDecided(decision) {
            let (voters, height) = (try await vote(for: decision, except: voted), try await head())
            if !voters.isEmpty || lastVote == 0 { lastVote = height }
            voted.formUnion(voters)
            let last = lastVote + Height(try await members().count * Self.turnsMax)
            guard !patience.isOver("\(min(height, last)) \(voted.count)", at: clock.now) else {
                throw .operation(
                    decision.complaint,
                    reason: "no new block or vote within \(deadline.text); see \(network.command("status"))")
            }
            guard !Task.isCancelled else { throw .waitGivenUp }
            await pause(Self.interval)
        }
    }

    func head() async throws(TestnetError) -> Height {
        let height = try await accounts.results([RPCRequest("eth_blockNumber")])[0].text
        return height.flatMap { try? UInt256(hex: $0) }?.asUInt64 ?? 0
    }

    private func isDecided(_ decision: CouncilDecision) async throws(TestnetError) -> Bool {
        switch decision {
        case .add(let key, _): return try await members().contains(key.address)
        case .remove(let node): return try await !members().contains(node)
        case .set(let parameter, let values, let height):
            let question = ParameterCall.question(parameter, at: height == 0 ? .max : height)
            let answer = try await accounts.results([question.asked(at: "latest")])[0]
            return answer.text.flatMap { try? Bytes(hex: $0) }.flatMap(ParameterCall.values(in:)) == values
        }
    }

    /// The nodes that seal the next block, or may be drawn to do so.
    func members() async throws(TestnetError) -> [Address] {
        let answer = try await accounts.results([RPCRequest("council_members")])[0]
        return (answer["members"]?.items ?? []).compactMap { $0["address"]?.address }
    }

    /// Sends the votes of those who can pay for them.
    private func vote(
        for decision: CouncilDecision, except voted: Set<Address>
    ) async throws(TestnetError) -> [Address] {
        let known = try keys()
        let voters = Set(try await seats().map(\.voter)).subtracting(voted).sorted()
        let keys = voters.compactMap { known[$0] }
        guard !keys.isEmpty else { return [] }
        let fee = max(try await accounts.currentBaseFee() * 2 + LoadAccounts.tip, Self.feeMax)
        let cost = fee * UInt256(Self.gas)
        let states = try await accounts.read(keys)
        var able = states.filter { $0.balance >= cost }
        let poor = states.filter { $0.balance < cost }
        if !poor.isEmpty, try isUnpaid() { try await accounts.fund(poor.map { ($0.key.address, cost) }) }
        let data = decision.vote(agrees: true)
        let objections = try await objections(to: data, by: able.map(\.key.address))
        if let objection = objections.values.first, objections.count == able.count, try await !isDecided(decision) {
            throw .operation(decision.complaint, reason: objection)
        }
        able.removeAll { objections[$0.key.address] != nil }
        let calls = able.map { voter in
            let content = Transaction.Content(
                chainID: network.record.chainID, nonce: voter.nonce, maxPriorityFeePerGas: LoadAccounts.tip,
                maxFeePerGas: fee, gasLimit: Self.gas, to: SystemAddress.council, data: data)
            return RPCRequest(
                "eth_sendRawTransaction", .string(Transaction.signed(content, by: voter.key).envelope.hex))
        }
        _ = try await accounts.results(calls)
        return able.map(\.key.address)
    }

    /// Why the contract would not take a vote, by voter: it says so before anybody pays for it.
    private func objections(to vote: Bytes, by voters: [Address]) async throws(TestnetError) -> [Address: String] {
        let calls = voters.map { voter in
            RPCRequest(
                "eth_call",
                ["from": .string(voter.hex), "to": .string(SystemAddress.council.hex), "data": .string(vote.hex)],
                "latest")
        }
        do throws(RPCClientError) {
            var objections: [Address: String] = [:]
            for (voter, answer) in zip(voters, try await client.batch(calls)) {
                if case .failure(let refusal) = answer { objections[voter] = refusal.message }
            }
            return objections
        } catch {
            throw .unanswered(node: "\(client.endpoint)", error)
        }
    }

    private func seats() async throws(TestnetError) -> [CouncilSeat] {
        // All of one block: members may come and go meanwhile.
        let block = try await accounts.results([RPCRequest("eth_blockNumber")])[0]
        let count = try await accounts.results([CouncilSeat.countQuestion.asked(at: block)])[0]
        let total = count.text.flatMap { try? Hash32(hex: $0) }?.word3 ?? 0
        return try await accounts.results((0..<total).map { CouncilSeat.question($0).asked(at: block) }).compactMap {
            answer in
            answer.text.flatMap { try? Bytes(hex: $0) }.flatMap(CouncilSeat.init(answer:))
        }
    }

    /// By address, the accounts that may vote for members: those that the launcher pays for blocks, and development
    /// accounts, whom somebody may have named.
    private func keys() throws(TestnetError) -> [Address: AccountKey] {
        var keys: [Address: AccountKey] = [:]
        let wallet = HDWallet(mnemonic: network.record.mnemonic)
        for key in try network.rewardKeys(wallet) + accounts.payerKeys() { keys[key.address] = key }
        return keys
    }

    private func isUnpaid() throws(TestnetError) -> Bool {
        let rules = try network.genesis().rules
        return rules.blockReward.isZero || rules.rewardSplit.proposer == 0
    }
}

extension Bytes {
    /// The call that asks the council's contract this.
    fileprivate func asked(at block: JSONTree) -> RPCRequest {
        RPCRequest("eth_call", ["to": .string(SystemAddress.council.hex), "data": .string(hex)], block)
    }
}

extension CouncilDecision {
    /// What is said where it does not come about.
    fileprivate var complaint: String {
        switch self {
        case .add(let key, _): "\(key.address) did not join the council"
        case .remove(let node): "\(node) did not leave the council"
        case .set(let parameter, _, _): "the vote on \(parameter.name) did not pass"
        }
    }
}

extension LocalNetwork {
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
