import Crypto
public import Primitives
import Synchronization
import Trie

/// An account that exists before the first block.
public struct GenesisAccount: Hashable, Sendable {
    public var address: Address
    public var nonce: UInt64
    /// Peb.
    public var balance: UInt256
    public var code: Bytes
    public var storage: [StorageSlot]

    /// A slot and what it holds.
    public struct StorageSlot: Hashable, Sendable {
        public var slot: UInt256
        public var value: UInt256

        public init(slot: UInt256, value: UInt256) {
            self.slot = slot
            self.value = value
        }
    }

    public init(
        address: Address, nonce: UInt64 = 0, balance: UInt256 = 0, code: Bytes = [], storage: [StorageSlot] = []
    ) {
        self.address = address
        self.nonce = nonce
        self.balance = balance
        self.code = code
        self.storage = storage
    }

    /// A contract that is written in Swift.
    public static func native(_ address: Address) -> GenesisAccount {
        GenesisAccount(address: address, nonce: 1, code: SystemAddress.nativeCode)
    }

    public var codeHash: Hash32 { code.isEmpty ? AccountLeaf.emptyCodeHash : keccak256(code) }

    /// Empty in the sense of EIP-161: such an account does not exist.
    public var isEmpty: Bool { nonce == 0 && balance.isZero && code.isEmpty }

    /// What the state trie holds for this account.
    public var leaf: AccountLeaf {
        let root: Hash32 = MerkleTrie.root(ofHashed: storage.map { keccak256($0.slot.hash) }) {
            $1.append(storage[$0].value)
        }
        return AccountLeaf(nonce: nonce, balance: balance, storageRoot: root, codeHash: codeHash)
    }
}

/// Why a description is no genesis.
public enum GenesisError: Error, Hashable, Sendable, CustomStringConvertible {
    case chainIDTooLarge(UInt64)
    case rewardSplit(RewardSplit)
    case committeeSizeMax(Int)
    case baseFeeRule(elasticity: UInt64, changeDenominator: UInt64)
    case gasLimit(expectedAtLeast: Gas, found: Gas)
    case gasLimitRule(boundDivisor: UInt64)
    case duplicateAccount(Address)
    case duplicateSlot(Address, slot: UInt256)
    /// Why there can be no such economy.
    case economy(EconomyProblem)
    /// An account without nonce, balance and code does not exist, so it cannot stand in the state (EIP-161).
    case emptyAccount(Address)
    /// Storage belongs to code, or to an account that has been code. Where there is neither, a contract could be
    /// created on top of it (EIP-7610).
    case ownerlessStorage(Address)
    case feature(FeatureError)

    public var description: String {
        switch self {
        case .rewardSplit(let split):
            "the reward percentages must add up to 100, found \(split.proposer), \(split.poc) and \(split.kir)"
        case .committeeSizeMax(let found): "the maximum committee size must be at least 1, found \(found)"
        case .gasLimit(let expected, let found):
            "the gas limit must be at least \(expected.grouped), found \(found.grouped)"
        case .economy(let problem): "invalid economy settings: \(problem)"
        case .duplicateSlot(let address, let slot): "account \(address) lists storage slot \(slot) twice"
        case .emptyAccount(let address): "account \(address) is empty: it needs a nonce, a balance or code"
        case .ownerlessStorage(let address): "account \(address) has storage, so it needs a nonce or code"
        case .chainIDTooLarge, .baseFeeRule, .gasLimitRule, .duplicateAccount, .feature: revertText
        }
    }

