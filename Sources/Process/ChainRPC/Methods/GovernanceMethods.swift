import Calls
import Chain
import Crypto
import EVM
import EthRPC
import Governance
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// istanbul_propose and governance_vote with their kin: what Klaytn's operators vote with.
///
/// Votes here are transactions to the council's contract by each member's voter, so they need no proposer's turn. These
/// methods send them for the member that this node is, where the node has the key.
func governanceMethods(_ context: RPCContext) -> [RPCMethod] {
    let turn: SendingTurn = .init()
    return motionMethods(context) + [
        RPCMethod(
            AccountMethod.istanbul_propose,
            "Votes to add a validator to the council or to remove one. The first vote for a new validator must give "
                + "its reward address.",
            [.required("node", .address), .required("joins", .flag), .optional("rewardAddress", .address)],
            result: "null",
            .asking { arguments, writer throws(RPCError) in
                let node = try arguments.address(0)
                let reward = try arguments.readOptional(2, addressArgument)
                let joins = try arguments.flag(1) ?? true
                _ = try await context.voting(in: turn) { pending throws(RPCError) in
                    try await context.vote(
                        for: try await pending.decision(on: node, joins: joins, paying: reward), after: pending)
                }
                writer.null()
            }),
        RPCMethod(
            AccountMethod.istanbul_discard, "Withdraws this validator's vote to add or remove a node.",
            [.required("node", .address)], result: "null",
            .asking { arguments, writer throws(RPCError) in
                let node = try arguments.address(0)
                try await context.voting(in: turn) { pending throws(RPCError) in
                    try await context.withdrawVotes(on: .node(node), after: pending)
                }
                writer.null()
            }),
        RPCMethod(
            AccountMethod.governance_vote,
            "Votes to change a chain parameter, the council's membership or the service partners, in place of this "
                + "validator's earlier vote on that subject. Returns the transaction hash.",
            [.required("name", .text), .required("value", .parameterValue), .optional("height", .quantity)],
            result: "transaction hash",
            .asking { arguments, writer throws(RPCError) in
                let name = try arguments.read(0, textArgument)
                let value = try arguments.read(1, parameterArgument)
                let height = try arguments.readOptional(2, quantityArgument) ?? 0
                let sent: Hash32 = try await context.voting(in: turn) { pending throws(RPCError) in
                    try await context.vote(
                        for: try await pending.decision(named: name, value, from: height), after: pending)
                }
                writer.hex(sent)
            }),
    ]
}

/// What is voted on, and what holds.
private func motionMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            NetworkMethod.istanbul_candidates,
            "Returns this validator's open membership votes by node: true to add, false to remove.",
            result: "object of booleans",
            .reading { _, writer throws(RPCError) in
                let seats = try context.ownMotions().compactMap(\.decision.seat)
                writer.value(.object(JSONObject(seats.map { JSONObject.Member($0.node.hex, .bool($0.joins)) })))
            }),
        RPCMethod(
            NetworkMethod.governance_votes, "Returns all open proposals and the validators that voted for each.",
            [.optional("block", .block)], result: "array of objects",
            .reading { arguments, writer throws(RPCError) in
                writer.motions(try context.motions(at: context.stateHeight(arguments.block(0))))
            }),
        RPCMethod(
            NetworkMethod.governance_myVotes, "Returns the open proposals that this validator has voted for.",
            result: "array of objects",
            .reading { _, writer throws(RPCError) in writer.motions(try context.ownMotions()) }),
    ]
        + ["governance", "klay", "kaia"].map { family in
            RPCMethod(
                KaiaMethod.klay_getParams.inNamespace(family),
                "Returns the chain parameters at a block. Defaults to the latest block.",
                [.optional("block", .block)], result: "object",
                .reading { arguments, writer throws(RPCError) in
                    let height = try context.height(of: arguments.blockOrHash(0)) ?? context.chain.headHeight
                    writer.value(try context.klaytnParameters(at: height))
                })
        }
}

// MARK: Votes

extension RPCContext {
    private func requireMotions() throws(RPCError) {
        guard case .own(let chain) = profile.rules, chain.rules.hasParameterVotes else {
            throw .server("this chain was created with older rules that do not support this vote")
        }
    }

