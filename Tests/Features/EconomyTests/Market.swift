import ABI
import Chain
import ContractCases
import Crypto
import EVM
import FaultProofs
import NativeCalls
import Primitives
import Testing
import Validation

@testable import EconomyContracts
@testable import Governance
@testable import SystemContracts

/// The economy of a chain without its blocks: calls of its contracts one after another, and what the chain does at the
/// end of each block.
final class Market {
    let genesis: Genesis
    /// Of the members, in the order of the council.
    let keys: [NodeKey]
    private let natives: NativeContracts
    private var journal: Journal<PlainState>
    private(set) var height: Height = 1
    /// Seconds since 1970.
    var time: UInt64 = 1_700_000_000
    /// What transactions of this block have destroyed.
    private var destroyed: UInt256 = 0
    /// All that there is, by adding up what every call has changed.
    private(set) var sum: UInt256

    var economy: EconomyRules { genesis.rules.economy ?? EconomyRules() }
    var council: Council { genesis.council }

    init(
        members: Int = 4, accounts: [Address], balance: UInt256, features: [FeatureEntry] = [],
        changing change: (inout EconomyRules) -> Void = { _ in }
    ) throws {
        keys = (0..<members).map { _ in NodeKey() }.sorted { $0.publicKey.address < $1.publicKey.address }
        let seats = keys.enumerated().map { index, key in
            CouncilMember(
                publicKey: key.publicKey, rewardAddress: Address(Bytes(repeating: UInt8(index + 1), count: 20)))
        }
        var economy = EconomyRules()
        (economy.epochLength, economy.withdrawalDelay) = (20, 30)
        change(&economy)
        var rules = ChainRules(
            chainID: 1, pocFund: SystemAddress.contributions, kirFund: Address(Bytes(repeating: 0xee, count: 20)),
            hasCouncilVotes: true, hasParameterVotes: true, economy: economy)
        rules.features = features
        let known = accounts.map { GenesisAccount(address: $0, balance: balance) }
        genesis = try Genesis(rules: rules, council: try Council(seats), timestampMilliseconds: 0, accounts: known)
        natives = genesis.spec.natives
        var state = PlainState()
        sum = 0
        for account in genesis.accounts {
            state.put(account.address, balance: account.balance, code: account.code)
            for entry in account.storage { state.words[account.address, default: [:]][entry.slot] = entry.value }
            sum += account.balance
        }
        journal = Journal(state)
    }

    private func run(_ message: CallMessage) throws -> Ending {
        let machine = Machine()
        var block = BlockEnvironment.sample
        (block.number, block.timestamp) = (height, time)
        let environment = Environment(block: block, origin: message.caller, natives: natives)
        let outcome = try journal.run(message, in: environment, on: machine)
        return Ending(status: outcome.status, gasUsed: message.gas - outcome.gasLeft, output: machine.output)
    }

    /// By how much all accounts together have more than before.
    private func close() -> UInt256 {
        let growth = journal.closeTransaction().accounts.reduce(UInt256.zero) {
            $0 &+ ($1.after?.balance ?? 0) &- ($1.before?.balance ?? 0)
        }
        sum = sum &+ growth
        return growth
    }

    /// A transaction whose gas costs nothing.
    @discardableResult
    func send(
        _ signature: String, _ values: [ABIValue] = [], to contract: Address, from sender: Address, value: UInt256 = 0
    ) throws -> Ending {
        let ending = try run(
            CallMessage(
                caller: sender, target: .call(contract), value: value, input: Notebook.data(signature, values),
                gas: 16_000_000))
        destroyed = destroyed &- close()
        return ending
    }

    func ask(_ signature: String, _ values: [ABIValue] = [], of contract: Address) throws -> Ending {
        try journal.call(contract, Notebook.data(signature, values), isStatic: true, natives: natives, height: height)
    }

    /// The first number that a view answers.
    func number(_ signature: String, _ values: [ABIValue] = [], of contract: Address) throws -> UInt256 {
        UInt256(try Hash32(checking: Bytes(try ask(signature, values, of: contract).output.prefix(32))))
    }

    func balance(of account: Address) throws -> UInt256 { try journal.peek(account)?.balance ?? 0 }

    /// Ends the block and begins the next.
    ///
    /// - Returns: The next council, where it is another.
    @discardableResult
    func endBlock(by proposer: Address? = nil, seconds: UInt64 = 1) throws -> Council? {
        let proposer = proposer ?? council.members[Int(height) % council.members.count].rewardAddress
        let calls =
            [Rewards.settlement(for: proposer, destroyed: destroyed)]
            + (economy.ends(with: height) ? Contributions.payday : [])
        for message in calls {
            let ending = try run(message)
            #expect(ending.status == .success, "\(RevertReason(ending.output))")
            _ = close()
        }
        let succession = CouncilVotes.succession(under: genesis.rules)
        let next = succession.outcome(try run(succession.question).output).council
        try journal.setStorage(
            SystemAddress.history, Predeploys.historySlot(of: height), to: UInt256(keccak256([UInt8(height & 0xff)])))
        _ = close()
        (destroyed, height, time) = (0, height + 1, time + seconds)
        return next
    }

    /// A proof that a member has signed two commits for one height.
    func doubleCommit(by member: Int, at height: Height) throws -> FaultProof {
        let votes = [1, 2].map { seed in
            SignedVote(
                .commit(height: height, round: 0, block: keccak256([seed])), by: keys[member], chain: genesis.identity)
        }
        return try #require(proveContradiction(votes[0], votes[1]))
    }

    /// A proof that the first three members have sealed two blocks at one height.
    func fork(at height: Height) throws -> FaultProof {
        let sealed = [1, 2].map { (seed: UInt8) in
            var header = genesis.block().header
            (header.number, header.stateRoot) = (height, keccak256([seed]))
            let vote = Vote.commit(height: height, round: 0, block: header.hash)
            let commits = keys.prefix(3).map { SignedVote(vote, by: $0, chain: genesis.identity) }
            return CertifiedHeader(
                header: header,
                certificate: CommitCertificate(height: height, round: 0, block: header.hash, commits: commits))
        }
        return try #require(proveFork(sealed[0], sealed[1], votes: []))
    }

    func commit(to proof: Bytes, by ranger: Address) throws -> Ending {
        let hash = RangerCommitment.hash(of: keccak256(proof), by: ranger)
        return try send("commit(bytes32)", [hash.abiValue], to: SystemAddress.rangers, from: ranger)
    }

    func claim(_ proof: Bytes, by ranger: Address) throws -> Ending {
        try send(
            "claim(bytes,bytes)", [.bytes(proof), .bytes(council.rlp)], to: SystemAddress.rangers, from: ranger)
    }
}