    /// The text inside revert reasons of native contracts. It is part of the chain rules and must not change.
    public var revertText: String {
        switch self {
        case .chainIDTooLarge(let found): "chain id \(found) is above \(Transaction.chainIDMax) (EIP-2294)"
        case .rewardSplit(let split):
            "the shares of the reward must add up to 100, found \(split.proposer), \(split.poc) and \(split.kir)"
        case .committeeSizeMax(let found): "a committee needs at least one member, the limit is \(found)"
        case .baseFeeRule(let elasticity, let denominator):
            "elasticity (\(elasticity)) and base fee denominator (\(denominator)) must be above 0"
        case .gasLimit(let expected, let found): "the gas limit must be at least \(expected), found \(found)"
        case .gasLimitRule(let divisor): "the gas limit's bound divisor must be above 0, found \(divisor)"
        case .economy(let reason): "there can be no such economy: \(reason.revertText)"
        case .duplicateAccount(let address): "account \(address) is listed twice"
        case .duplicateSlot(let address, let slot): "account \(address) has slot \(slot) twice"
        case .emptyAccount(let address): "account \(address) has neither nonce, balance nor code"
        case .ownerlessStorage(let address): "account \(address) has storage, but neither nonce nor code"
        case .feature(let error): error.description
        }
    }
}

/// Where a chain starts: its rules, its first council, its first accounts. The hash of block 0 binds all three.
///
/// A class, since it is large, never changes, and is part of much that is copied.
public final class Genesis: Sendable {
    public let rules: ChainRules
    public let council: Council
    public let timestampMilliseconds: UInt64
    public let gasLimit: Gas
    /// Peb per gas.
    public let baseFeePerGas: UInt256
    private let allocation: Mutex<Allocation>

    private enum Allocation {
        case loaded([GenesisAccount])
        case deferred(@Sendable () -> [GenesisAccount])
    }

    /// Nil unless the chain is a fork.
    public let origin: Origin?
    public let start: ChainStart

    /// Distinguishes networks that have the same block 0, and so the same validator keys. Nil if the keys are random.
    public let runID: Hash32?

    private let header: Header
    /// The hash of block 0.
    let blockHash: Hash32
    /// The hash by which nodes know that they are on one chain. Every vote is signed for it. It is that of block 0,
    /// unless there is a `runID`.
    public let hash: Hash32

    /// - Parameter accounts: In any order. `Predeploys` are added where there is none at their address. Slots that
    ///   hold zero are dropped, for they hold nothing.
    public convenience init(
        rules: ChainRules, council: Council, timestampMilliseconds: UInt64, gasLimit: Gas = 60_000_000,
        baseFeePerGas: UInt256 = 1_000_000_000, accounts: [GenesisAccount]
    ) throws(GenesisError) {
        try Genesis.check(rules, gasLimit: gasLimit)
        try Genesis.check(baseFee: baseFeePerGas, under: rules)
        let canonical: [GenesisAccount] = try Genesis.allAccounts(given: accounts, rules, council)
        let root: Hash32 = MerkleTrie.root(ofHashed: canonical.map { keccak256($0.address) }) {
            $1.append(canonical[$0].leaf)
        }
        self.init(rules, council, timestampMilliseconds, gasLimit, baseFeePerGas, root, .loaded(canonical))
    }

    /// A genesis whose state root is already known, and whose accounts are loaded at their first use.
    ///
    /// - Parameter load: Returns the result of `allAccounts` that has this state root. It is called at most once.
    package convenience init(
        rules: ChainRules, council: Council, timestampMilliseconds: UInt64, gasLimit: Gas, baseFeePerGas: UInt256,
        stateRoot: Hash32, loadingAccounts load: @escaping @Sendable () -> [GenesisAccount]
    ) throws(GenesisError) {
        try Genesis.check(rules, gasLimit: gasLimit)
        try Genesis.check(baseFee: baseFeePerGas, under: rules)
        self.init(rules, council, timestampMilliseconds, gasLimit, baseFeePerGas, stateRoot, .deferred(load))
    }

    /// The same genesis, with the same block 0, under another `runID`.
    package convenience init(_ other: Genesis, runID: Hash32?) {
        self.init(
            other.rules, other.council, other.timestampMilliseconds, other.gasLimit, other.baseFeePerGas,
            other.header.stateRoot, other.allocation.withLock { $0 }, runID: runID)
    }