    /// What the council's contract answers, by default at the head.
    fileprivate func askCouncil(_ question: Bytes, at height: Height? = nil) throws(RPCError) -> Bytes {
        try ask(SystemAddress.council, question, at: height ?? chain.headHeight)
    }

    private func count(_ question: Bytes, at height: Height? = nil) throws(RPCError) -> UInt64 {
        (try? Hash32(checking: try askCouncil(question, at: height)))?.word3 ?? 0
    }

    fileprivate func motions(at height: Height? = nil) throws(RPCError) -> [OpenMotion] {
        try requireMotions()
        var motions: [OpenMotion] = []
        for position in 0..<(try count(OpenMotion.countQuestion, at: height)) {
            if let motion = OpenMotion(answer: try askCouncil(OpenMotion.question(position), at: height)) {
                motions.append(motion)
            }
        }
        return motions
    }

    /// Those to which the member agrees that this node is.
    fileprivate func ownMotions() throws(RPCError) -> [OpenMotion] {
        try motions().filter { motion in identity.map { motion.agreeing.contains($0.address) } ?? false }
    }

    private func seats() throws(RPCError) -> [CouncilSeat] {
        var seats: [CouncilSeat] = []
        for position in 0..<(try count(CouncilSeat.countQuestion)) {
            if let seat = CouncilSeat(answer: try askCouncil(CouncilSeat.question(position))) { seats.append(seat) }
        }
        return seats
    }

    /// Enough for a vote in a council of any size.
    private static var voteGas: Gas { 4_000_000 }

    /// Runs `work` on the pending block, once that has all of this validator's earlier votes.
    fileprivate func voting<Value>(in turn: SendingTurn, _ work: (RPCContext) async throws(RPCError) -> Value)
        async throws(RPCError) -> Value
    {
        let voter: Address = try voterKey().address
        await turn.take()
        let outcome: Result<Value, RPCError>
        do throws(RPCError) {
            let (next, pending): (UInt64, RPCContext) = (try await nextNonce(of: voter), try await at(.pending))
            guard try pending.account(voter, at: pending.chain.headHeight)?.nonce ?? 0 >= next else {
                throw .server(
                    "the voting account \(voter) has transactions that the next block lacks: vote when they are sealed")
            }
            outcome = .success(try await work(pending))
        } catch {
            outcome = .failure(error)
        }
        await turn.leave()
        if case .failure(let error) = outcome, case .insufficientFunds = error.toolCause {
            throw .server("\(error.message): send KLAY to this validator's voting account \(voter)")
        }
        return try outcome.get()
    }

    /// Sends this validator's vote. As in Klaytn, it replaces the earlier one on its subject.
    fileprivate func vote(for decision: CouncilDecision, after pending: RPCContext) async throws(RPCError) -> Hash32 {
        let request: CallRequest = try pending.checkedVote(for: decision, agrees: true)
        try await withdrawVotes(on: decision.subject, except: decision, after: pending)
        return try await send(request, by: voterKey())
    }

    fileprivate func withdrawVotes(
        on subject: VoteSubject, except kept: CouncilDecision? = nil, after pending: RPCContext
    )
        async throws(RPCError)
    {
        for decision in try pending.ownMotions().map(\.decision) where decision.subject == subject && decision != kept {
            let request: CallRequest
            do { request = try pending.checkedVote(for: decision, agrees: false) } catch {
                // The contract takes no votes on an outdated proposal, such as one to add a member, so that cannot pass.
                guard kept != nil, error.code == RPCError.revertedCode else { throw error }
                continue
            }
            _ = try await send(request, by: voterKey())
        }
    }

    /// Throws what the contract would revert with.
    private func checkedVote(for decision: CouncilDecision, agrees: Bool) throws(RPCError) -> CallRequest {
        // The gas of a vote depends on those that come before it.
        let request: CallRequest = .init(
            from: try voterKey().address, to: SystemAddress.council, data: decision.vote(agrees: agrees),
            gas: Self.voteGas)
        let trial: CallRun = try run(request, at: chain.headHeight)
        _ = try answering(limits) { () throws(CallError) in try trial.answer(gas: limits.callGasMax) }
        return request
    }

