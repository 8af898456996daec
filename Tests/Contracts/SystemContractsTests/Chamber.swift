import ABI
import Chain
import ContractCases
import Crypto
import EVM
import Primitives
import Testing
import Validation

@testable import Governance
@testable import SystemContracts

/// The contract of a council, called again and again on one state.
final class Chamber {
    static let keys = (1...7).map { _ in NodeKey().publicKey }

    private var journal: Journal<PlainState>
    /// The block that calls stand in.
    var height: Height = 1
    private let natives: NativeContracts
    private let rules: ChainRules
    /// In the order of the first council: who votes for whom.
    let voters: [Address]

    init(members: Int, votesOnParameters: Bool = false, hasEconomy: Bool = false) throws {
        let seats = Self.keys.prefix(members).enumerated().map { index, key in
            CouncilMember(publicKey: key, rewardAddress: Address(Bytes(repeating: UInt8(index + 1), count: 20)))
        }
        var rules = ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero)
        (rules.hasCouncilVotes, rules.hasParameterVotes) = (true, votesOnParameters)
        if hasEconomy { rules.economy = EconomyRules() }
        let genesis = try Genesis(
            rules: rules, council: try Council(seats), timestampMilliseconds: 0, accounts: [])
        natives = genesis.spec.natives
        self.rules = rules
        voters = genesis.council.members.map(\.rewardAddress)
        var state = PlainState()
        let account = try #require(genesis.accounts.first { $0.address == SystemAddress.council })
        state.put(account.address, code: account.code)
        for entry in account.storage { state.words[account.address, default: [:]][entry.slot] = entry.value }
        journal = Journal(state)
    }

    func call(_ signature: String, _ values: [ABIValue], from caller: Address) throws -> Ending {
        try journal.call(
            SystemAddress.council, Notebook.data(signature, values), from: caller, natives: natives, height: height)
    }

    /// A transaction with this input.
    func send(_ data: Bytes, from caller: Address) throws -> Ending {
        try journal.call(SystemAddress.council, data, from: caller, natives: natives, height: height)
    }

    func ask(_ signature: String, _ values: [ABIValue], of contract: Address) throws -> Bytes {
        try journal.call(contract, Notebook.data(signature, values), isStatic: true, natives: natives, height: height)
            .output
    }

    /// All that is voted on now.
    func motions() throws -> [OpenMotion] {
        let count = try Hash32(checking: try send(OpenMotion.countQuestion, from: .zero).output).word3
        return try (0..<count).map {
            try #require(OpenMotion(answer: try send(OpenMotion.question($0), from: .zero).output))
        }
    }

    func add(_ key: NodePublicKey, agrees: Bool = true, from caller: Address) throws -> Ending {
        try call(
            "voteToAdd(bytes32,bytes32,address,bool)",
            [key.x.abiValue, key.y.abiValue, .address(Address(lastBytesOf: key.x)), .bool(agrees)], from: caller)
    }

    func remove(_ node: Address, from caller: Address) throws -> Ending {
        try call("voteToRemove(address,bool)", [.address(node), .bool(true)], from: caller)
    }

    /// The council after this block; nil where nothing has changed.
    func next() throws -> Council? { try end().council }

    /// What the chain learns at the end of a block.
    func end() throws -> ChainSpec.Succession.Outcome {
        let ending = try call("succession()", [], from: SystemAddress.caller)
        #expect(ending.status == .success)
        return CouncilVotes.succession(under: rules).outcome(ending.output)
    }
}
