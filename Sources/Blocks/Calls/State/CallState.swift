import Chain
public import EVM
import EthereumChain
public import Primitives
import Validation

/// The state after one block, as a call that a client asks for reads it, with what the client wants supposed
/// instead. Each thing is read once, however often the call is run.
///
/// Blocks are final, so reads at different moments agree.
public final class CallState: StateReader {
    public enum Failure: Error, Equatable, Sendable {
        case chain(ChainReadError)
        /// The time for the call is over.
        case outOfTime
    }

    private let chain: any StateHistory
    let height: Height
    private let limit: TimeLimit
    // What the chain says.
    private var accounts: [Address: Account?] = [:]
    private var words: [Address: [UInt256: UInt256]] = [:]
    private var codes: [Hash32: Bytes] = [:]
    // What is supposed instead.
    private var supposedAccounts: [Address: Account?] = [:]
    private var supposedWords: [Address: [UInt256: UInt256]] = [:]
    private var cleared: Set<Address> = []
    private var supposedHashes: [Height: Hash32] = [:]
    /// The caller's hashes for the current block. They hide both real and simulated ones.
    var blockHashOverrides: [Height: Hash32] = [:]

    public init(_ chain: any StateHistory, at height: Height, within limit: TimeLimit) {
        (self.chain, self.height, self.limit) = (chain.forOneCall(), height, limit)
    }

    /// Gas bounds what lies between two reads; this bounds the rest.
    func checkTime() throws(Failure) {
        guard !limit.isOver else { throw .outOfTime }
    }

    private func read<Answer>(_ body: () throws(ChainReadError) -> Answer) throws(Failure) -> Answer {
        try checkTime()
        do {
            return try body()
        } catch {
            throw .chain(error)
        }
    }

    /// Whether a run has read the account from the chain, as every call of that account does.
    public func hasRead(_ address: Address) -> Bool { accounts[address] != nil }

    // MARK: StateReader

    public func account(_ address: Address) throws(Failure) -> Account? {
        if let supposed = supposedAccounts[address] { return supposed }
        return try baseAccount(address)
    }

    private func baseAccount(_ address: Address) throws(Failure) -> Account? {
        if let known = accounts[address] { return known }
        let account = try read { () throws(ChainReadError) in try chain.account(address, at: height) }
        accounts[address] = .some(account)
        return account
    }

    public func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        if let supposed = supposedWords[address]?[slot] { return supposed }
        return try baseWord(address, slot)
    }

    /// Zero where all storage of the account was cleared.
    private func baseWord(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        if cleared.contains(address) { return 0 }
        if let known = words[address]?[slot] { return known }
        let word = try read { () throws(ChainReadError) in try chain.storage(address, slot, at: height) }
        words[address, default: [:]][slot] = word
        return word
    }

    public func code(_ hash: Hash32) throws(Failure) -> Bytes {
        if let known = codes[hash] { return known }
        let code = try read { () throws(ChainReadError) in try chain.code(hash) }
        codes[hash] = code
        return code
    }

    /// Words that were supposed to be zero do not take the chain's other ones away: then the answer is yes.
    public func hasStorage(_ address: Address) throws(Failure) -> Bool {
        if supposedWords[address]?.contains(where: { !$0.value.isZero }) == true { return true }
        if cleared.contains(address) { return false }
        return try read { () throws(ChainReadError) in try chain.hasStorage(address, at: height) }
    }

    /// Zero for a block that comes after the one whose state this is, unless it was supposed too.
    public func blockHash(_ number: Height) throws(Failure) -> Hash32 {
        if let supposed = blockHashOverrides[number] ?? supposedHashes[number] { return supposed }
        guard number <= height else { return .zero }
        return try read { () throws(ChainReadError) in
            guard let hash = try chain.hash(ofBlockAt: number) else {
                throw ChainReadError.unreadable("the hash of block \(number) is missing")
            }
            return hash
        }
    }

    // MARK: Suppositions

    func suppose(_ account: Account?, at address: Address) {
        supposedAccounts[address] = .some(account)
    }

    func suppose(_ word: UInt256, in slot: UInt256, of address: Address) {
        supposedWords[address, default: [:]][slot] = word
    }

    func suppose(_ code: Bytes, hash: Hash32) {
        codes[hash] = code
    }

    func suppose(_ hash: Hash32, ofBlockAt number: Height) {
        supposedHashes[number] = hash
    }

    /// Supposes that no slot of the account holds anything.
    func clearStorage(of address: Address) {
        cleared.insert(address)
        supposedWords[address] = [:]
    }

    /// Supposes that a block with these changes came after all that was supposed before.
    func suppose(_ changes: StateChanges) {
        for address in changes.destroyed { clearStorage(of: address) }
        for change in changes.accounts { suppose(change.after, at: change.address) }
        for change in changes.storage { suppose(change.after, in: change.slot, of: change.address) }
        for new in changes.code { suppose(new.code, hash: new.hash) }
    }

    /// The root of the state with all that is supposed.
    func stateRoot() throws(Failure) -> Hash32 {
        let changes = try supposedChanges()
        return try read { () throws(ChainReadError) in
            try chain.stateRoot(at: height, after: changes, clearing: cleared)
        }
    }

    /// All suppositions at once, against the state of the chain.
    private func supposedChanges() throws(Failure) -> StateChanges {
        var accountChanges: [StateChanges.AccountChange] = []
        for (address, after) in supposedAccounts.sorted(by: { $0.key < $1.key }) {
            let before = try baseAccount(address)
            guard before != after else { continue }
            accountChanges.append(StateChanges.AccountChange(address: address, before: before, after: after))
        }
        var storageChanges: [StateChanges.StorageChange] = []
        for (address, words) in supposedWords.sorted(by: { $0.key < $1.key }) {
            for (slot, after) in words.sorted(by: { $0.key < $1.key }) {
                let before = try baseWord(address, slot)
                guard before != after else { continue }
                storageChanges.append(
                    StateChanges.StorageChange(address: address, slot: slot, before: before, after: after))
            }
        }
        return StateChanges(accounts: accountChanges, storage: storageChanges)
    }
}

extension CallError {
    public init(_ failure: CallState.Failure) {
        switch failure {
        case .chain(let error): self = .chain(error)
        case .outOfTime: self = .outOfTime
        }
    }

    init(_ failure: ValidationFailure<CallState.Failure>) {
        switch failure {
        case .invalid(let fault): self = .invalid(expected: fault.expected, found: fault.found)
        case .unreadable(let failure): self.init(failure)
        }
    }
}