    private func voterKey() throws(RPCError) -> AccountKey {
        guard let node = identity?.address else { throw .server("this node is not a validator") }
        guard let voter = try seats().first(where: { $0.node == node })?.voter else {
            throw .server("this node is not a validator")
        }
        guard let key = accounts.voterKey(of: voter) else {
            throw .server(
                "this node does not have the private key of its voting account \(voter): send the vote from that "
                    + "account to the council contract at \(SystemAddress.council)")
        }
        return key
    }

    /// What a vote about a node means: of one that comes its key and who is paid for it.
    fileprivate func decision(
        on node: Address, joins: Bool, paying reward: Address?
    ) async throws(RPCError) -> CouncilDecision {
        guard joins else { return .remove(node) }
        for case .add(let key, let known) in try motions().map(\.decision)
        where key.address == node && known == reward ?? known { return .add(key, rewardAddress: known) }
        guard let peer = await self.node.peers().first(where: { $0.node == node }), let key = peer.publicKey else {
            throw .server("unknown node \(node): it is not connected to this node and has not been proposed yet")
        }
        guard let reward else {
            throw .server(
                try seats().contains { $0.node == node }
                    ? "\(node) is already a validator"
                    : "\(node) has not been proposed yet: pass its reward address as the third parameter of "
                        + "istanbul_propose")
        }
        return .add(key, rewardAddress: reward)
    }

    fileprivate func decision(
        named name: String, _ value: String, from height: Height
    ) async throws(RPCError) -> CouncilDecision {
        let (adds, removes) = ("governance.addvalidator", "governance.removevalidator")
        if [adds, removes].contains(name.lowercased()) {
            guard let node = try? Address(hex: value) else { throw .server("expected an address, found \(value)") }
            return try await decision(on: node, joins: name.lowercased() == adds, paying: nil)
        }
        if let kind = PartnerChange.Kind(name: name) {
            if case .own(let chain) = profile.rules, let reason = PartnerChange.obstacle(under: chain.rules) {
                throw .server(reason)
            }
            guard let change = PartnerChange(kind, value: value) else {
                throw .server("invalid value \(value) for \(kind.rawValue) (\(kind.meaning))")
            }
            guard height == 0 else { throw .server("\(kind.rawValue) takes no height, because it applies at once") }
            return .partner(change)
        }
        guard let parameter = ChainParameter(name: name) else {
            let names =
                (ChainParameter.allCases.map(\.name) + [adds, removes] + PartnerChange.Kind.allCases.map(\.rawValue))
                .joined(separator: ", ")
            throw .server("unknown parameter \(name): expected one of \(names)")
        }
        guard let values = parameter.values(named: value) else {
            throw .server("invalid value \(value) for \(parameter.name) (\(parameter.meaning))")
        }
        return .set(parameter, values, from: height)
    }
}

/// "0x0f", 15, "15" or "34/54/12", as text.
private func parameterArgument(_ value: JSONValue) throws(JSONMismatch) -> String {
    if case .number(let digits) = value { return digits }
    guard let text = value.string else { throw JSONMismatch("expected a string or a number, found \(value.kind)") }
    // An address stays what it is.
    guard text.hasPrefix("0x"), text.count < 42, let number = try? UInt256(hex: text) else { return text }
    return number.description
}

/// What a validator has one vote on.
private enum VoteSubject: Equatable {
    case node(Address), parameter(ChainParameter, from: Height), partner(Address)
}

extension CouncilDecision {
    fileprivate var subject: VoteSubject {
        switch self {
        case .add(let key, _): .node(key.address)
        case .remove(let node): .node(node)
        case .set(let parameter, _, let height): .parameter(parameter, from: height)
        case .partner(let change): .partner(change.service)
        }
    }

    /// The node that comes or goes; nil where it is about something else.
    fileprivate var seat: (node: Address, joins: Bool)? {
        switch self {
        case .add(let key, _): (key.address, true)
        case .remove(let node): (node, false)
        case .set, .partner: nil
        }
    }
}