    private init(
        _ rules: ChainRules, _ council: Council, _ timestampMilliseconds: UInt64, _ gasLimit: Gas,
        _ baseFeePerGas: UInt256, _ root: Hash32, _ allocation: Allocation, runID: Hash32? = nil
    ) {
        self.runID = runID
        self.rules = rules
        (origin, start) = (rules.origin, rules.start ?? ChainStart())
        self.council = council
        self.timestampMilliseconds = timestampMilliseconds
        self.gasLimit = gasLimit
        self.baseFeePerGas = baseFeePerGas
        self.allocation = Mutex(allocation)
        let blockExtension = Genesis.blockExtension(
            council, timestampMilliseconds, start.lastBlock ?? origin?.pin, start.gas)
        let hasBeaconRoot: Bool = rules.headerForm >= .cancun
        header = Header(
            stateRoot: root, number: 0, gasLimit: gasLimit,
            timestamp: timestampMilliseconds / 1_000, extraData: blockExtension.hash.bytes,
            prevRandao: hasBeaconRoot ? .zero : rules.hash, baseFeePerGas: baseFeePerGas,
            excessBlobGas: rules.blobs?.initialExcess ?? 0, parentBeaconBlockRoot: hasBeaconRoot ? rules.hash : .zero
        ).conforming(to: rules)
        let blockHash: Hash32 = header.hash
        self.blockHash = blockHash
        hash = runID.map { keccak256(blockHash.bytes + $0.bytes) } ?? blockHash
    }

    /// In ascending order of address, `Predeploys` among them; the slots of each ascend too, and hold no zeros.
    ///
    /// The first use may have to parse a large file.
    public var accounts: [GenesisAccount] {
        allocation.withLock { allocation in
            switch allocation {
            case .loaded(let accounts): return accounts
            case .deferred(let load):
                let accounts: [GenesisAccount] = load()
                allocation = .loaded(accounts)
                return accounts
            }
        }
    }

    /// The `accounts` of a genesis that is created with these.
    package static func allAccounts(given accounts: [GenesisAccount], _ rules: ChainRules, _ council: Council)
        throws(GenesisError) -> [GenesisAccount]
    {
        // What stands at its address says who is in the council: nobody else may.
        var implied = Genesis.accounts(impliedBy: rules, council)
        // Klaytn's account keys belong to users, so a state file or an origin brings them.
        if rules.start?.stateFile != nil || rules.origin?.hasAccountKeys == true,
            let index = implied.firstIndex(where: { $0.address == SystemAddress.accountKeys })
        {
            implied[index].storage = accounts.first { $0.address == SystemAddress.accountKeys }?.storage ?? []
        }
        let names = Set(implied.map(\.address))
        var canonical = try Genesis.canonical(
            accounts.filter { !names.contains($0.address) } + implied, under: rules.hardfork)
        if rules.economy != nil { try SupplySlots.note(&canonical) }
        return canonical
    }

    /// Block 0. It has no parent and no seals.
    ///
    /// `nextCouncilHash` in its extension binds the council, and `parentBeaconBlockRoot` in its header binds the
    /// rules. In a header without that field, `prevRandao` does.
    public func block() -> Block {
        Block(
            header: header, transactions: [],
            extension: Genesis.blockExtension(council, timestampMilliseconds, pin, start.gas))
    }

    private static func blockExtension(
        _ council: Council, _ timestampMilliseconds: UInt64, _ pin: Origin.Pin?, _ gas: GasTerms
    )
        -> BlockExtension
    {
        var blockExtension: BlockExtension = BlockExtension(
            nextCouncilHash: council.hash, accessListRoot: BlockAccessList.empty.root,
            timestampMilliseconds: timestampMilliseconds)
        if gas != GasTerms() { (blockExtension.version, blockExtension.gas) = (BlockExtension.gasVersion, gas) }
        if let pin { (blockExtension.version, blockExtension.pin) = (BlockExtension.forkVersion, pin) }
        return blockExtension
    }

