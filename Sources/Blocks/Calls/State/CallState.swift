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
    private var supposed: StateWrites = StateWrites()
    /// The part of `supposed` that the last state root includes.
    private var layer: StateLayer = StateLayer()
    /// The writes since that root. Nil before the first one, since most calls never need a root.
    private var sinceRoot: StateWrites?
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
        if let written = supposed.accounts[address] { return written }
        if let known = accounts[address] { return known }
        let account = try read { () throws(ChainReadError) in try chain.account(address, at: height) }
        accounts[address] = .some(account)
        return account
    }

    public func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        if let written = supposed.word(in: slot, of: address) { return written }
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
        if supposed.words[address]?.contains(where: { !$0.value.isZero }) == true { return true }
        if supposed.cleared.contains(address) { return false }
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
        supposed.set(account, at: address)
        sinceRoot?.set(account, at: address)
    }

    func suppose(_ word: UInt256, in slot: UInt256, of address: Address) {
        supposed.set(word, in: slot, of: address)
        sinceRoot?.set(word, in: slot, of: address)
    }

    func suppose(_ code: Bytes, hash: Hash32) {
        codes[hash] = code
    }

    func suppose(_ hash: Hash32, ofBlockAt number: Height) {
        supposedHashes[number] = hash
    }

    /// Supposes that no slot of the account holds anything.
    func clearStorage(of address: Address) {
        supposed.clearStorage(of: address)
        sinceRoot?.clearStorage(of: address)
    }

    /// Supposes that a block with these changes came after all that was supposed before.
    func suppose(_ changes: StateChanges) {
        supposed.append(changes)
        sinceRoot?.append(changes)
        for new in changes.code { suppose(new.code, hash: new.hash) }
    }

    /// The root of the state with all that is supposed.
    func stateRoot() throws(Failure) -> Hash32 {
        let root: Hash32 = try read { () throws(ChainReadError) in
            try chain.stateRoot(at: height, after: sinceRoot ?? supposed, on: &layer)
        }
        sinceRoot = StateWrites()
        return root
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