// MARK: What holds

extension RPCContext {
    /// By Klaytn's names, as far as they mean something here, and ours.
    func parameters(at height: Height) throws(RPCError) -> [JSONObject.Member] {
        guard case .own(let chain) = profile.rules else { throw .server("this chain has no council") }
        let rules = chain.rules
        var values: [ChainParameter: JSONValue] = [
            .gasLimit: .number("\(chain.genesis.gasLimit)"), .committeeSize: .number("\(rules.committeeSizeMax)"),
            .blockReward: .string("\(rules.blockReward)"),
            .rewardSplit: .string("\(rules.rewardSplit.proposer)/\(rules.rewardSplit.poc)/\(rules.rewardSplit.kir)"),
            .baseFeeMin: .number(rules.hasFixedBaseFee ? "\(chain.genesis.baseFeePerGas)" : "0"),
            .baseFeeMax: rules.hasFixedBaseFee ? .number("\(chain.genesis.baseFeePerGas)") : .null,
        ]
        for (parameter, text) in rules.economy?.parameters ?? [:] { values[parameter] = .string(text) }
        for parameter in ChainParameter.all(under: rules) {
            let answer = try askCouncil(ParameterCall.question(parameter, at: height))
            guard let found = ParameterCall.values(in: answer), !found.isEmpty else { continue }
            let text = found.map(\.description).joined(separator: "/")
            values[parameter] = parameter.isText ? .string(text) : .number(text)
        }
        let fixed: [(String, JSONValue)] = [
            ("governance.governancemode", .string("ballot")), ("istanbul.policy", .integer(0)),
            ("kip71.basefeedenominator", .number("\(rules.baseFeeChangeDenominator)")),
            ("reward.deferredtxfee", .bool(true)), ("reward.useginicoeff", .bool(false)),
        ]
        return (fixed + values.map { ($0.name, $1) }).sorted { $0.0 < $1.0 }.map { JSONObject.Member($0, $1) }
    }
}

extension ChainParameter {
    /// Whether Klaytn writes it as a text: what JSON's numbers cannot hold, and shares.
    fileprivate var isText: Bool {
        switch self {
        case .gasLimit, .baseFeeMin, .baseFeeMax, .committeeSize: false
        default: true
        }
    }
}

extension EconomyRules {
    /// What the genesis says of them.
    fileprivate var parameters: [ChainParameter: String] {
        var values: [ChainParameter: String] = [
            .minimumStake: "\(minimumStake)", .rangerBond: "\(rangerBond)", .findSplit: findSplit.description,
            .contributionSplit: contributionSplit.description,
        ]
        // Without it other rules hold for fees than with any value.
        if let part = proposerPart { values[.proposerPart] = "\(part)/\(100 - part)" }
        return values
    }
}

extension JSONWriter {
    fileprivate mutating func motions(_ motions: [OpenMotion]) {
        array(motions) { writer, motion in
            writer.object { writer in
                let (name, value, height) = motion.decision.inKlaytnsTerms
                writer.name("Key")
                writer.string(name)
                writer.name("Value")
                writer.value(ChainParameter(name: name)?.isText == false ? .number(value) : .string(value))
                if let height {
                    writer.name("height")
                    writer.quantity(height)
                }
                if case .add(_, let reward) = motion.decision {
                    writer.name("rewardAddress")
                    writer.hex(reward)
                }
                // A vote is listed only once it is in a block.
                writer.name("Casted")
                writer.bool(true)
                writer.name("agreeing")
                writer.addresses(motion.agreeing)
            }
        }
    }
}

extension CouncilDecision {
    /// As governance_vote takes it.
    fileprivate var inKlaytnsTerms: (name: String, value: String, height: Height?) {
        switch self {
        case .add(let key, _): ("governance.addvalidator", key.address.hex, nil)
        case .remove(let node): ("governance.removevalidator", node.hex, nil)
        case .partner(let change): (change.kind.rawValue, change.values.joined(separator: "/"), nil)
        case .set(let parameter, let values, let height):
            (parameter.name, values.map(\.description).joined(separator: "/"), height)
        }
    }
}