    /// Accounts that follow from the rules, whatever a description says of them.
    public static func accounts(impliedBy rules: ChainRules, _ council: Council) -> [GenesisAccount] {
        let natives: [(isThere: Bool, address: Address)] = [
            (rules.canHaveChildren, SystemAddress.chainRegistry), (rules.hasNeighbours, SystemAddress.mailbox),
            (rules.hasKlaytnTransactions, SystemAddress.accountKeys), (rules.hasCourt, SystemAddress.court),
        ]
        let gas: GasTerms = rules.start?.gas ?? GasTerms()
        return
            (rules.hasCouncilVotes
            ? [CouncilSlots.account(of: council, keepsHistory: rules.economy != nil, gas: gas)] : [])
            + (rules.isForDevelopment ? Operators.accounts : [])
            + (rules.economy.map { StakingSlots.accounts(of: council, under: $0) } ?? [])
            + natives.filter(\.isThere).map { GenesisAccount.native($0.address) }
    }

    private static func check(_ rules: ChainRules, gasLimit: Gas) throws(GenesisError) {
        do throws(FeatureError) { try rules.checkFeatures() } catch { throw .feature(error) }
        guard rules.chainID <= Transaction.chainIDMax else { throw .chainIDTooLarge(rules.chainID) }
        guard rules.rewardSplit.isWhole else { throw .rewardSplit(rules.rewardSplit) }
        guard rules.committeeSizeMax >= 1 else { throw .committeeSizeMax(rules.committeeSizeMax) }
        guard rules.elasticity > 0, rules.baseFeeChangeDenominator > 0 else {
            throw .baseFeeRule(
                elasticity: rules.elasticity, changeDenominator: rules.baseFeeChangeDenominator)
        }
        guard rules.gasLimitBoundDivisor > 0 else {
            throw .gasLimitRule(boundDivisor: rules.gasLimitBoundDivisor)
        }
        guard let economy = rules.economy else { return try check(gasLimit, under: rules) }
        guard rules.parent == nil else { throw .economy(.childChain) }
        guard rules.hasCouncilVotes, rules.hasParameterVotes else {
            throw .economy(.noGovernance)
        }
        guard economy.isPossible else { throw .economy(.valueOutOfRange) }
        try check(gasLimit, under: rules)
    }

    private static func check(_ gasLimit: Gas, under rules: ChainRules) throws(GenesisError) {
        guard gasLimit >= rules.gasLimitMin else {
            throw .gasLimit(expectedAtLeast: rules.gasLimitMin, found: gasLimit)
        }
    }

    /// A header without a base fee cannot state any other than 0.
    private static func check(baseFee: UInt256, under rules: ChainRules) throws(GenesisError) {
        guard rules.headerForm < .london else { return }
        let start: ChainStart = rules.start ?? ChainStart()
        guard baseFee.isZero, start.gas.bounding(start.baseFee ?? 0).isZero else {
            throw .feature(.rejected(FeatureEntry.exactHeaders.name, reason: "a chain before London has no base fee"))
        }
    }

    private static func canonical(_ accounts: [GenesisAccount], under hardfork: Hardfork) throws(GenesisError)
        -> [GenesisAccount]
    {
        let added = Predeploys.accounts(under: hardfork).filter { predeploy in
            !accounts.contains { $0.address == predeploy.address }
        }
        var sorted = (accounts + added).sorted { $0.address < $1.address }
        for index in sorted.indices {
            let account = sorted[index]
            if index > 0, sorted[index - 1].address == account.address { throw .duplicateAccount(account.address) }
            guard !account.isEmpty else { throw .emptyAccount(account.address) }
            let slots = account.storage.sorted { $0.slot < $1.slot }
            for (slot, next) in zip(slots, slots.dropFirst()) where slot.slot == next.slot {
                throw .duplicateSlot(account.address, slot: slot.slot)
            }
            sorted[index].storage = slots.filter { !$0.value.isZero }
            guard sorted[index].storage.isEmpty || account.nonce > 0 || !account.code.isEmpty else {
                throw .ownerlessStorage(account.address)
            }
        }
        return sorted
    }
}
